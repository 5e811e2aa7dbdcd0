// Queries that begin with USE. One that only reads, and may name another graph, becomes a GraphPart. In
//
//   CALL (x) { USE g MATCH ... RETURN a }
//
// a PartClause and a RETURN replace the clauses in braces. The part's statement gets its imports as parameters:
//
//   WITH $x AS x CALL (x) { MATCH ... RETURN a } RETURN a
//
// Any other query stays as it is, and its USE must name the statement's own graph.

#include <algorithm>
#include <atomic>

#include <fmt/format.h>

#include "cypher/parser/copy_tree.h"
#include "cypher/parser/lexer.h"
#include "cypher/parser/shape.h"
#include "cypher/semantic/analyzer_impl.h"

namespace graft::cypher {
namespace {

// Builds the statement of a part, as the parser would, around the part's own clauses.
class PartBuilder {
 public:
  // written: a copy of the query from before its analysis.
  PartBuilder(const UseClause& use, SingleQuery* written, Arena* arena)
      : arena_(arena), part_(*arena->make<GraphPart>()), query_(written), position_(use.position) {
    static std::atomic<uint64_t> last_id{0};
    part_.id = ++last_id;
    part_.graph = use.graph;
    part_.reference = use.reference;
    part_.text = fmt::format("{} {}", use.text_before, use.text_after);
    const std::vector<LexToken> tokens = tokenize(part_.text);
    part_.shape = shape_of(part_.text, tokens, [](const LexToken&) { return false; });
    for (const LexToken& token : tokens) {
      if (token.kind == TokenKind::kIdentifier) words_.emplace(token.raw);
      if (token.kind == TokenKind::kEscaped) words_.insert(token.value);
      if (token.kind == TokenKind::kParameter) parameters_.insert(token.value);
    }
    query_->clauses.erase(query_->clauses.begin());  // the USE
  }

  GraphPart& part() { return part_; }
  bool mentions(const std::string& variable) const { return words_.contains(variable); }

  // Puts WITH $a AS a, $b AS b in front.
  void import_variables(const std::vector<std::string>& variables) {
    if (variables.empty()) return;
    ProjectionClause* with = prepend<ProjectionClause>(ClauseKind::kWith);
    for (const std::string& variable : variables) add_item(imported(variable, variable), variable, with);
  }

  // Puts UNWIND $rows AS row WITH row[0] AS a, row[1] AS b in front, which reverses Analyzer::collect_rows().
  void import_table(const std::vector<std::string>& columns) {
    const std::string row = unused("row", &words_);
    ProjectionClause* with = prepend<ProjectionClause>(ClauseKind::kWith);
    for (const std::string& column : columns) {
      Expr* index = leaf(ExprKind::kLiteral, "");
      index->literal = graph::Value::integer(std::ssize(with->items));
      Expr* value = leaf(ExprKind::kIndex, "");
      value->children = {leaf(ExprKind::kVariable, row), index};
      add_item(value, column, with);
    }
    UnwindClause* unwind = prepend<UnwindClause>();
    unwind->list = imported("the table before NEXT", "rows");
    unwind->variable = row;
  }

  // Wraps the clauses in CALL (a, b) { ... }, so that no WITH among them drops these variables.
  void import_into_call(const std::vector<std::string>& variables) {
    if (variables.empty()) return;
    Query* inner = take_query();
    ProjectionClause* result = prepend<ProjectionClause>(ClauseKind::kReturn);
    for (const std::string& column : part_.columns) add_item(leaf(ExprKind::kVariable, column), column, result);
    CallSubqueryClause* call = prepend<CallSubqueryClause>();
    call->has_scope = true;
    call->query = inner;
    for (const std::string& variable : variables) call->imports.push_back(leaf(ExprKind::kVariable, variable));
    import_variables(variables);
  }

  // Returns the clauses so far as a query, and begins a new list of clauses.
  Query* take_query() {
    Query* query = arena_->make<Query>();
    query->position = position_;
    query->parts = {std::exchange(query_, arena_->make<SingleQuery>())};
    return query;
  }

 private:
  static std::string unused(std::string name, std::set<std::string>* taken) {
    while (!taken->insert(name).second) name += '_';
    return name;
  }

  Expr* imported(const std::string& variable, const std::string& parameter) {
    part_.imports.push_back({variable, unused(parameter, &parameters_)});
    return leaf(ExprKind::kParameter, part_.imports.back().parameter);
  }

  Expr* leaf(ExprKind kind, const std::string& name) {
    return arena_->make<Expr>(Expr{.kind = kind, .position = position_, .name = name});
  }

  void add_item(Expr* value, const std::string& name, ProjectionClause* projection) const {
    projection->items.push_back({value, name, true, position_});
  }

  template <class T, class... Arguments>
  T* prepend(Arguments... arguments) {
    T* clause = arena_->make<T>(arguments...);
    clause->position = position_;
    query_->clauses.insert(query_->clauses.begin(), clause);
    return clause;
  }

