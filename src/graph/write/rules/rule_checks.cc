// Checks one rule on one entity, and words the violations.

#include <algorithm>
#include <functional>

#include <absl/container/inlined_vector.h>
#include <fmt/format.h>

#include "base/utf8.h"
#include "graph/catalog/shape_rules.h"
#include "graph/read/restricted_reads.h"
#include "graph/write/rules/condition.h"
#include "graph/write/rules/entity_rules.h"
#include "graph/write/rules/rule_checker.h"
#include "graph/write/rules/rule_guard.h"

namespace graft::graph {
namespace {

constexpr size_t kMaxQuotedBytes = 200;

// Node(7) with label `Person`
std::string entity_with_token(const CatalogData& catalog, EntityKind kind, uint64_t id, uint32_t token) {
  if (kind == EntityKind::kNode) return fmt::format("Node({}) with label `{}`", id, catalog.label_name(token));
  return fmt::format("Relationship({}) with type `{}`", id, catalog.type_name(token));
}

}  // namespace

bool RuleChecker::may_quote(EntityKind kind, uint64_t id, PropertyKeyId key) const {
  return !restricted_ || restricted_->restriction()->sees_property(kind, id, key);
}

Status RuleChecker::check_value(EntityKind kind, uint64_t id, PropertyKeyId key, Value* value) {
  if (!catalog().lookup().checks_values(kind)) return {};
  const std::span<const uint32_t> tokens = read_tokens(kind, id);
  Status fits = check_property_rules(catalog(), kind, tokens, key, catalog().property_key_name(key), value);
  const auto is_typed = [&](uint32_t token) { return catalog().schema(kind, token) != nullptr; };
  if (fits.ok() || std::ranges::any_of(tokens, is_typed)) return fits;  // TuGraph's messages name no entity
  Error error = fits.error();
  error.message += fmt::format(", in {}({})", kind == EntityKind::kNode ? "Node" : "Relationship", id);
  return error;
}

Status RuleChecker::check_values_for_label(NodeId id, LabelId label) {
  for (const Rule* rule : catalog().lookup().constraints_on(EntityKind::kNode, label))
    if (rule->kind == ConstraintKind::kPropertyType && !check_stored_type(*rule, id).ok())
      return Error{ErrorCode::kConstraintViolation,
                   fmt::format("Node({}): a property is not {} as constraint `{}` asks. The property is `{}`.", id,
                               rule->property_type, shown_name(*rule), catalog().property_key_name(rule->keys[0])),
                   ErrorDetail::kPropertyType};
  const LabelSchema* schema = catalog().schema(EntityKind::kNode, label);
  if (schema == nullptr) return {};
  for (const SchemaField& field : schema->fields) {
    const std::optional<PropertyKeyId> key = catalog().property_key(field.name);
    if (!key) continue;
    if (reads_ != nullptr) reads_->read_property(id, false, *key);
    const Value stored = writer_.property(EntityKind::kNode, id, *key);
    Value value = stored;
    const Status fits = fit_field(field, &value);
    // A new label converts nothing. An integer may stay in a field for floats, as it compares like one.
    if (fits.ok() && (value.type() == stored.type() || value.type() == ValueType::kFloat)) continue;
    const std::string rule = "Field `" + field.name + "` is " + field.type;
    if (!may_quote(EntityKind::kNode, id, *key))
      return Error{ErrorCode::kConstraintViolation, rule + ", and the node has another value that you may not see",
                   ErrorDetail::kPropertyType};
    GRAFT_TRY(fits);
    return Error{ErrorCode::kConstraintViolation,
                 rule + ": set it to " + to_text(value) + " before the node gets the label",
                 ErrorDetail::kPropertyType};
  }
  return {};
}

Status RuleChecker::check_schema_ends(TypeId type, NodeId start, NodeId end) {
  const LabelSchema* schema = catalog().schema(EntityKind::kRelationship, type);
  if (schema == nullptr) return {};
  const auto has_named_label = [&](NodeId id, const std::string& name) {
    return has_label(id, catalog().label(name).value_or(kNoToken));
  };
  return check_end_labels(catalog(), *schema, std::bind_front(has_named_label, start),
                          std::bind_front(has_named_label, end));
}

Status RuleChecker::check_rule(const Rule& rule, uint64_t id) {
  switch (rule.kind) {
    case ConstraintKind::kKey:
    case ConstraintKind::kExists:
      for (const PropertyKeyId key : rule.keys) GRAFT_TRY(check_present(rule.entity, id, rule.label_or_type, key));
      return {};
    case ConstraintKind::kPropertyType: return check_stored_type(rule, id);
    case ConstraintKind::kImpliedLabel: return check_implied_label(rule, id);
    case ConstraintKind::kSourceLabel:
    case ConstraintKind::kTargetLabel: return check_end_label(rule, id);
    case ConstraintKind::kClosed: return check_closed(rule, id);
    case ConstraintKind::kCondition: return check_condition(rule, id);
    case ConstraintKind::kDegree: return check_degree(rule, id);
    case ConstraintKind::kUniquePair: return check_pair(rule, id);
    case ConstraintKind::kUnique:              // its index checks it
    case ConstraintKind::kAcyclic: return {};  // one search serves all relationships
  }
  return {};
}

Status RuleChecker::check_present(EntityKind kind, uint64_t id, uint32_t token, PropertyKeyId key) {
  if (reads_ != nullptr) reads_->read_property(id, kind == EntityKind::kRelationship, key);
  if (writer_.has_property(kind, id, key)) return {};
  return Error{ErrorCode::kConstraintViolation,
               fmt::format("{} must have the property `{}`", entity_with_token(catalog(), kind, id, token),
                           catalog().property_key_name(key)),
               ErrorDetail::kMissingProperty};
}

Status RuleChecker::check_stored_type(const Rule& rule, uint64_t id) {
  const PropertyKeyId key = rule.keys[0];
  if (reads_ != nullptr) reads_->read_property(id, rule.entity == EntityKind::kRelationship, key);
  const Value value = writer_.property(rule.entity, id, key);
  if (conforms(rule.property_type, value)) return {};
  return Error{ErrorCode::kConstraintViolation,
               fmt::format("{} required to have property `{}` of type `{}`, but it is {}",
                           entity_with_token(catalog(), rule.entity, id, rule.label_or_type),
                           catalog().property_key_name(key), rule.property_type,
                           may_quote(rule.entity, id, key) ? to_text(value) : "a value that you may not see"),
               ErrorDetail::kPropertyType};
}

Status RuleChecker::check_implied_label(const Rule& rule, NodeId id) {
  if (has_label(id, rule.shape.tokens[0])) return {};
  return violation(rule, id,
                   fmt::format("it must also have the label `{}`", catalog().label_name(rule.shape.tokens[0])));
}

// A relationship whose node is deleted fails the commit for that reason.
Status RuleChecker::check_end_label(const Rule& rule, RelationshipId id) {
  const RelationshipRecord record = writer_.relationship(id);
  const bool is_start = rule.kind == ConstraintKind::kSourceLabel;
  const NodeId node = is_start ? record.start : record.end;
  if (!writer_.node_exists(node) || has_label(node, rule.shape.tokens[0])) return {};
  return violation(rule, id,
                   fmt::format("its {} node, Node({}), must have the label `{}`", is_start ? "start" : "end", node,
                               catalog().label_name(rule.shape.tokens[0])));
}

Status RuleChecker::check_closed(const Rule& rule, uint64_t id) {
  if (reads_ != nullptr) reads_->read_property(id, rule.entity == EntityKind::kRelationship, kNoToken);
  for (const PropertyKeyId key : writer_.property_keys(rule.entity, id)) GRAFT_TRY(check_declared(rule, id, key));
  return {};
}

Status RuleChecker::check_declared(const Rule& rule, uint64_t id, PropertyKeyId key) {
  if (is_declared(catalog(), rule, writer_.labels_or_type(rule.entity, id), key)) return {};
  const std::string property =
      may_quote(rule.entity, id, key) ? "the property `" + catalog().property_key_name(key) + "`" : "a property";
  return violation(rule, id,
                   fmt::format("it has {}, which its CLOSED element type does not declare. Remove the property, or "
                               "declare it with ALTER CURRENT GRAPH TYPE ALTER",
                               property));
}

// A counter does not count as read, so that increments do not wait for each other. A commit that does not hold its
// counters is replayed on the lane, which checks the true sum.
Status RuleChecker::check_condition(const Rule& rule, uint64_t id) {
  constexpr ReplayCost kCostOfEvaluation = kCostOfChange / 4, kCostOfStep{100};
  absl::InlinedVector<Value, 4> values;
  for (const PropertyKeyId key : rule.keys) {
    if (reads_ != nullptr && !reads_->increments_key(key))
      reads_->read_property(id, rule.entity == EntityKind::kRelationship, key);
    values.push_back(writer_.property(rule.entity, id, key));
  }
  const ConditionOutcome outcome = test_condition(rule.shape, values);
  writer_.add_cost(kCostOfEvaluation + outcome.steps * kCostOfStep);
  if (writer_.cost() > max_cost_) return Error{ErrorCode::kTimeout, "too much to check while others wait"};
  if (outcome.holds) return {};
  std::string finding = fmt::format("{} is required", rule.shape.condition);
  if (!std::ranges::all_of(rule.keys, std::bind_front(&RuleChecker::may_quote, this, rule.entity, id)))
    return violation(rule, id, finding);
  for (size_t i = 0; i < values.size(); ++i) {
    finding += fmt::format("{} `{}` is {}", i == 0 ? ", but" : " and", catalog().property_key_name(rule.keys[i]),
                           abbreviated(to_text(values[i]), kMaxQuotedBytes));
  }
  if (!outcome.error.empty()) finding += " (" + abbreviated(outcome.error, kMaxQuotedBytes) + ")";
  return violation(rule, id, finding);
}

Status RuleChecker::check_degree(const Rule& rule, NodeId id) {
  const RuleShape& shape = rule.shape;
  uint64_t count = read_degree(id, shape.direction, shape.tokens);
  if (shape.direction == Direction::kBoth) {  // a pattern without a direction finds a loop once
    std::vector<RelationshipId> loops;
    graph().relationships_between(id, id, Direction::kOutgoing, shape.tokens, &loops);
    count -= loops.size();
  }
  if (count >= shape.min && count <= shape.max) return {};
  if (restricted_ && !sees_all_relationships(*restricted_->restriction(), shape.tokens))
    return violation(rule, id, requirement_text(catalog(), rule));
  const char* const remedy = count < shape.min ? "Create the missing relationship in the same transaction"
                                               : "Delete a relationship in the same transaction";
  return violation(rule, id,
                   fmt::format("{}, but the count is {}. {}", requirement_text(catalog(), rule), count, remedy));
}

Status RuleChecker::check_pair(const Rule& rule, RelationshipId id) {
  const RelationshipRecord record = writer_.relationship(id);
  if (reads_ != nullptr) {
    reads_->read_between(record.start, record.end, record.type);
    if (rule.shape.direction == Direction::kBoth) reads_->read_between(record.end, record.start, record.type);
  }
  std::vector<RelationshipId> parallel;
  graph().relationships_between(record.start, record.end, rule.shape.direction, {&record.type, 1}, &parallel);
  std::erase(parallel, id);
  if (parallel.empty()) return {};
  return violation(rule, id,
                   fmt::format("Relationship({}) joins Node({}) and Node({}) too. Use MERGE to create only the first",
                               parallel.front(), record.start, record.end));
}

Error RuleChecker::violation(const Rule& rule, uint64_t id, std::string_view finding) const {
  const ErrorDetail detail = rule.kind == ConstraintKind::kImpliedLabel ? ErrorDetail::kMissingLabel
                             : requires_label(rule.kind)                ? ErrorDetail::kMissingEndLabel
                                                                        : ErrorDetail::kGraphShape;
  // A trigger may change an entity that the transaction's user cannot see.
  const RestrictedReads* const user = restricted_ ? restricted_->restriction() : nullptr;
  if (user != nullptr && !(rule.entity == EntityKind::kNode ? user->sees_node(id) : user->sees_relationship(id)))
    return {ErrorCode::kConstraintViolation,
            fmt::format("An entity that you may not see violates the constraint `{}`.", shown_name(rule)), detail};
  return {ErrorCode::kConstraintViolation,
          fmt::format("{} violates the constraint `{}`: {}.",
                      entity_with_token(catalog(), rule.entity, id, rule.label_or_type), shown_name(rule), finding),
          detail};
}

Error RuleChecker::cycle_error(const Rule& rule, const std::vector<NodeId>& cycle) const {
  constexpr size_t kShownAtEachEnd = 10;
  std::string path;
  for (size_t i = 0; i < cycle.size(); ++i) {
    if (i < kShownAtEachEnd || i + kShownAtEachEnd >= cycle.size())
      path += fmt::format("{}Node({})", i == 0 ? "" : " -> ", cycle[i]);
    else if (i == kShownAtEachEnd) path += fmt::format(" -> ({} more)", cycle.size() - 2 * kShownAtEachEnd);
  }
  // A trigger may close a cycle through nodes that the transaction's user cannot see.
  if (restricted_ && !sees_all_relationships(*restricted_->restriction(), rule.shape.tokens))
    path = "that you may not see";
  return {ErrorCode::kConstraintViolation,
          fmt::format("The cycle {} violates the constraint `{}`: {}. Leave out one of its relationships.", path,
                      shown_name(rule), requirement_text(catalog(), rule)),
          ErrorDetail::kGraphShape};
}

}  // namespace graft::graph
