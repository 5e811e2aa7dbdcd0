#pragma once

// Decides whether a LabelCover (plan/plan.h) holds for the graph that a statement sees now. The labels of nodes may
// have changed since the statement was planned, also within its own transaction, and the past had other ones.

#include <cstddef>
#include <cstdint>
#include <tuple>
#include <vector>

#include "cypher/plan/plan.h"
#include "cypher/runtime/query_context.h"

namespace graft::cypher {

// Of the labels, those with many nodes that have never been seen together on one node. Returns none unless every node
// has one of them.
std::vector<graph::LabelId> labels_covering_all_nodes(const graph::GraphView& view, std::vector<graph::LabelId> labels);
// The labels that proven rules demand of each node with this label.
std::vector<graph::LabelId> labels_implied_by(const graph::GraphView& view, graph::LabelId label);

class LabelCoverCheck {
 public:
  LabelCoverCheck(const QueryContext& context, const LabelCover& cover) : context_(context), cover_(cover) {}
  // False may also mean that it cannot be shown cheaply. If true, a transaction conflicts with all that could end it.
  bool holds();

 private:
  bool holds_for_all_nodes();
  bool holds_by_rule();
  bool holds_for_all_label_sets();

  const QueryContext& context_;
  const LabelCover& cover_;
  // The last verdict about the combinations of labels, which stays until the graph has a new one.
  std::tuple<uint64_t, size_t> checked_ = {0, 0};
  bool sets_allow_it_ = false;
};

}  // namespace graft::cypher
