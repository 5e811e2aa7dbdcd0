#pragma once

// Turns the clauses of an analysed statement into operators, in the order in which they are written.

#include <functional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "cypher/planner/match_builder.h"
#include "cypher/planner/planner.h"

namespace graft::cypher {

class PlanBuilder {
 public:
  PlanBuilder(PlanDraft* draft, CardinalityEstimator* estimates, const ProcedureRegistry& procedures,
              const PlannerOptions& options, bool statement_writes)
      : draft_(*draft),
        estimates_(*estimates),
        procedures_(procedures),
        match_(this, draft, estimates, options),
        statement_writes_(statement_writes) {}
  // Sets the root of the draft, and rewrites the statement's nodes, which must belong to the draft. Of the result,
  // `plan` and `counts_used` are left to the caller.
  PlannedStatement build(const Statement& statement);

  // ---- Expressions (lower.cc)
  // Makes plans for the subqueries and patterns inside. s: the rows that the expression is evaluated on.
  Expr* lower(Expr* e, const PlanStream& s);
  void lower_all(std::vector<Expr*>* list, const PlanStream& s);
  void filter(std::vector<Expr*> predicates, PlanStream* s);
  bool statement_writes() const { return statement_writes_; }
  bool few_rows_wanted() const { return few_rows_wanted_; }
  bool exchange_few_rows_wanted(bool few) { return std::exchange(few_rows_wanted_, few); }
  bool skip_follows() const { return skip_follows_; }
  // The EXISTS that `COUNT { ... } > 0` or the like stands for, or null. *negated: it asks whether there is no row.
  Expr* count_as_exists(Expr* e, bool* negated);
  double page_rows() const { return page_rows_; }
  // The rows for which the clause runs, if its page is taken outside of an OPTIONAL MATCH or a subquery. Else null.
  const PlanNode* rows_of_page_outside() const { return rows_of_page_outside_; }
  bool between_updates() const { return between_updates_; }
  // Those behind the clause that is being planned. Valid until one of its subqueries is planned.
  std::span<Clause* const> following_clauses() const { return following_clauses_; }

 private:
  // ---- Queries (plan_query.cc)
  // outer: the outer bindings; fixed: slots that no WITH can drop. Leaves the result columns in q.slots.
  PlanStream query(const Query& q, const PlanStream& outer, const SlotSet& fixed);
  PlanStream union_query(const Query& q, const PlanStream& outer, const SlotSet& fixed);
  PlanStream single_query(SingleQuery& part, PlanStream s, const SlotSet& fixed);
  void clause(const Clause& c, PlanStream* s, const SlotSet& fixed);
  void unwind(const UnwindClause& c, PlanStream* s);
  void load_csv(const LoadCsvClause& c, PlanStream* s);
  void call_procedure(const CallProcedureClause& c, PlanStream* s);
  void use_part(const PartClause& c, PlanStream* s);
  void call_subquery(const CallSubqueryClause& c, PlanStream* s, const SlotSet& fixed);
  void show(ShowCommand* c, PlanStream* s, const SlotSet& fixed);
  PlanNode* command(Command& c, PlanStream* s, std::vector<std::pair<std::string, Slot>>* columns);
  void note_writes(QueryType type);

  // ---- The WHERE inside SEARCH (plan_search.cc)
  const SearchSubplans* search_subplans(const SearchSubclause& search, PlanStream* s);
  void draw_search_operands(const SearchSubclause& search, PlanStream* s);
  void search_test(const std::vector<Expr*>& conjuncts, PlanStream inner, SearchSubplans* plans);
  void search_listing(const SearchSubclause& search, std::vector<Expr*> conjuncts, const std::vector<Expr*>& planned,
                      PlanStream inner, SearchSubplans* plans);

