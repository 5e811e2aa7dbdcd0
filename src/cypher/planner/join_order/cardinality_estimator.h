#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cypher/plan/plan_draft.h"
#include "cypher/planner/join_order/filter_sampler.h"
#include "cypher/planner/join_order/query_graph.h"
#include "cypher/planner/join_order/statistics.h"

namespace graft::cypher {

// A filter whose sample went into a plan.
struct SampleUsed {
  SampledFilter filter;
  std::optional<double> share;  // then
  double least = 0, most = 1;   // the shares for which the plan is taken to be good
  bool each_call = false;       // another call may well be outside of them
};

// What the planner may learn about the data beyond its counts.
struct DataKnowledge {
  FilterSampler* sampler = nullptr;    // null: selectivities are guessed
  bool fixed_graph = false;            // the statement reads one state of the graph, and changes nothing
  FilterSampler* hub_probe = nullptr;  // without `sampler`: only finds out whether a pattern starts at a hub
  bool refuted = false;                // a plan of the statement has done many times the work that it expected
};

// Estimates how many rows the parts of a pattern have, from the counts of the graph and from samples.
class CardinalityEstimator {
 public:
  // arena: for the predicates of samples, which stay with the plan.
  CardinalityEstimator(const graph::GraphView& view, const graph::Catalog& catalog, const DataKnowledge& knowledge,
                       Arena* arena)
      : statistics_(view),
        catalog_(catalog),
        knowledge_(knowledge),
        arena_(arena),
        restricted_(view.access() != nullptr) {}
  const Statistics& statistics() const { return statistics_; }
  bool fixed_graph() const { return knowledge_.fixed_graph; }
  bool restricted() const { return restricted_; }
  bool refuted() const { return knowledge_.refuted; }
  bool has_samples() const { return knowledge_.sampler != nullptr; }
  std::vector<CountUsed> take_counts_used() { return statistics_.take_used(); }
  std::vector<SampleUsed> take_samples_used() { return std::move(samples_used_); }
  std::vector<LabelProof> take_proofs_used() { return std::move(proofs_used_); }

  // The cost of the patterns for which there is a choice: it tells whether samples are worth their time.
  void add_cost_at_stake(const QueryGraph& g, double cost);
  double cost_at_stake() const { return cost_at_stake_; }
  // The cost of all patterns, which measured work is compared with.
  void add_expected_work(double cost) { expected_work_ += cost; }
  double expected_work() const { return expected_work_; }

  // Remembers which entities the variables of a pattern range over. Before any estimate about them.
  void note_variables(const QueryGraph& g);
  // Remembers the labels of a pattern's nodes for later clauses.
  void note_labels(const QueryGraph& g);
  // Labels that the node is known to have: by predicates, earlier clauses, or the types of its relationships.
  std::vector<std::string> labels_of(const QueryGraph& g, Slot node) const;
  // The same for the node of a pattern that was planned before.
  const std::vector<std::string>& labels_of(Slot node) const;
  // How many nodes have these labels, at most.
  double nodes_with(const std::vector<std::string>& labels) const;
  // How many nodes pass the predicates that read only this node of the pattern, besides the `bound` slots.
  double nodes_passing(const QueryGraph& g, Slot node, const SlotSet& bound) const;
  // The share of rows that pass all of the predicates.
  double selectivity(const std::vector<Expr*>& predicates) const;
  // The same from a sample, if the predicates are about one variable and there is one.
  std::optional<double> sampled_selectivity(const std::vector<Expr*>& predicates) const;
  // Whether hardly any two entities have the same values in the index.
  bool is_key(const graph::IndexDefinition& index) const;
  // Whether the counts prove that a node with a relationship of these types, in this direction as seen from it, has the
  // label. If so, the plan depends on that proof.
  bool proves_label(const std::string& label, const std::vector<Token>& types, graph::Direction direction,
                    bool replaces_type_scan = false) const;
  // Relationships per node with these labels; no types: of any type.
  double average_degree(const std::vector<std::string>& labels, const std::vector<std::string>& types,
                        graph::Direction direction) const;
  // Relationships, or paths of variable length, per node at one end of the edge. reversed: from edge.to.
  double degree_from(const QueryGraph& g, const GraphEdge& e, bool reversed) const;
  // The cost of following them, in rows passed between operators.
  double steps_from(const QueryGraph& g, const GraphEdge& e, bool reversed) const;
  // The share of the edge's relationships that lead to a node with the labels of the far end. *nodes: how many such
  // nodes there are.
  double share_to(const QueryGraph& g, const GraphEdge& e, bool reversed, double* nodes) const;
  // The same by names. direction: as seen from the nodes with the labels `from`.
  double share_between(const std::vector<std::string>& from, const std::vector<std::string>& types,
                       graph::Direction direction, const std::vector<std::string>& to) const;
  // The share of all relationships of the types that belong to nodes with the labels, in this direction.
  double share_with(const std::vector<std::string>& labels, const std::vector<std::string>& types,
                    graph::Direction direction) const;
  // Rows that an expansion makes of one. into: the far end is bound.
  double expand_rows(const QueryGraph& g, const GraphEdge& e, bool reversed, bool into) const;

