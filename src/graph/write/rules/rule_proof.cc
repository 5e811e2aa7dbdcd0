// Proves new rules over existing data, a slice at a time.

#include <algorithm>

#include "graph/catalog/shape_rules.h"
#include "graph/read/block_sequence.h"
#include "graph/write/indexing/constraint_text.h"
#include "graph/write/rules/entity_rules.h"
#include "graph/write/rules/rule_checker.h"

namespace graft::graph {
namespace {

Error no_constraint_called(const std::string& name) {
  return {ErrorCode::kConstraintNotFound, "No constraint called `" + name + "`"};
}

bool is_refusal(const Status& status) { return !status.ok() && status.error().code == ErrorCode::kConstraintViolation; }

}  // namespace

Result<uint64_t> RuleChecker::prove(const SchemaTask& task, uint64_t from, uint64_t max_entities) {
  if (task.kind == SchemaTask::Kind::kCheckSchema) {
    const LabelSchema* schema = catalog().schema(task.entity, task.label_or_type);
    if (schema == nullptr) return Error{ErrorCode::kLabelNotFound, "the label or type has no schema"};
    const Status status = walk_entities(graph(), task.entity, task.label_or_type, max_entities, &from,
                                        [&](uint64_t id) { return check_schema_on(*schema, id); });
    if (is_refusal(status)) return Error{ErrorCode::kConstraintCreationFailed, status.error().message};
    GRAFT_TRY(status);
    return from;
  }
  if (from == 0) GRAFT_TRY(begin_proof(task.constraint));
  for (uint64_t budget = max_entities; !proof_.scans.empty();) {
    if (budget == 0) return from + 1;
    const auto [name, token] = proof_.scans.back();
    const Rule* rule = catalog().constraint(name);
    if (rule == nullptr) return no_constraint_called(name);
    const Status status = continue_scan(*rule, token, &budget);
    if (is_refusal(status)) return creation_failed(catalog(), *rule, status.error().message);
    GRAFT_TRY(status);
    if (max_entities == kNoId) budget = kNoId;
  }
  return kNoId;
}

Status RuleChecker::begin_proof(const std::string& name) {
  proof_ = {};
  std::vector<const Rule*> rules = rules_of_proof(catalog(), name);
  if (rules.empty()) rules = {catalog().constraint(name)};
  if (rules[0] == nullptr) return no_constraint_called(name);
  for (const Rule* rule : rules) {
    if (rule->kind == ConstraintKind::kAcyclic) {
      for (const TypeId type : rule->shape.tokens) proof_.scans.emplace_back(rule->name, type);
    } else if (rule->kind != ConstraintKind::kUnique) {
      proof_.scans.emplace_back(rule->name, rule->label_or_type);
    }
  }
  return {};
}

// Each relationship's start node starts a search for cycles, which may take many calls to finish.
Status RuleChecker::continue_scan(const Rule& rule, uint32_t token, uint64_t* budget) {
  uint64_t max_entities = (*budget)--;
  if (rule.kind == ConstraintKind::kAcyclic && proof_.search == nullptr)
    proof_.search = std::make_unique<CycleSearch>(graph(), nullptr, rule.shape.tokens, Direction::kOutgoing);
  CycleSearch* const search = proof_.search.get();
  // A condition may take milliseconds for one entity, and other background work waits for the slice.
  constexpr uint64_t kMostConditionsInSlice = 256;
  if (rule.kind == ConstraintKind::kCondition) max_entities = std::min(max_entities, kMostConditionsInSlice);
  if (search == nullptr || search->is_over()) {
    GRAFT_TRY(walk_entities(graph(), rule.entity, token, max_entities, &proof_.next, [&](uint64_t id) -> Status {
      const bool is_dear = rule.kind == ConstraintKind::kCondition || search != nullptr;
      *budget -= is_dear ? *budget : std::min<uint64_t>(*budget, 1);
      if (!std::ranges::contains(writer_.labels_or_type(rule.entity, id), token)) return {};
      if (search == nullptr) return check_rule(rule, id);
      search->add_start(writer_.relationship(id).start);
      return {};
    }));
  }
  if (search != nullptr) {
    for (uint64_t steps = 0; steps < max_entities && !search->is_over(); ++steps) search->step();
    if (!search->cycle().empty()) return cycle_error(rule, search->cycle());
    *budget = 0;
    if (!search->is_over()) return {};
  }
  if (proof_.next != kNoId) return {};
  proof_.scans.pop_back();
  proof_.next = 0;
  proof_.search = nullptr;
  return {};
}

Status RuleChecker::check_schema_on(const LabelSchema& schema, uint64_t id) {
  const EntityKind kind = schema.entity;
  if (!std::ranges::contains(writer_.labels_or_type(kind, id), schema.label_or_type)) return {};
  for (const uint32_t token : writer_.labels_or_type(kind, id)) {
    GRAFT_TRY(check_required_keys(catalog(), kind, token,
                                  [&](PropertyKeyId key) { return check_present(kind, id, token, key); }));
  }
  for (const PropertyKeyId key : writer_.property_keys(kind, id)) {
    const Value value = writer_.property(kind, id, key);
    Value fitted = value;
    GRAFT_TRY(check_value(kind, id, key, &fitted));
    if (!identical(value, fitted))
      return Error{ErrorCode::kConstraintViolation,
                   "existing value " + to_text(value) + " of `" + catalog().property_key_name(key) + "` does not fit"};
  }
  if (kind == EntityKind::kNode) return {};
  const RelationshipRecord record = writer_.relationship(id);
  if (!writer_.node_exists(record.start) || !writer_.node_exists(record.end)) return {};
  return check_schema_ends(record.type, record.start, record.end);
}

}  // namespace graft::graph