  // ---- Clauses before a procedure that writes row by row (plan_procedure_input.cc)
  // For each clause, whether its rows arrive at such a procedure one at a time.
  std::vector<bool> find_procedure_inputs(std::span<Clause* const> clauses) const;
  // Plans the first clause, which is such an input. Returns the number of clauses that it has planned.
  size_t procedure_input(std::span<Clause* const> clauses, PlanStream* s, const SlotSet& fixed);
  void matches_before_procedure(std::span<Clause* const> clauses, size_t matches, PlanStream* s, const SlotSet& fixed);
  void read_for_each_row(PlanStream* s, const std::function<void(PlanStream*)>& plan_read);

  // ---- Projections (plan_projection.cc)
  void projection(const ProjectionClause& c, PlanStream* s, const SlotSet& fixed);
  void aggregate(const ProjectionClause& c, std::vector<Expr*>* order, PlanStream* s, const SlotSet& fixed,
                 SlotSet* projected);
  Expr* replace_aggregations(Expr* e, const std::vector<SlotExpr>& keys, std::vector<SlotExpr>* aggregations);
  void order_and_page(const ProjectionClause& c, const std::vector<Expr*>& order, PlanStream* s, const SlotSet& keep);
  void project(const std::vector<SlotExpr>& items, PlanStream* s);
  void project_and_page(const ProjectionClause& c, const std::vector<Expr*>& order, PlanStream* s,
                        const SlotSet& projected);
  bool count_store(const PlanAggregation& aggregation, PlanStream* s);

  // ---- Writes (plan_write.cc)
  void create(const CreateClause& c, PlanStream* s);
  void created_pattern(const PathPattern& path, std::vector<CreateNodeItem>* nodes,
                       std::vector<CreateRelationshipItem>* relationships, PlanStream* s, SlotSet* made);
  void draw_random_properties(const std::vector<PathPattern*>& patterns, PlanStream* s);
  void merge(const MergeClause& c, PlanStream* s);
  void set(const std::vector<SetItem>& items, bool remove, PlanStream* s);
  std::vector<SetItem> lowered(std::vector<SetItem> items, PlanStream* s);
  void delete_clause(const DeleteClause& c, PlanStream* s);
  void foreach_clause(const ForeachClause& c, PlanStream* s, const SlotSet& fixed);
  void path_after_write(const PathPattern& path, PlanStream* s);

  // ---- Expressions (lower.cc)
  Expr* size_as_count(Expr* e);
  Expr* known_length(Expr* e, const PlanStream& s);
  void lower_labels(LabelExpr* labels, const PlanStream& s);
  // most: of a list, only so many items are read; null: all.
  void lower_subquery(Expr* e, const PlanStream& s, Expr* most = nullptr);
  PlanStream pattern_of(const Expr& e, Expr* where, const PlanStream& outer);
  void where(Expr* predicate, PlanStream* s);  // of a clause other than MATCH; may be null
  void push_filter(std::vector<Expr*> lowered, PlanStream* s);
  void semi_apply(const Expr& exists, bool negated, PlanStream* s);

  PlanDraft& draft_;
  CardinalityEstimator& estimates_;
  const ProcedureRegistry& procedures_;
  MatchBuilder match_;
  const bool statement_writes_;
  std::span<Clause* const> following_clauses_;
  QueryType type_ = QueryType::kRead;
  bool large_write_ = false, skips_unsorted_rows_ = false;
  bool few_rows_wanted_ = false;  // a LIMIT follows the clause: nothing is to be read ahead
  bool skip_follows_ = false;     // the query, or one around it, has a SKIP
  bool returns_rows_ = true;      // false within EXISTS and COUNT, which take no page
  double page_rows_ = 0;          // of the clause: see unsorted_page_rows()
  const PlanNode* rows_of_page_outside_ = nullptr;
  bool between_updates_ = false;  // updates before and after the clause may have to run row by row
  SlotSet passing_;               // passed through by a non-aggregating WITH: linenumber(), file()
  SlotSet locals_;                // of comprehensions around the expression that is being lowered
};

}  // namespace graft::cypher
