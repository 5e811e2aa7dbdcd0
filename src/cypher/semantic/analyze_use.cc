// Queries that begin with USE. One that only reads, and may name another graph, becomes a part
// (procedures/graph_part.h):
//
//   CALL (x) { USE g MATCH ... RETURN a }    CALL (x) { CALL part(x) YIELD a RETURN a }
//
// where the part has the text WITH $` x` AS x CALL (x) { MATCH ... RETURN a } RETURN a. Any other query stays as it is,
// and its USE must name the statement's own graph.

#include <algorithm>

#include <absl/strings/str_join.h>
#include <fmt/format.h>

#include "cypher/parser/lexer.h"
#include "cypher/procedures/graph_part.h"
#include "cypher/semantic/analyzer_impl.h"
#include "graph/value/cypher_text.h"

namespace graft::cypher {
namespace {

std::set<std::string, std::less<>> words_of_query(std::string_view text) {
  std::set<std::string, std::less<>> words;
  for (const LexToken& token : tokenize(text)) {
    if (token.kind == TokenKind::kIdentifier) words.emplace(token.raw);
    if (token.kind == TokenKind::kEscaped) words.insert(token.value);
  }
  return words;
}

std::string quoted_name_list(const std::vector<std::string>& names) {
  return absl::StrJoin(names, ", ",
                       [](std::string* out, const std::string& name) { *out += graph::quoted_name(name); });
}

// The blank sets the parameter apart from those that users write.
std::string parameter_for_import(const std::string& variable) { return " " + variable; }

std::string with_imports(const std::vector<std::string>& variables, const std::string& query) {
  std::string text;
  for (const std::string& variable : variables) {
    text += fmt::format("{} ${} AS {}", text.empty() ? "WITH" : ",", graph::quoted_name(parameter_for_import(variable)),
                        graph::quoted_name(variable));
  }
  return text.empty() ? query : text + " " + query;
}

constexpr const char* kTableAfterNext = "the table before NEXT";

// The reverse of Analyzer::collect_rows().
std::string with_table(const std::vector<std::string>& columns, const std::string& query) {
  const std::string table = graph::quoted_name(parameter_for_import(kTableAfterNext));
  std::string text = fmt::format("UNWIND ${0} AS {0}", table);
  for (size_t i = 0; i < columns.size(); ++i)
    text += fmt::format("{} {}[{}] AS {}", i == 0 ? " WITH" : ",", table, i, graph::quoted_name(columns[i]));
  return text + " " + query;
}

std::string options_of_statement(const Statement& statement) {
  const QueryMode mode = statement.mode;
  return std::string(mode == QueryMode::kExplain   ? "EXPLAIN "
                     : mode == QueryMode::kProfile ? "PROFILE "
                                                   : "") +
         (statement.only_cypher5                             ? "CYPHER 5 "
          : statement.language == LanguageVersion::kCypher25 ? "CYPHER 25 "
                                                             : "");
}

}  // namespace

bool Analyzer::names_own_graph(const UsedDatabase& used) {
  if (used.is_computed) return false;
  const auto spelling = [](const UsedDatabase& u) {
    return std::tie(u.name, u.is_parameter, u.moment, u.moment_is_parameter);
  };
  const UsedDatabase& first = statement_->used_databases.front();
  if (first.leading && spelling(first) == spelling(used)) return true;
  if (!is_own_ || !used.moment.empty() || (first.leading && !first.moment.empty())) return false;
  return out_.graph_names.emplace_back(used, is_own_(used)).second;
}

void Analyzer::append_used(const SingleQuery& query, Chain* chain) {
  const auto& use = static_cast<const UseClause&>(*query.clauses[0]);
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
  const bool can_be_part = append_apart(query, chain);
  const ProjectionClause* const result = result_of(chain->clauses);
  const bool is_query = chain->role == QueryRole::kStatement || chain->role == QueryRole::kCall;
  if (can_be_part && is_query && result != nullptr && !names_own_graph(use.graph)) {
    if (chain->role == QueryRole::kCall || !chain->fixed.empty()) check_subquery_result(query, {});
    chain->clauses.resize(first);
    return append_part_call(use, imported, *result, chain);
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

void Analyzer::append_part_call(const UseClause& use, const Scope& imported, const ProjectionClause& result,
                                Chain* chain) {
  auto* part = arena_->make<GraphPart>();
  auto* call = arena_->make<CallProcedureClause>();
  call->position = use.position;
  call->part = part;
  call->has_arguments = call->has_yield = true;
  if (use.name != nullptr) call->arguments.push_back(use.name);

  std::string query = fmt::format("{} {}", use.text_before, use.text_after);
  const auto words = words_of_query(query);
  std::vector<std::string> fixed, others, columns;
  for (const auto& [name, variable] : imported) {
    const bool is_fixed = chain->fixed.contains(name);
    if (is_fixed && !words.contains(name) && name != kLineVariable && name != kFileVariable) continue;
    (is_fixed ? fixed : others).push_back(name);
    if (!is_fixed && !chain->one_row) continue;
    part->imports.push_back(parameter_for_import(name));
    call->arguments.push_back(reference(variable.slot, use.position));
  }
  if (chain->one_row) {
    query = with_imports(others, query);
  } else {  // a step after NEXT runs once, for the whole table
    chain->scope = imported;
    part->imports.push_back(parameter_for_import(kTableAfterNext));
    call->arguments.push_back(reference(collect_rows(chain), use.position));
    query = with_table(others, query);
  }

  auto* returned = arena_->make<ProjectionClause>(ClauseKind::kReturn);
  returned->position = result.position;
  chain->scope = chain->fixed;
  for (const ProjectionItem& item : result.items) {
    const Slot slot = new_slot(item.name);
    columns.push_back(item.name);
    part->procedure.outputs.push_back({item.name, "ANY"});
    call->yields.push_back({item.name, item.name, item.alias_position, slot});
    returned->items.push_back({reference(slot, item.alias_position), item.name, true, item.alias_position, slot});
    chain->scope[item.name] = {slot, Type{}};
  }
  chain->clauses.insert(chain->clauses.end(), {call, returned});

  part->graph = use.graph;
  part->mode = statement_->mode;
  part->text = query;
  if (!fixed.empty()) {
    part->text = with_imports(fixed, fmt::format("CALL ({}) {{ {} }} RETURN {}", quoted_name_list(fixed), part->text,
                                                 quoted_name_list(columns)));
  }
  part->text.insert(0, options_of_statement(*statement_));
  part->procedure.name = use.reference;
  part->procedure.internal = true;
  part->procedure.inputs.assign(call->arguments.size(), {"argument", "ANY?", {}});
  part->procedure.call = [part](const ProcedureCall& arguments) { return call_part(*part, arguments); };

  // The part checks the USE clauses within it when it runs.
  const auto is_within = [&](const UsedDatabase& used) {
    return used.offset >= use.graph.offset && used.offset < use.end_offset;
  };
  std::erase_if(statement_->used_databases, is_within);
  std::erase_if(out_.parts, is_within);
  out_.parts.push_back(use.graph);
  effects_under_use_.add({Effect::kHasParts});
}

}  // namespace graft::cypher
