#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "cypher/expression/mentions.h"
#include "cypher/functions/registry.h"
#include "cypher/procedures/registry.h"
#include "cypher/semantic/analyzer.h"

namespace graft::cypher {

// The inferred type of a value: its possible types and, for a list, those of its elements.
struct Type {
  TypeMask mask = kAnyMask;
  TypeMask element = kAnyMask;
};
inline Type type_of(TypeMask mask, TypeMask element = kAnyMask) { return {mask, element}; }
inline Type either(const Type& a, const Type& b) { return {a.mask | b.mask, a.element | b.element}; }

struct VariableInfo {
  Slot slot = kNoSlot;  // kNoSlot: GROUP BY has dropped the variable, so using it is an error
  Type type;
};
using Scope = std::map<std::string, VariableInfo, std::less<>>;

// The role of a query in the statement, which determines how it may end.
enum class QueryRole : uint8_t { kStatement, kCall, kExists, kCollect };

// The variables that linenumber() and file() read after a LOAD CSV. Users cannot write names with a leading blank.
inline constexpr const char* kLineVariable = " linenumber";
inline constexpr const char* kFileVariable = " file";
// Begins the names of the keys and aggregations that split_grouping() moves.
inline constexpr std::string_view kGroupPrefix = " group";

// One class with a method per construct of the language, like Parser, spread over analyze_*.cc by part of the grammar.
class Analyzer {
 public:
  Analyzer(Arena* arena, const ProcedureRegistry& procedures, IsOwnGraph is_own)
      : arena_(arena), procedures_(procedures), is_own_(std::move(is_own)) {}
  Analysis run(Statement* statement);

 private:
  [[noreturn]] static void fail(std::string message, Position position, ErrorDetail detail = {});
  Slot new_slot(const std::string& name, SlotKind kind = SlotKind::kValue);
  void declare(Scope* scope, const std::string& name, Slot slot, Type type, Position position);

  // ---- Queries and clauses (analyze_query.cc, analyze_call.cc)
  // fixed: variables of the outer query that stay visible whatever WITH drops
  // outer: for CALL { } without a scope clause, the variables that the first WITH of each part may import
  void query(Query* q, const Scope& fixed, QueryRole role, const Scope* outer = nullptr);
  void union_columns(Query* q);
  void single_query(SingleQuery* part, Scope scope, const Scope& fixed, QueryRole role, Query* whole);
  void check_order(const SingleQuery& part, QueryRole role);
  // within: "a UNION" or the like, if the clauses are a part of one; else null
  void check_in_transactions(const std::vector<Clause*>& clauses, QueryRole role, const char* within);
  void check_end(const SingleQuery& part, QueryRole role);
  void clause(Clause* c, Scope* scope, const Scope& fixed, bool standalone);
  void match(MatchClause* c, Scope* scope);
  void check_hint(const Hint& hint, const MatchClause& c, const Scope& scope);  // check_hints.cc
  void unwind(UnwindClause* c, Scope* scope);
  void create(const std::vector<PathPattern*>& patterns, Scope* scope);
  void merge(MergeClause* c, Scope* scope);
  void set_items(std::vector<SetItem>* items, const Scope& scope);
  void note_change_inside(const Expr* target, const Scope& scope);
  void remove(RemoveClause* c, const Scope& scope);
  void delete_clause(DeleteClause* c, const Scope& scope);
  void foreach_clause(ForeachClause* c, const Scope& scope, const Scope& fixed);
  void call_procedure(CallProcedureClause* c, Scope* scope, bool standalone);
  void note_effects(const ProcedureInfo& info, const CallProcedureClause& c);
  void call_arguments(CallProcedureClause* c, const ProcedureInfo& info, const Scope& scope, bool standalone);
  void check_subquery_result(const SingleQuery& part, const Scope& outer);
  void call_subquery(CallSubqueryClause* c, Scope* scope);
  Scope importing_with(const SingleQuery& part, const Scope& outer);
  void in_transactions(InTransactions* options, Scope* scope);
  void load_csv(LoadCsvClause* c, Scope* scope);
  void command(Command* c);
  void show(ShowCommand* c, Scope* scope, const Scope& fixed);
  void check_show_place(const SingleQuery& part, size_t at, QueryRole role);

