// Cypher 25's SEARCH, and the filter keys of a vector index.

#include "cypher/parser/parser_impl.h"

namespace graft::cypher {

// SEARCH n IN (VECTOR INDEX name FOR vector [WHERE ...] [SKIP s] LIMIT k) [SCORE AS score]
// SEARCH n IN (FULLTEXT INDEX name FOR text [WITH ANALYZER a] [SKIP s] LIMIT k) [SCORE AS score]
SearchSubclause* Parser::search_subclause() {
  if (!is_word("SEARCH")) return nullptr;
  needs_cypher25("SEARCH");
  auto* search = arena_->make<SearchSubclause>();
  ++next_;
  search->position = here();
  search->variable = expect_name("a variable");
  expect_word("IN");
  expect_symbol("(");
  search->fulltext = word("FULLTEXT");
  if (!search->fulltext) expect_word("VECTOR");
  expect_word("INDEX");
  command_name(&search->index, &search->index_parameter);
  expect_word("FOR");
  search->query = expression();
  if (search->fulltext && words("WITH", "ANALYZER")) search->analyzer = expression();
  if (word("WHERE")) search->where = expression();
  if (word("SKIP") || word("OFFSET")) search->skip = expression();
  expect_word("LIMIT");
  search->limit = expression();
  expect_symbol(")");
  if (word("SCORE")) {
    expect_word("AS");
    search->score_position = here();
    search->score = expect_name("a variable");
  }
  return search;
}

// (n.a, n.b), (n.a.inner) or EACH n.a[.inner]. One key needs no parentheses.
void Parser::range_keys(CreateIndexCommand* out) {
  const Position start = here();
  const bool each = !is_symbol(".", 1) && word("EACH");
  if (each && is_symbol("["))
    fail("Write EACH n.key for the items of a list. EACH [n.key] needs CREATE FULLTEXT INDEX", here());
  const bool parentheses = symbol("(");
  do {
    const Position position = here();
    if (expect_name("a variable") != out->variable)
      fail("The property must be one of '" + out->variable + "'", position);
    expect_symbol(".");
    out->keys.push_back(expect_name("a property key"));
    while (symbol(".")) out->inner_path.push_back(expect_name("a key"));
  } while (parentheses && symbol(","));
  if (parentheses) expect_symbol(")");
  if (!each && out->inner_path.empty()) return;
  if (out->keys.size() > 1)
    fail("An index on the items of a list or on an inner key has only one property: create an index for each", start);
  out->index_kind = each ? graph::IndexKind::kItems : graph::IndexKind::kInnerKey;
}

// [WITH [n.a, n.b]]
void Parser::filter_keys(CreateIndexCommand* out) {
  if (!is_word("WITH")) return;
  needs_cypher25("A vector index with filter keys");
  ++next_;
  expect_symbol("[");
  do {
    for (std::string& key : property_list(out->variable, true)) out->keys.push_back(std::move(key));
  } while (symbol(","));
  expect_symbol("]");
}

}  // namespace graft::cypher
