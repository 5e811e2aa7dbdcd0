#pragma once

// Semantic analysis: resolves names to slots and functions, infers types where they are certain, and raises
// openCypher's compile-time errors. Works in place on the syntax tree.

#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cypher/parser/arena.h"
#include "cypher/parser/ast.h"
#include "cypher/runtime/effects.h"

namespace graft::cypher {

class ProcedureRegistry;

// A string that a statement gives as a literal or as a parameter.
struct GivenName {
  std::string text;
  bool is_parameter = false;
};

struct Analysis {
  std::vector<SlotInfo> slots;   // the planner adds its own
  bool standalone_call = false;  // the statement is one CALL procedure
  bool calls_server = false;     // the statement calls a server_side procedure
  std::string changed_inside;    // a property inside which SET or REMOVE certainly changes something; empty: none
  Effects effects;
  Effects effects_outside_use;      // of the clauses for which only a leading USE chooses the graph
  std::vector<UsedDatabase> parts;  // the graphs of the parts; Statement::used_databases no longer has these
  std::vector<std::pair<UsedDatabase, bool>> graph_names;  // the answers of IsOwnGraph, on which the plan depends
  std::vector<GivenName> searched_indexes;                 // see Effect::kSearchesText; without names that are computed
  std::set<std::string> library_functions;                 // the called functions that are not Cypher's own
  bool needs_dialect = false;                              // see PreparedQuery
  // The calls of procedures with a database_input: their effects, and the database that the first call names.
  Effects addressed_effects;
  std::optional<UsedDatabase> addressed_database;
};

// Whether a USE names the database that the statement is planned in.
using IsOwnGraph = std::function<bool(const UsedDatabase&)>;

// Throws QueryError: kSyntax with the position, or kProcedureNotFound.
Analysis analyze(Statement* statement, Arena* arena, const ProcedureRegistry& procedures, IsOwnGraph is_own = {});

// Whether the expression has an aggregation of its own, outside subqueries.
bool contains_aggregation(const Expr* e);
// Whether the trees are equal in kinds, names and constants. Patterns and subqueries never are.
bool same_expression(const Expr* a, const Expr* b);
// The same, but patterns and subqueries are equal if they are written alike, whatever their names refer to.
bool same_as_written(const Expr* a, const Expr* b);
// The known name closest to `name`, or empty if none is near.
std::string nearest_name(std::string_view name, const std::vector<std::string>& known);
bool is_aggregation(const Expr* e);

}  // namespace graft::cypher