  // ---- NEXT, WHEN and UNION in braces (analyze_composition.cc)
  // A list of resolved clauses under construction.
  struct Chain {
    std::vector<Clause*> clauses;
    Scope scope;
    const Scope& fixed;
    QueryRole role;
    bool one_row = true;  // the clauses so far give exactly one row
  };
  // end: the role whose rules say how this piece may end
  void append_part(SingleQuery* part, QueryRole end, Chain* chain);
  void append_clauses(const SingleQuery& part, Chain* chain);
  void append_step(Query* step, QueryRole end, Chain* chain);
  void pass_to_next(Chain* chain);
  void append_conditional(const SingleQuery& part, QueryRole end, Chain* chain);
  void append_call(Query* q, QueryRole end, Chain* chain);
  Slot collect_rows(Chain* chain);
  void unwind_rows(Slot rows, const Scope& columns, Chain* chain);

  // ---- Queries that begin with USE (analyze_use.cc)
  void append_used(const SingleQuery& query, Chain* chain);
  bool names_own_graph(const UsedDatabase& used);
  bool append_apart(const SingleQuery& query, Chain* chain);
  GraphPart* append_part_clause(const UseClause& use, SingleQuery* written, const Scope& imported,
                                const ProjectionClause& result, Chain* chain);

  // ---- SEARCH (analyze_search.cc)
  void append_search(MatchClause* c, Chain* chain);
  CallProcedureClause* search_call(const SearchSubclause& search, bool nodes, const Scope& outer);
  Expr* conjunction(std::vector<Expr*> conjuncts, Position position);  // null if there is none
  std::vector<Expr*> conditions_of(const PatternPart& element, const std::string& variable, Position position);
  std::vector<Expr*> conditions_on_hit(MatchClause* analysed, MatchClause* written, const SlotSet& others, Slot score);
  void search_filter(SearchSubclause* search, std::vector<Expr*> of_match, Scope scope, const Scope& of_clause);
  void inner_search_predicate(SearchSubclause* search, const Scope& scope, const Scope& of_clause);
  Expr* constant(graph::Value value, Position position);

  // ---- GROUP BY, and aggregations that are not projected (analyze_grouping.cc)
  // Moves grouping and aggregation into a resolved WITH, which has to stand before c. Null: c does them itself.
  ProjectionClause* split_grouping(ProjectionClause* c, Scope* scope, const Scope& fixed);
  bool aggregates_further(const ProjectionClause& c) const;
  std::vector<Expr*> grouping_keys(const ProjectionClause& c);

  // ---- Expressions for the clauses that analysis adds (analyze_composition.cc)
  Expr* make(ExprKind kind, Position position, std::vector<Expr*> children = {});
  Expr* reference(Slot slot, Position position);
  Expr* integer(size_t value, Position position);

  // ---- Projections (analyze_projection.cc)
  void projection(ProjectionClause* c, Scope* scope, const Scope& fixed);
  void check_let(const ProjectionClause& c, const Scope& scope);
  void expand_star(ProjectionClause* c, const Scope& scope, const Scope& fixed);
  void projection_item(ProjectionClause* c, ProjectionItem* item, const Scope& scope);
  void check_grouping(const ProjectionClause& c, const Scope& fixed);
  void check_grouped(const Expr* e, const std::vector<const Expr*>& keys, std::set<Slot>* locals);
  void order_by(ProjectionClause* c, const Scope& before, const Scope& projected, bool aggregating);
  Type order_item(Expr* e, const Scope& visible, const Scope& before, bool aggregating);
  void page_count(Expr* e, const char* clause, int64_t least = 0);

  // ---- Patterns (analyze_pattern.cc)
  // Declares new variables, then resolves properties and predicates. allow_new: false: no new variables are allowed.
  void read_patterns(const std::vector<PathPattern*>& patterns, Scope* scope, bool allow_new, bool repeatable = false);
  void declare_path(PathPattern* path, Scope* scope, std::set<std::string>* here, bool allow_new);
  void declare_node(NodePattern* node, Scope* scope, std::set<std::string>* here, bool allow_new);
  void declare_relationship(RelationshipPattern* r, Scope* scope, std::set<std::string>* here, bool allow_new);
  void declare_quantified(PatternPart* part, Scope* scope, std::set<std::string>* here);
  void declare_group(PatternPart* part, Slot inner, const std::string& name, SlotKind kind, Scope* scope,
                     std::set<std::string>* here, Position position);
  void resolve_path(PathPattern* path, const Scope& scope);
  void resolve_quantified(PatternPart* part, Scope scope);
  void resolve_labels(LabelExpr* labels, const Scope& scope);
  void resolve_properties(Expr* properties, const Scope& scope, bool parameter_allowed);
  void resolve_before(PathPattern* path, const Scope& scope, bool merge);
  void written_path(PathPattern* path, Scope* scope, bool merge);
  void written_node(NodePattern* node, Scope* scope, bool alone, bool merge);
  void written_relationship(RelationshipPattern* r, Scope* scope, bool merge);
  void resolve_mode(PathPattern* path, bool repeatable);
  bool may_read_own_pattern(const Expr* properties) const;
  static void check_relationships_differ(const PathPattern& path);
  void check_selector(const PathPattern& path, bool alone, bool repeatable);

