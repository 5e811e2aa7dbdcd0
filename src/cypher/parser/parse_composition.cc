// Composite queries, from lowest to highest precedence: NEXT, WHEN or UNION, braces.

#include "cypher/parser/parser_impl.h"

namespace graft::cypher {

Query* Parser::query_of(SingleQuery* part, Position position) {
  Query* q = arena_->make<Query>();
  q->position = position;
  q->parts.push_back(part);
  return q;
}

Query* Parser::query() {
  Depth depth(this);
  ++subqueries_;
  const auto step = [&] { return is_word("WHEN") ? conditional_query() : union_query(); };
  Query* first = step();
  if (!is_word("NEXT")) return first;
  needs_cypher25("NEXT");
  SingleQuery* part = arena_->make<SingleQuery>();
  part->steps.push_back(first);
  while (word("NEXT")) part->steps.push_back(step());
  return query_of(part, first->position);
}

Query* Parser::union_query() {
  const Position position = here();
  Query* q = query_of(single_query(), position);
  while (is_word("UNION")) {
    q->union_positions.push_back(here());
    ++next_;
    const bool all = word("ALL");
    if (!all) word("DISTINCT");
    q->union_all.push_back(all);
    q->parts.push_back(single_query());
  }
  return q;
}

Query* Parser::conditional_query() {
  needs_cypher25("WHEN");
  Depth depth(this);  // a branch becomes a subquery inside a subquery
  SingleQuery* part = arena_->make<SingleQuery>();
  for (Position position = here(); word("WHEN"); position = here()) {
    Expr* condition = expression();
    expect_word("THEN");
    part->branches.push_back({position, condition, single_query()});
  }
  if (const Position position = here(); word("ELSE")) part->branches.push_back({position, nullptr, single_query()});
  if (is_word("UNION")) fail("WHEN and UNION can only be combined with braces around one of them", here());
  return query_of(part, part->branches[0].position);
}

SingleQuery* Parser::single_query() {
  SingleQuery* part = arena_->make<SingleQuery>();
  if (is_symbol("{")) {
    ++next_;
    Query* inner = query();
    expect_symbol("}");
    if (inner->parts.size() == 1) return inner->parts[0];
    part->steps.push_back(inner);
    return part;
  }
  clauses(part);
  return part;
}

// A USE that follows an importing WITH moves in front of that WITH.
void Parser::clauses(SingleQuery* part) {
  std::vector<Clause*>& all = part->clauses;
  const size_t first = next_;
  size_t use_begin = 0, use_end = 0;
  for (size_t begin = next_; Clause* c = clause(); begin = next_) {
    all.push_back(c);
    if (c->kind != ClauseKind::kUse || all.size() > (all[0]->kind == ClauseKind::kWith ? 2 : 1)) continue;
    std::swap(all.front(), all.back());
    use_begin = begin;
    use_end = next_;
  }
  if (all.empty()) unexpected();
  if (all[0]->kind != ClauseKind::kUse) return;
  auto* use = &all[0]->as<UseClause>();
  use->text_before = text_of_tokens(first, use_begin);
  use->text_after = text_of_tokens(use_end, next_);
  use->end_offset = here().offset;
}

}  // namespace graft::cypher