  // ---- Skew and paths (sampled_edges.cc). The factors are 1 without samples.
  // The factor by which the degree, or the number of paths, exceeds the average at a node that is looked up by its key.
  double hub_factor(const QueryGraph& g, const GraphEdge& e, Slot node) const;
  double hub_factor(Slot edge, Slot node) const;  // for the edge of a pattern that was planned before
  // Like degree_from() for an edge of variable length, but a large number if the samples find countless paths.
  double paths_from(const QueryGraph& g, const GraphEdge& e, bool reversed) const;
  // Whether the paths from a node may far outnumber the relationships, as they cannot in a tree.
  bool may_have_countless_paths(const QueryGraph& g, const GraphEdge& e) const;
  // The factor by which two edges have more matches at their common node than their average degrees suggest.
  double skew_factor(const QueryGraph& g, const GraphEdge& first, const GraphEdge& second, Slot node) const;

  // ---- Values that pass from clause to clause (value_estimates.cc)
  // Remembers that `slot` holds the value of the expression. group_rows: the rows in a group, for collect().
  void note_value(Slot slot, Expr* value, double group_rows = 1);
  void note_item(Slot slot, Expr* list);
  std::optional<double> list_length(const Expr* list) const;
  // The number of different values that the expression has in the whole graph.
  std::optional<double> distinct_values(const Expr* e) const;
  // The number of different combinations of these slots, or values of these expressions, in one run of an operator.
  double distinct_rows(const PlanNode& input, const SlotSet& slots) const;
  double group_count(const PlanNode& input, const std::vector<SlotExpr>& keys) const;

 private:
  struct Domain {
    graph::EntityKind entity = graph::EntityKind::kNode;
    std::vector<std::string> names;  // labels, or the type
  };

  struct ListEstimate {
    double length = 0;
    Slot item = kNoSlot;  // a variable that ranges over the same entities as the items
  };

  double reach_from(const QueryGraph& g, const GraphEdge& e, bool reversed) const;
  // The expression, with the variables that only stand for parameters replaced by their definitions. An item of a list
  // is represented by the first one.
  Expr* in_terms_of_parameters(Expr* e) const;
  void note_parameter_alias(Slot slot, Expr* value);
  std::optional<ListEstimate> list_of(const Expr* e) const;
  void note_alias(Slot slot, Slot original);
  std::optional<double> distinct_property_values(Slot entity, const std::string& name) const;
  std::optional<double> population_of(Slot slot) const;
  std::optional<uint32_t> token_of(
      const Domain& domain) const;  // the narrowest label, or the type; none: it is unknown
  std::optional<GraphSampler::Step> step_from(const GraphEdge& e, Slot node) const;
  std::optional<GraphSampler::Paths> sampled_paths(const QueryGraph& g, const GraphEdge& e, bool reversed) const;
  double unknown_hub_factor(const QueryGraph& g, const GraphEdge& e, Slot node) const;
  double skew_behind_key(const QueryGraph& g, const GraphEdge& first, const GraphEdge& second, Slot node) const;
  void note_key(Slot node, const QueryGraph& g);
  std::optional<double> use_sample(SampledFilter filter) const;
  double guess_equality(const Expr* e) const;
  double guess(const Expr* e) const;
  // The variable if the predicate can be tried on a sample of it, else kNoSlot.
  Slot sampled_variable(const Expr* e) const;
  std::optional<double> sample(Slot variable, const std::vector<Expr*>& predicates) const;
  const graph::IndexDefinition* index_for_equality(SampledFilter* filter) const;
  const std::string& label_at_end(const std::string& type, graph::Direction end) const;
  std::string label_implied_by(const GraphEdge& e, Slot node) const;

  Statistics statistics_;
  const graph::Catalog& catalog_;
  const DataKnowledge knowledge_;
  Arena* const arena_;
  const bool restricted_;
  double cost_at_stake_ = 0, expected_work_ = 0;
  std::map<Slot, Domain> domains_;
  std::map<Slot, ListEstimate> lists_;
  std::map<Slot, const Expr*> definitions_;
  std::map<Slot, Expr*> parameter_aliases_;
  SlotSet item_aliases_;                // those of them in which the first item of a list stands for all
  std::map<Slot, SampledFilter> keys_;  // of the nodes that an index finds by a key
  mutable std::map<std::pair<Slot, Slot>, double> hub_factors_;  // by edge and node
  mutable std::vector<SampleUsed> samples_used_;
  mutable std::vector<LabelProof> proofs_used_;
  std::map<Slot, std::vector<std::string>> labels_seen_;                        // by earlier clauses
  mutable std::map<std::pair<std::string, bool>, std::string> labels_at_ends_;  // by type, start or end
};

}  // namespace graft::cypher
