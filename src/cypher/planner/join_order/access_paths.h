#pragma once

// Where a pattern can be entered (the access paths of Selinger et al., "Access path selection in a relational database
// management system", 1979): scans, index seeks, seeks by id, and unions of these.

#include <map>
#include <string>
#include <vector>

#include "cypher/plan/planner_options.h"
#include "cypher/planner/join_order/cardinality_estimator.h"
#include "cypher/planner/join_order/match_steps.h"
#include "cypher/planner/join_order/seek_conditions.h"

namespace graft::cypher {

class AccessPaths {
 public:
  // arena: for the expressions of unions.
  AccessPaths(const CardinalityEstimator& estimates, const graph::Catalog& catalog, Arena* arena, bool use_indexes)
      : estimates_(estimates),
        statistics_(estimates.statistics()),
        catalog_(catalog),
        arena_(arena),
        use_indexes_(use_indexes) {}
  // All access paths to entities that are not bound yet.
  std::vector<LeafChoice> leaves(const QueryGraph& g, const MatchState& state);
  // Those to one node: the best scan first.
  void node_leaves(const QueryGraph& g, Slot node, const MatchState& state, std::vector<LeafChoice>* out);
  // The share of the entities with its label or type that the index holds.
  double indexed_share(const graph::IndexDefinition& index) const;

 private:
  void relationship_leaves(const QueryGraph& g, int edge, const MatchState& state, std::vector<LeafChoice>* out);
  bool entity_seek(const QueryGraph& g, Slot node, const MatchState& state, LeafChoice* out) const;
  bool id_seek(const QueryGraph& g, Slot entity, const MatchState& state, LeafChoice* out) const;
  // False: the seek cannot defer the errors of its keys, although it has to.
  bool defer_key_errors(const QueryGraph& g, const MatchState& state, LeafChoice* seek) const;

  // ---- Index seeks (index_seeks.cc)
  void index_leaves(const QueryGraph& g, Slot entity, graph::EntityKind kind,
                    const std::vector<std::string>& labels_or_types, const MatchState& state,
                    std::vector<LeafChoice>* out) const;
  bool index_leaf(const QueryGraph& g, Slot entity, const graph::IndexDefinition& index, const MatchState& state,
                  LeafChoice* leaf) const;
  bool computed_leaf(const QueryGraph& g, Slot entity, const graph::IndexDefinition& index, const MatchState& state,
                     LeafChoice* leaf) const;
  std::vector<SeekCondition> conditions_of(const QueryGraph& g, const MatchState& state) const;
  bool seek_key(const graph::IndexDefinition& index, KeyConditions* conditions, SeekKey* out) const;
  void add_cursor(const QueryGraph& g, Slot entity, const MatchState& state, LeafChoice* leaf) const;
  void estimate_seek(const QueryGraph& g, LeafChoice* leaf) const;
  double sampled_rows(const QueryGraph& g, const LeafChoice& leaf) const;

  // ---- The indexes of other labels (covering_seeks.cc)
  void covering_leaves(const QueryGraph& g, const LeafChoice& scan, const std::vector<std::string>& labels,
                       const MatchState& state, std::vector<LeafChoice>* out) const;
  std::optional<LeafChoice> seek_under(graph::LabelId label, const QueryGraph& g, Slot node,
                                       const MatchState& state) const;

  // ---- Unions (seek_unions.cc)
  void union_leaves(const QueryGraph& g, Slot entity, int edge, const MatchState& state, std::vector<LeafChoice>* out);
  bool union_leaf(const QueryGraph& g, const std::vector<QueryGraph>& branches, size_t predicate, Slot entity, int edge,
                  const MatchState& state, LeafChoice* out);

  const CardinalityEstimator& estimates_;
  const Statistics& statistics_;
  const graph::Catalog& catalog_;
  Arena* arena_;
  bool use_indexes_;
  mutable std::map<const Expr*, std::vector<Expr*>> implied_;  // by predicate
  int unions_open_ = 0;                                        // alternatives inside alternatives
};

// Whether the value that a predicate compares with is known before the entity is found.
bool value_known(const Expr* value, Slot entity, const QueryGraph& g, const MatchState& state);

}  // namespace graft::cypher
