#pragma once

// MATCH and other patterns as operators: the steps that JoinOrder has chosen, one after another.

#include <map>
#include <span>
#include <string>
#include <vector>

#include "cypher/plan/plan_draft.h"
#include "cypher/plan/planner_options.h"
#include "cypher/planner/join_order/cardinality_estimator.h"
#include "cypher/planner/join_order/join_order.h"
#include "cypher/planner/join_order/page_key.h"
#include "cypher/runtime/execution.h"

namespace graft::cypher {

class PlanBuilder;
class SearchBuilder;

// The predicates and relationships of a pattern that the operators so far have taken care of.
struct MatchDone {
  std::vector<bool> predicates, edges;
};

class MatchBuilder {
 public:
  // builder: for the expressions inside patterns.
  MatchBuilder(PlanBuilder* builder, PlanDraft* draft, CardinalityEstimator* estimates, const PlannerOptions& options)
      : builder_(*builder), draft_(*draft), estimates_(*estimates), options_(options) {}
  void match(const MatchClause& c, PlanStream* s);
  // The rows of a pattern inside an expression or a MERGE. unique: no relationship appears twice.
  PlanStream pattern_stream(const std::vector<PathPattern*>& patterns, Expr* where, const PlanStream& outer,
                            bool unique);
  // Gives an EXISTS whose plan runs for each of the rows of `s` the alternative of a semi-join, if it can be one
  // (semi_join.cc).
  void offer_semi_join(const Expr& exists, const PlanStream& s, PlanApply* apply);
  // Call after an OPTIONAL MATCH or a subquery that has run for the rows of `input`. Sorts the rows of all runs if they
  // share a page (plan_page.cc).
  void order_page_outside(const PlanNode* input, std::span<Clause* const> following, PlanStream* s);
  // Call before a MATCH, or after a WITH. Sorts the rows if that clause's WHERE has a page key in their columns.
  void order_filtered_page(Expr* where, std::span<Clause* const> following, PlanStream* s);
  const PlannerOptions& options() const { return options_; }
  std::vector<Notification> take_notifications() { return std::move(notifications_); }

 private:
  void match_clause(const MatchClause& c, QueryGraph* graph, PlanStream* s);
  void match_graph(QueryGraph* graph, const std::vector<Hint>* hints, PlanStream* s, const WantedOrder& wanted = {});
  void prepare_graph(QueryGraph* graph, const PlanStream& s);
  void finish_graph(QueryGraph* graph, MatchDone* done, PlanStream* s);
  MatchState state_of(const PlanStream& s) const;
  // Chooses and emits the steps for the nodes and edges that are not done yet.
  void match_steps(QueryGraph* g, const std::vector<Hint>* hints, const WantedOrder& wanted, MatchDone* done,
                   PlanStream* s);
  double cost_at_stake(const QueryGraph& g, const MatchState& chosen, bool sorts) const;
  void apply(const PlanStream& inner, const SlotSet& introduced, PlanStream* s);

  void emit_steps(QueryGraph* g, const std::vector<MatchStep>& steps, MatchDone* done, PlanStream* s);
  // Gives `s` the rows of the fallback, whose sides are `left` and `right`. Both start from the rows of `s`.
  void emit_fallback(PlanFallback* fallback, PlanStream left, const PlanStream& right, PlanStream* s);
  void emit_step(QueryGraph* g, const MatchStep& step, MatchDone* done, PlanStream* s);
  void filters(QueryGraph* g, std::vector<bool>* done, PlanStream* s, bool all);
  void differ(int edge, const std::vector<Slot>& others, const QueryGraph& g, PlanStream* s);

  // ---- Ordered pages (plan_ordered.cc)
  struct PageMethods;
  struct Expectation {
    double cost = 0;
    bool sort_wins = false;
  };
  // Returns nothing, and emits nothing, if no index or scan can provide the order.
  std::optional<Expectation> match_in_order(QueryGraph* g, const WantedOrder& wanted, const MatchState& start,
                                            const MatchState& unordered, JoinOrder* order, MatchDone* done,
                                            PlanStream* s);
  void emit_methods(QueryGraph* g, const WantedOrder& wanted, PageMethods* methods, MatchDone* done, PlanStream* s);
  void emit_streaming(QueryGraph* g, const std::vector<MatchStep>& steps, MatchDone* done, PlanStream* s);
  Turns turns_for(double left_cost, double right_cost) const;
  PlanSort* emit_sort(PlanOp op, const std::vector<OrderKey>& keys, PlanStream* s);
  // Sorts by `keys` and then by `ties`, as far as the plan's leaf does not provide that order.
  void put_in_order(std::vector<OrderKey> keys, const SlotSet& ties, PlanStream* s, bool may_be_countless = true);

  // ---- Finding the nodes that may pass a filter from its patterns (plan_candidates.cc)
  struct CandidatePattern {
    QueryGraph graph;
    MatchState plan;
  };
  using Candidates = std::vector<CandidatePattern>;  // their union has all such nodes; empty: none is known
  Candidates candidates_for(Slot node, const QueryGraph& g, const WantedOrder& wanted, const PlanStream& s);
  Candidates candidates_of(const Expr* predicate, Slot node, const QueryGraph& base, const PlanStream& s);
  std::optional<CandidatePattern> candidate_pattern(Expr* predicate, Slot node, const QueryGraph& base,
                                                    const PlanStream& s);
  static double cost_of(const Candidates& candidates);
  void emit_candidates(Candidates* candidates, Slot node, PlanStream* s);

