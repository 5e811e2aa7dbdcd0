// Seeks for a node whose own labels have no index on its key: in the index of a label that the graph type implies, or,
// for a node without a label, in the indexes of labels that all nodes have between them. Each run checks that this is
// still so (plan/label_cover.h), and scans otherwise.

#include <algorithm>
#include <map>
#include <ranges>
#include <utility>

#include "base/work_meter.h"
#include "cypher/plan/expression_traits.h"
#include "cypher/plan/label_cover.h"
#include "cypher/plan/repeatable.h"
#include "cypher/planner/join_order/access_paths.h"

namespace graft::cypher {

// All predicates remain filters, because the scan needs them.
std::optional<LeafChoice> AccessPaths::seek_under(graph::LabelId label, const QueryGraph& g, Slot node,
                                                  const MatchState& state) const {
  std::vector<LeafChoice> seeks;
  index_leaves(g, node, graph::EntityKind::kNode, {catalog_.label_name(label)}, state, &seeks);
  std::erase_if(seeks, [](const LeafChoice& seek) {
    return seek.conflict_cost >= kScanConflictCost || seek.may_fail || seek.unindexed != Unindexed::kNone;
  });
  if (seeks.empty()) return std::nullopt;
  LeafChoice best = *std::ranges::min_element(seeks, {}, &LeafChoice::cost);
  best.narrowed_by.append_range(std::exchange(best.solved, {}));
  const auto can_be_repeated = [&](int p) { return is_repeatable(g.predicates[static_cast<size_t>(p)].expression); };
  return std::ranges::all_of(best.narrowed_by, can_be_repeated) ? std::optional(best) : std::nullopt;
}

void AccessPaths::covering_leaves(const QueryGraph& g, const LeafChoice& scan, const std::vector<std::string>& labels,
                                  const MatchState& state, std::vector<LeafChoice>* out) const {
  constexpr size_t kMostSeeks = 64;
  const auto tests_value = [&](const GraphPredicate& p) {
    return p.needs.contains(scan.node) && is_one_of(p.expression, {ExprKind::kEqual, ExprKind::kIn});
  };
  const auto seeks_own_value = [&](const LeafChoice& leaf) {
    return leaf.node == scan.node && leaf.conflict_cost < kScanConflictCost;
  };
  if (estimates_.restricted() || state.for_order || std::ranges::none_of(g.predicates, tests_value) ||
      std::ranges::any_of(*out, seeks_own_value))
    return;
  // For many rows, one scan and a hash table cost less than their seeks.
  const auto offer = [&](LeafChoice seek) {
    if (state.rows * seek.cost <= scan.cost + kScanConflictCost) out->push_back(std::move(seek));
  };
  for (const std::string& name : labels) {
    const std::optional<graph::LabelId> label = catalog_.label(name);
    if (!label) continue;
    for (const graph::LabelId implied : labels_implied_by(statistics_.view(), *label)) {
      std::optional<LeafChoice> seek = seek_under(implied, g, scan.node, state);
      if (!seek) continue;
      seek->cover = {*label, {implied}};
      seek->labels = {name};
      offer(*std::move(seek));
    }
  }
  if (scan.op != PlanOp::kAllNodesScan) return;

  std::map<graph::LabelId, LeafChoice> seeks;
  for (const graph::IndexDefinition* index : catalog_.indexes_of_kind(graph::IndexKind::kRange)) {
    WorkMeter::steps(1);
    const graph::LabelId label = index->labels_or_types[0];
    if (index->entity != graph::EntityKind::kNode || seeks.contains(label)) continue;
    if (std::optional<LeafChoice> seek = seek_under(label, g, scan.node, state)) seeks.emplace(label, *std::move(seek));
    if (seeks.size() > kMostSeeks) return;
  }
  const std::vector<graph::LabelId> covering =
      labels_covering_all_nodes(statistics_.view(), std::views::keys(seeks) | std::ranges::to<std::vector>());
  if (covering.empty()) return;
  LeafChoice all = seeks.at(covering[0]);
  if (covering.size() > 1) {
    all = {.op = PlanOp::kUnion, .node = scan.node, .narrowed_by = all.narrowed_by};
    for (const graph::LabelId label : covering) {
      all.rows += seeks.at(label).rows;
      all.cost += seeks.at(label).cost;
      all.either.push_back(seeks.at(label));
    }
  }
  all.conflict_cost = kSharedValueConflictCost;
  all.cover = {.covering = covering};
  offer(std::move(all));
}

}  // namespace graft::cypher
