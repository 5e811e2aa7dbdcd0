#include "graph/write/change_targets.h"

#include <absl/algorithm/container.h>

#include "graph/write/maintenance/repack.h"

namespace graft::graph {
namespace {

// Others change the schema, or everything: they depend on their place in the log.
bool may_commute(const Change& c) {
  return is_one_of<change::AddToken, change::CreateNode, change::CreateRelationship, change::Delete,
                   change::SetProperty, change::SetLabel, change::AddReceipt, change::DropReceipt, change::StagePart,
                   change::ApplyStaged, change::DropStaged>(c);
}

bool may_change_index(const Change& c, const IndexDefinition& index) {
  const bool of_nodes = index.entity == EntityKind::kNode;
  const auto covers = [&](uint32_t token) { return absl::c_linear_search(index.labels_or_types, token); };
  if (const auto* set = std::get_if<change::SetProperty>(&c))
    return set->entity.kind() == index.entity && absl::c_linear_search(index.keys, set->key);
  if (const auto* set = std::get_if<change::SetLabel>(&c)) return of_nodes && covers(set->label);
  if (const auto* node = std::get_if<change::CreateNode>(&c)) return of_nodes && absl::c_any_of(node->labels, covers);
  const auto* relationship = std::get_if<change::CreateRelationship>(&c);
  return relationship != nullptr && !of_nodes && covers(relationship->record.type);
}

}  // namespace

std::optional<ChangeTarget> target_of(const Change& c) {
  if (const auto* set = std::get_if<change::SetProperty>(&c)) return ChangeTarget{set->entity, false, set->key};
  if (const auto* set = std::get_if<change::SetLabel>(&c))
    return ChangeTarget{EntityRef::node(set->id), true, set->label};
  return std::nullopt;
}

// Returns false if the change depends on its place in the log.
bool ChangeTargets::add(const Change& c) {
  if (const std::optional<ChangeTarget> target = target_of(c)) {
    targets_[{target->is_label, target->token}].insert(target->entity);
    entities_.insert(target->entity);
  }
  if (const auto* made = std::get_if<change::CreateIndex>(&c); made != nullptr && made->index.unique)
    unique_indexes_.push_back(made->index);
  // The earlier changes were not searched for cycles, and their replay does not search either.
  if (const auto* made = std::get_if<change::CreateConstraint>(&c);
      made != nullptr && made->constraint.kind == ConstraintKind::kAcyclic)
    return false;
  if (is_one_of<change::CreateIndex, change::CreateConstraint>(c)) {
    adds_rules_ = true;
    return true;
  }
  // Earlier changes cannot be checked against a new rule that is gone again.
  if (is_one_of<change::DropIndex, change::DropConstraint>(c)) return !adds_rules_;
  // An undo protects the history, which is taken from the head when the commit ends.
  if (const auto* trim = std::get_if<change::TrimHistory>(&c)) return trim->request == HistoryRequest::kProtect;
  return may_commute(c);
}

ChangeTargets::ChangeTargets(std::string_view change_set) {
  ChangeReader reader(change_set);
  for (Change change; any_order_ && reader.next(&change);) any_order_ = add(change);
  any_order_ = any_order_ && reader.status().ok();
}

bool ChangeTargets::overwrites(const ChangeTarget& target) const {
  const auto found = targets_.find({target.is_label, target.token});
  return found != targets_.end() && found->second.contains(target.entity);
}

bool ChangeTargets::depends_on_order(const Change& earlier) const {
  // Only its writer changes a system record, and this change set has none. The history is taken from the head.
  if (is_one_of<change::SystemRecord, change::Header, change::TrimHistory, HistoryHold>(earlier)) return false;
  if (!may_commute(earlier)) return true;
  // The changes in its parts are not visible here.
  if (is_one_of<change::ApplyStaged>(earlier)) return !targets_.empty() || adds_rules_;
  if (const auto* deletion = std::get_if<change::Delete>(&earlier)) return entities_.contains(deletion->entity);
  // In the log's order a new rule meets the data halfway through this change set. That can fail, even though the final
  // state obeys the rule.
  if (const auto target = target_of(earlier); adds_rules_ && target && entities_.contains(target->entity)) return true;
  return absl::c_any_of(unique_indexes_,
                        [&](const IndexDefinition& index) { return may_change_index(earlier, index); });
}

std::optional<std::string> ChangeTargets::without_overwritten(std::string_view earlier) const {
  if (!any_order_) return std::nullopt;
  std::string left(1, static_cast<char>(kChangeSetFormat));
  ChangeReader reader(earlier);
  for (Change change; reader.next(&change);) {
    if (is_one_of<change::CopyGraph>(change)) continue;  // it concerns another root, which is taken from the head
    // A slice is short but slow to apply. Without it, the fork keeps its earlier progress, and the slice is repeated.
    if (const auto* slice = std::get_if<change::RepackSlice>(&change); slice != nullptr && !ends_repack(*slice))
      continue;
    if (depends_on_order(change)) return std::nullopt;
    const std::optional<ChangeTarget> target = target_of(change);
    if (!target || !overwrites(*target)) left += reader.encoded();
  }
  if (!reader.status().ok()) return std::nullopt;
  return left;
}

}  // namespace graft::graph
