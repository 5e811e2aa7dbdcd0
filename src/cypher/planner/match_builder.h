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
  MatchState state_of(const PlanStream& s) const;
  // Chooses and emits the steps for the nodes and edges that are not done yet.
  void match_steps(QueryGraph* g, const std::vector<Hint>* hints, const WantedOrder& wanted, MatchDone* done,
                   PlanStream* s);
  double cost_at_stake(const QueryGraph& g, const MatchState& chosen, bool sorts) const;
  void apply(const PlanStream& inner, const SlotSet& introduced, PlanStream* s);

  void emit_steps(QueryGraph* g, const std::vector<MatchStep>& steps, MatchDone* done, PlanStream* s);
  void emit_ordered(QueryGraph* g, const OrderedStart& ordered, const std::vector<MatchStep>& unordered,
                    MatchDone* done, PlanStream* s);
  // Gives `s` the rows of `first`, and the remaining rows of `second` if the seek at the start of `first` gives up.
  void emit_fallback(PlanStream first, const PlanStream& second, SeekFallback fallback, PlanStream* s);
  void emit_step(QueryGraph* g, const MatchStep& step, MatchDone* done, PlanStream* s);
  void filters(QueryGraph* g, std::vector<bool>* done, PlanStream* s, bool all);
  void differ(int edge, const std::vector<Slot>& others, const QueryGraph& g, PlanStream* s);

  // ---- Pages without ORDER BY (plan_page.cc)
  void match_page(QueryGraph* g, const std::vector<Hint>* hints, const std::vector<PageKey>& keys, MatchDone* done,
                  PlanStream* s);
  const PageKey& choose_page_key(const std::vector<PageKey>& keys);
  bool shares_page(const PlanNode* input, const PageKey& key, const SlotSet& bound);
  void put_in_order(std::vector<OrderKey> keys, const SlotSet& ties, PlanStream* s);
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
  std::map<const PlanNode*, PageKey> ordered_pages_;  // by the operator from which on the rows have the key's order
  std::map<const PlanNode*, std::vector<PageKey>> pages_outside_;  // by the `input` of order_page_outside()
};

// The relationships that this one must differ from, of those that are done.
std::vector<Slot> unique_with(const QueryGraph& g, int edge, const std::vector<bool>& done);
// Whether the path search finds the edge.
inline bool is_searched(const GraphEdge& e) { return e.kind != EdgeKind::kSimple && !e.bound; }

}  // namespace graft::cypher