  // ---- Pages without ORDER BY (plan_page.cc)
  void match_page(QueryGraph* g, const std::vector<Hint>* hints, const std::vector<PageKey>& keys, MatchDone* done,
                  PlanStream* s);
  const PageKey& choose_page_key(const std::vector<PageKey>& keys);
  bool shares_page(const PlanNode* input, const PageKey& key, const SlotSet& bound);
  void advise_order(const PageKey& key, const std::string& reason);
  void warn_of_rival(const PageKey& chosen, const PageKey& rival);
  void warn_of_ties(const PageKey& key);

  // ---- Decorrelation (subquery_join.cc)
  struct SubqueryJoin {
    Slot node = kNoSlot;
    SlotSet keys;      // the other arguments of the pattern
    QueryGraph graph;  // with `node` unbound
    MatchState chosen;
  };
  // nested: the steps that find the pattern for each row of `s`. Returns no join if they cost less.
  std::optional<SubqueryJoin> choose_subquery_join(const QueryGraph& g, const MatchState& nested, const PlanStream& s,
                                                   JoinOrder* order);
  void emit_subquery_join(QueryGraph* g, const MatchState& nested, SubqueryJoin* join, JoinOrder* order, PlanStream* s);

  // ---- Joins
  PlanNode* emit_join(QueryGraph* g, const MatchStep& step, MatchDone* done, PlanStream* s);
  PlanNode* node_join(const std::vector<Slot>& nodes);
  PlanNode* join_apart(QueryGraph* g, std::vector<bool>* predicate_done, const PlanStream& right, PlanStream* s);
  bool join_leaf(QueryGraph* g, const MatchStep& step, std::vector<bool>* predicate_done, PlanStream* s);

  // ---- Leaves
  void emit_leaf(const QueryGraph& g, const MatchStep& step, PlanStream* s);
  void emit_shared_scan(QueryGraph* g, const MatchStep& step, std::vector<bool>* predicate_done, PlanStream* s);
  void emit_seek_that_may_fail(const QueryGraph& g, const LeafChoice& leaf, PlanStream* s);
  void emit_covering_seek(const QueryGraph& g, const LeafChoice& leaf, PlanStream* s);
  void emit_union(const QueryGraph& g, const LeafChoice& leaf, PlanStream* s);
  PlanIdSeek* id_seek_of(const LeafChoice& leaf, const PlanStream& s);
  PlanIndexSeek* index_seek_of(const LeafChoice& leaf, const PlanStream& s);
  void emit_relationship_seek(const GraphEdge& e, const LeafChoice& leaf, double rows, PlanStream* s);

  // ---- Expansions
  void emit_expand(QueryGraph* g, const MatchStep& step, const std::vector<bool>& edges_done, PlanStream* s);
  void emit_bound_relationship(const GraphEdge& e, PlanStream* s);

  // ---- Paths (plan_paths.cc)
  void choose_known_ends(QueryGraph* g, const MatchState& start);
  void keep_chain_together(const QueryGraph& g, MatchState state,
                           MatchState* chosen);  // may replace the steps
  // steps: the first, and those that follow it, of which the search may do some as well.
  void emit_search(QueryGraph* g, std::span<const MatchStep> steps, MatchDone* done, PlanStream* s);
  void emit_selected(QueryGraph* g, const GraphEdge& e, bool reversed, MatchDone* done, PlanStream* s);
  void push_search(SearchBuilder* builder, std::optional<double> paths, PlanStream* s);
  void emit_paths(const QueryGraph& g, PlanStream* s);

  PlanBuilder& builder_;
  PlanDraft& draft_;
  CardinalityEstimator& estimates_;
  const PlannerOptions options_;
  std::vector<Notification> notifications_;
  bool is_within_method_ = false;  // of an ordered page
  bool tests_each_row_ = false;    // within the method that follows the index, whose rival lists matches in bulk
  size_t candidate_patterns_ = 0;  // that have been tried for the present page
  std::map<const PlanNode*, PageKey> ordered_pages_;  // by the operator from which on the rows have the key's order
  std::map<const PlanNode*, std::vector<PageKey>> pages_outside_;  // by the `input` of order_page_outside()
};

// The relationships that this one must differ from, of those that are done.
std::vector<Slot> unique_with(const QueryGraph& g, int edge, const std::vector<bool>& done);
// The step that finds the node by a scan of a label or of a range, and not by a value or a relationship. Or null.
const LeafChoice* scan_for(Slot node, const std::vector<MatchStep>& steps);
// The MATCH that an EXISTS or a pattern predicate consists of, or null.
MatchClause* match_of_predicate(const Expr& e, PlanDraft* draft);
// Rows that differ only in other slots look the same to the later clauses, and so need no order.
SlotSet slots_that_show(const QueryGraph& g, std::span<Clause* const> following);
// Whether the pattern is one relationship, so that no entity has more rows than it has neighbours.
bool is_one_step(const QueryGraph& g);
// Whether the path search finds the edge.
inline bool is_searched(const GraphEdge& e) { return e.kind != EdgeKind::kSimple && !e.bound; }

}  // namespace graft::cypher