  Arena* const arena_;
  GraphPart& part_;
  SingleQuery* query_;
  const Position position_;
  std::set<std::string> words_, parameters_;  // the names in the query, which added names have to avoid
};

// The USE clauses in the query that `use` begins. The parser lists them behind that one.
std::vector<UsedDatabase> uses_behind(const UseClause& use, const std::vector<UsedDatabase>& all) {
  const auto own = std::ranges::find_last(all, use.graph.offset, &UsedDatabase::offset).begin();
  GRAFT_CHECK(own != all.end());
  return {own + 1, std::find_if(own, all.end(), [&](const UsedDatabase& u) { return u.offset >= use.end_offset; })};
}

}  // namespace

bool Analyzer::names_own_graph(const UsedDatabase& used) {
  if (used.is_computed) return false;
  const auto spelling = [](const UsedDatabase& u) {
    return std::tie(u.name, u.is_parameter, u.moment, u.moment_is_parameter);
  };
  const UsedDatabase& first = written_uses_.front();
  const bool first_chooses = first.leading && !first.is_computed;
  if (first_chooses && spelling(first) == spelling(used)) return true;
  if (!is_own_ || !used.moment.empty() || (first_chooses && !first.moment.empty())) return false;
  return out_.graph_names.emplace_back(used, is_own_(used)).second;
}

void Analyzer::append_used(const SingleQuery& query, Chain* chain) {
  const auto& use = query.clauses[0]->as<UseClause>();
  if (use.name != nullptr) {
    // A step after NEXT reads one graph for the whole table, so no column can choose that graph.
    Scope visible = chain->one_row ? chain->scope : chain->fixed;
    if (around_call_ != nullptr) visible.insert(around_call_->begin(), around_call_->end());
    if (!chain->one_row) {  // a column hides an outer variable of the same name
      std::erase_if(visible,
                    [&](const auto& v) { return chain->scope.contains(v.first) && !chain->fixed.contains(v.first); });
    }
    try {
      require(plain(use.name, visible, "USE"), kStringMask, use.name);
    } catch (QueryError& error) {
      if (!chain->one_row) error.message += ". To choose a graph for each row, write CALL (x) { USE ... } after NEXT";
      throw;
    }
  }
  const Scope imported = chain->scope;
  const size_t first = chain->clauses.size();
  SingleQuery* const written = copy_tree(query, arena_);
  const bool can_be_part = append_apart(query, chain);
  const ProjectionClause* const result = result_of(chain->clauses);
  const bool is_query = chain->role == QueryRole::kStatement || chain->role == QueryRole::kCall;
  if (can_be_part && is_query && result != nullptr && !names_own_graph(use.graph)) {
    if (chain->role == QueryRole::kCall || !chain->fixed.empty()) check_subquery_result(query, {});
    chain->clauses.resize(first);
    GraphPart* part = append_part_clause(use, written, imported, *result, chain);
    part->statement.used_databases = uses_behind(use, written_uses_);  // the part checks them when it runs
    const auto is_within = [&](const UsedDatabase& used) {
      return used.offset >= use.graph.offset && used.offset < use.end_offset;
    };
    std::erase_if(statement_->used_databases, is_within);
    std::erase_if(out_.parts, is_within);
    out_.parts.push_back(use.graph);
    effects_under_use_.add({Effect::kHasParts});
    return;
  }
  if (use.name == nullptr) return;
  fail(
      "Only a subquery or an arm of a UNION that reads and returns rows can compute its graph. To write, begin the "
      "statement with USE and a name, or with USE graph.byName($name)",
      use.position);
}

// Keeps the query's effects out of out_.effects. Returns whether the query could run as a read of its own.
bool Analyzer::append_apart(const SingleQuery& query, Chain* chain) {
  const Effects outside = std::exchange(out_.effects, {}), earlier = std::exchange(effects_under_use_, {});
  const Effects addressed = std::exchange(out_.addressed_effects, {});
  const bool calls_server = std::exchange(out_.calls_server, false);
  append_clauses(query, chain);
  effects_under_use_.add(std::exchange(out_.effects, outside));
  const bool only_reads = !effects_under_use_.writes() && !out_.calls_server && out_.addressed_effects.empty();
  effects_under_use_.add(earlier);
  out_.addressed_effects.add(addressed);
  out_.calls_server |= calls_server;
  return only_reads;
}

GraphPart* Analyzer::append_part_clause(const UseClause& use, SingleQuery* written, const Scope& imported,
                                        const ProjectionClause& result, Chain* chain) {
  PartBuilder builder(use, written, arena_);
  GraphPart& part = builder.part();
  auto* clause = arena_->make<PartClause>();
  clause->position = use.position;
  clause->part = &part;
  if (use.name != nullptr) clause->arguments.push_back(use.name);
  const auto pass = [&](Slot slot) { clause->arguments.push_back(reference(slot, use.position)); };

  std::vector<std::string> fixed, others;
  for (const auto& [name, variable] : imported) {
    if (!chain->fixed.contains(name)) others.push_back(name);
    else if (builder.mentions(name) || name == kLineVariable || name == kFileVariable) fixed.push_back(name);
  }
  if (chain->one_row) {
    builder.import_variables(others);
    for (const std::string& name : others) pass(imported.at(name).slot);
  } else {  // a step after NEXT runs once, for the whole table
    builder.import_table(others);
    chain->scope = imported;
    pass(collect_rows(chain));
  }

  auto* returned = arena_->make<ProjectionClause>(ClauseKind::kReturn);
  returned->position = result.position;
  chain->scope = chain->fixed;
  for (const ProjectionItem& item : result.items) {
    const Slot slot = clause->slots.emplace_back(new_slot(item.name));
    part.columns.push_back(item.name);
    returned->items.push_back({reference(slot, item.alias_position), item.name, true, item.alias_position, slot});
    chain->scope[item.name] = {slot, Type{}};
  }
  chain->clauses.insert(chain->clauses.end(), {clause, returned});

  builder.import_into_call(fixed);
  for (const std::string& name : fixed) pass(imported.at(name).slot);
  part.statement = {statement_->text, statement_->mode, language_, only_cypher5_, builder.take_query()};
  return &part;
}

}  // namespace graft::cypher
