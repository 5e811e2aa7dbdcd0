#include "cypher/plan/label_cover.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "base/work_meter.h"
#include "graph/catalog/catalog_data.h"
#include "graph/catalog/schema_lookup.h"
#include "graph/read/proven_rules.h"
#include "graph/read/read_set.h"
#include "graph/read/relabelling.h"
#include "graph/read/unrecorded_counts.h"

namespace graft::cypher {
namespace {

// The graph keeps every combination of labels that a node has ever had.
template <class Test>
bool all_label_sets(const graph::GraphView& view, const Test& test) {
  const graph::LabelSets& sets = view.everything().label_sets();
  for (size_t id = 0; id < sets.size(); ++id) {
    WorkMeter::steps(1);
    if (!test(sets.set(static_cast<graph::LabelSetId>(id)))) return false;
  }
  return true;
}

bool exclude_each_other(const graph::GraphView& view, const std::vector<graph::LabelId>& labels) {
  const auto is_listed = [&](graph::LabelId label) { return std::ranges::contains(labels, label); };
  return labels.size() == 1 ||
         all_label_sets(view, [&](const auto& set) { return std::ranges::count_if(set, is_listed) <= 1; });
}

bool add_up_to_all_nodes(const graph::GraphView& view, const std::vector<graph::LabelId>& labels) {
  const graph::UnrecordedCounts counts(view);
  uint64_t sum = 0;
  for (const graph::LabelId label : labels) sum += counts.nodes(label);
  return sum == counts.nodes();
}

}  // namespace

std::vector<graph::LabelId> labels_covering_all_nodes(const graph::GraphView& view,
                                                      std::vector<graph::LabelId> labels) {
  const graph::UnrecordedCounts counts(view);
  std::ranges::stable_sort(labels, std::greater(), [&](graph::LabelId label) { return counts.nodes(label); });
  std::vector<graph::LabelId> covering;
  for (const graph::LabelId label : labels) {
    covering.push_back(label);
    if (!exclude_each_other(view, covering)) covering.pop_back();
    else if (add_up_to_all_nodes(view, covering)) return covering;
  }
  return {};
}

std::vector<graph::LabelId> labels_implied_by(const graph::GraphView& view, graph::LabelId label) {
  const graph::CatalogData& catalog = view.everything().catalog_data();
  std::vector<graph::LabelId> implied;
  for (const graph::ConstraintDefinition* rule : catalog.lookup().constraints_on(graph::EntityKind::kNode, label)) {
    if (rule->kind == graph::ConstraintKind::kImpliedLabel && graph::is_proven(catalog, *rule))
      implied.push_back(rule->shape.tokens[0]);
  }
  return implied;
}

bool LabelCoverCheck::holds() {
  if (context_.view().access() != nullptr) return false;  // the time taken would tell of hidden nodes
  return cover_.label == graph::kNoToken ? holds_for_all_nodes() : holds_by_rule();
}

bool LabelCoverCheck::holds_for_all_nodes() {
  const graph::GraphView& view = context_.view();
  if (!add_up_to_all_nodes(view, cover_.covering) || !holds_for_all_label_sets()) return false;
  view.record_label_read(graph::kNoToken);
  for (const graph::LabelId label : cover_.covering) view.record_label_read(graph::relabelling_of(label));
  return true;
}

// The rule keeps other transactions from ending the cover. But it is checked only at a commit, and the past did not
// have to obey it.
bool LabelCoverCheck::holds_by_rule() {
  const graph::GraphView& view = context_.view();
  const auto has_rule = [&](const graph::GraphView& graph) {
    return std::ranges::contains(labels_implied_by(graph, cover_.label), cover_.covering[0]);
  };
  if (!has_rule(view)) return false;
  if (view.read_set() != nullptr) view.read_set()->read_rules();
  if (holds_for_all_label_sets()) return true;
  if (!context_.options().moment.empty()) return false;
  if (view.is_version()) return true;
  const graph::GraphView committed(view.version().in(view.database()));
  return committed.meta().sums.nodes == view.meta().sums.nodes && has_rule(committed);
}

bool LabelCoverCheck::holds_for_all_label_sets() {
  const graph::GraphView& view = context_.view();
  const std::tuple now(context_.ground_changes(), view.label_sets().size());
  if (std::exchange(checked_, now) == now) return sets_allow_it_;
  const auto has_cover = [&](const std::vector<graph::LabelId>& set) {
    return !std::ranges::contains(set, cover_.label) || std::ranges::contains(set, cover_.covering[0]);
  };
  sets_allow_it_ = false;  // in case the check is interrupted
  sets_allow_it_ =
      cover_.label == graph::kNoToken ? exclude_each_other(view, cover_.covering) : all_label_sets(view, has_cover);
  return sets_allow_it_;
}

}  // namespace graft::cypher