  // ---- Expressions (analyze_expression.cc)
  struct Context {
    bool aggregation_allowed = false;
    bool inside_aggregation = false;
    bool wants_boolean = false;  // a pattern may stand here
    const char* place = "";      // for messages
    Context boolean() const {
      Context c = *this;
      c.wants_boolean = true;
      return c;
    }
    Context value() const {
      Context c = *this;
      c.wants_boolean = false;
      return c;
    }
    Context local() const {
      Context c = value();
      c.aggregation_allowed = false;
      c.place = "a list comprehension or predicate";
      return c;
    }
  };
  Type expression(Expr* e, const Scope& scope, const Context& context);
  Type predicate(Expr* e, const Scope& scope, const char* place);
  Type plain(Expr* e, const Scope& scope, const char* place);  // no aggregation, no pattern
  Type variable(Expr* e, const Scope& scope);
  void check_not_dropped(const std::string& name, const VariableInfo& info, Position position);
  Type literal(const graph::Value& v);
  Type list(Expr* e, const Scope& scope, const Context& context);
  Type property(Expr* e, const Scope& scope, const Context& context);
  Type index(Expr* e, const Scope& scope, const Context& context);
  Type arithmetic(Expr* e, const Scope& scope, const Context& context);
  Type add(const Type& a, const Type& b);
  Type boolean_operator(Expr* e, const Scope& scope, const Context& context);
  Type function(Expr* e, const Scope& scope, const Context& context);
  bool import_function(Expr* e, const Scope& scope);
  Type aggregation(Expr* e, const Scope& scope, const Context& context);
  Type case_expression(Expr* e, const Scope& scope, const Context& context);
  Type comprehension(Expr* e, const Scope& scope, const Context& context);
  Type map_comprehension(Expr* e, const Scope& scope, const Context& context);
  Type reduce(Expr* e, const Scope& scope, const Context& context);
  Type pattern_comprehension(Expr* e, const Scope& scope, const Context& context);
  Type subquery(Expr* e, const Scope& scope);
  void require(const Type& type, TypeMask allowed, const Expr* at, ErrorCode code = ErrorCode::kSyntax);
  void children(Expr* e, const Scope& scope, const Context& context);

  Arena* arena_;
  const ProcedureRegistry& procedures_;
  const IsOwnGraph is_own_;
  Analysis out_;
  Statement* statement_ = nullptr;
  std::vector<UsedDatabase> written_uses_;  // all of them, whereas the statement loses those of its parts
  Effects effects_under_use_;               // out_.effects lacks these until the end
  const Scope* around_call_ = nullptr;      // the variables outside the innermost CALL { }, which its USE may read
  LanguageVersion language_ = LanguageVersion::kCypher5;
  bool only_cypher5_ = false;
  bool inside_transactions_ = false;  // in the query of a CALL { } IN TRANSACTIONS
};

// In the ORDER BY or WHERE of a projection, replaces what equals a projected expression by its column.
// simple_keys_only: of the grouping keys, only variables and their properties. (column_references.cc)
Expr* refer_to_columns(Expr* e, const ProjectionClause& c, bool simple_keys_only, Arena* arena);
bool is_simple_key(const Expr* e);
// Like is_aggregation and contains_aggregation, before functions are resolved.
bool names_aggregation(const Expr* e, const ProcedureRegistry& registry);
bool calls_aggregation(const Expr* e, const ProcedureRegistry& registry);
// The RETURN that ends these clauses, or null.
ProjectionClause* result_of(const std::vector<Clause*>& clauses);

std::string describe(TypeMask mask);

}  // namespace graft::cypher
