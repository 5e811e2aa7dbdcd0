#include "graph/write/rules/rule_guard.h"

#include <algorithm>

#include <fmt/format.h>

#include "graph/catalog/shape_rules.h"
#include "graph/write/rules/entity_rules.h"

namespace graft::graph {
namespace {

// The rule itself may be hidden, so the message does not name it.
Error check_needs_hidden(std::string_view data) {
  return {ErrorCode::kForbidden,
          fmt::format("This write is not allowed, because a constraint would check it against {} that you may not be "
                      "able to see. Ask an administrator for the right to read them.",
                      data)};
}

}  // namespace

bool sees_all_relationships(const RestrictedReads& user, std::span<const TypeId> types) {
  const AccessFilter& filter = user.filter();
  return filter.traverse(EntityKind::kNode).covers_all() && std::ranges::all_of(types, [&](TypeId type) {
           return filter.traverse(EntityKind::kRelationship).covers(type);
         });
}

void RuleGuard::forget_created() {
  for (IdSet& ids : created_)
    if (!ids.empty()) ids = {};
}

// False for a missing entity too, whose write fails by itself.
bool RuleGuard::may_hide_data(EntityKind kind, uint64_t id) const {
  if (id > kMaxEntityId || created_[static_cast<size_t>(kind)].contains(id)) return false;
  return kind == EntityKind::kNode ? writer_.node_exists(id) : writer_.relationship_exists(id);
}

bool RuleGuard::sees_inputs(const Rule& rule, uint64_t id) const {
  const auto sees_key = [&](PropertyKeyId key) { return user().sees_property(rule.entity, id, key); };
  if (rule.kind != ConstraintKind::kClosed) return std::ranges::all_of(rule.keys, sees_key);
  // kNoToken stands for the keys that do not exist yet.
  return sees_key(kNoToken) && std::ranges::all_of(writer_.catalog().key_tokens().by_name(), [&](const auto& key) {
           return std::ranges::contains(rule.keys, key.second) || sees_key(key.second);
         });
}

// A condition with one property reads only the value that the user brings.
Status RuleGuard::may_set(EntityKind kind, uint64_t id, PropertyKeyId key) const {
  if (!lookup().is_constrained(kind, key) || !may_hide_data(kind, id)) return {};
  for (const uint32_t token : writer_.labels_or_type(kind, id)) {
    for (const Rule* rule : lookup().constraints_on(kind, token)) {
      if (rule->kind != ConstraintKind::kCondition || !std::ranges::contains(rule->keys, key)) continue;
      if (rule->keys.size() > 1 && !sees_inputs(*rule, id)) return check_needs_hidden("properties");
    }
  }
  return {};
}

// Existence and type constraints outside element types have always answered with a violation, and keep doing so.
Status RuleGuard::may_add_label(NodeId id, LabelId label) const {
  if (!may_hide_data(EntityKind::kNode, id)) return {};
  if (std::ranges::contains(writer_.labels_or_type(EntityKind::kNode, id), label)) return {};
  for (const Rule* rule : lookup().constraints_on(EntityKind::kNode, label)) {
    if (rule->kind == ConstraintKind::kDegree && !sees_all_relationships(user(), rule->shape.tokens))
      return check_needs_hidden("relationships");
    if ((rule->dependent || is_shape_rule(rule->kind)) && !sees_inputs(*rule, id))
      return check_needs_hidden("properties");
  }
  return {};
}

Status RuleGuard::may_remove_label(NodeId id, LabelId label) const {
  if (!may_hide_data(EntityKind::kNode, id)) return {};
  const std::span<const LabelId> labels = writer_.labels_or_type(EntityKind::kNode, id);
  if (!std::ranges::contains(labels, label)) return {};
  for (const LabelId own : labels)
    for (const Rule* rule : lookup().constraints_on(EntityKind::kNode, own))
      if (shares_keys(writer_.catalog(), *rule, label) && !sees_inputs(*rule, id))
        return check_needs_hidden("properties");
  for (const ConstraintKind kind : {ConstraintKind::kSourceLabel, ConstraintKind::kTargetLabel})
    for (const Rule* rule : lookup().constraints_of_kind(kind))
      if (rule->shape.tokens[0] == label && !sees_all_relationships(user(), {&rule->label_or_type, 1}))
        return check_needs_hidden("relationships");
  return {};
}

Status RuleGuard::may_change_degree(const Rule& rule, const RelationshipRecord& record) const {
  if (sees_all_relationships(user(), rule.shape.tokens)) return {};
  const auto is_counted_at = [&](NodeId id, Direction other_direction) {
    return rule.shape.direction != other_direction && may_hide_data(EntityKind::kNode, id) &&
           std::ranges::contains(writer_.labels_or_type(EntityKind::kNode, id), rule.label_or_type);
  };
  if (is_counted_at(record.start, Direction::kIncoming) || is_counted_at(record.end, Direction::kOutgoing))
    return check_needs_hidden("relationships");
  return {};
}

// Whether the transaction has created the node, and no path leads on from it.
bool RuleGuard::is_own_dead_end(const Rule& rule, NodeId id, Direction direction) const {
  return !may_hide_data(EntityKind::kNode, id) && user().everything().degree(id, direction, rule.shape.tokens) == 0;
}

Status RuleGuard::may_create(const RelationshipRecord& record) const {
  for (const Rule* rule : lookup().constraints_on(EntityKind::kRelationship, record.type)) {
    if (rule->kind == ConstraintKind::kUniquePair && may_hide_data(EntityKind::kNode, record.start) &&
        may_hide_data(EntityKind::kNode, record.end) && !user().sees(record))
      return check_needs_hidden("relationships");
  }
  for (const Rule* rule : lookup().constraints_over(record.type)) {
    if (rule->kind == ConstraintKind::kDegree) {
      if (rule->shape.max != UINT64_MAX) GRAFT_TRY(may_change_degree(*rule, record));
    } else if (!sees_all_relationships(user(), rule->shape.tokens) &&
               !is_own_dead_end(*rule, record.end, Direction::kOutgoing) &&
               !is_own_dead_end(*rule, record.start, Direction::kIncoming)) {
      return check_needs_hidden("relationships");
    }
  }
  return {};
}

Status RuleGuard::may_delete(RelationshipId id) const {
  if (!lookup().has_minimums() || id > kMaxEntityId || !writer_.relationship_exists(id)) return {};
  const RelationshipRecord record = writer_.relationship(id);
  for (const Rule* rule : lookup().constraints_over(record.type))
    if (is_minimum(*rule)) GRAFT_TRY(may_change_degree(*rule, record));
  return {};
}

// Any node may have a hidden relationship that its neighbour needs.
Status RuleGuard::may_detach(NodeId id) const {
  if (!may_hide_data(EntityKind::kNode, id)) return {};
  for (const Rule* rule : lookup().constraints_of_kind(ConstraintKind::kDegree))
    if (is_minimum(*rule) && !sees_all_relationships(user(), rule->shape.tokens))
      return check_needs_hidden("relationships");
  return {};
}

}  // namespace graft::graph
