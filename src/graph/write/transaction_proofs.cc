// Replaces several constraints as a whole. On a large graph the new rules share one proof: they are enforced at once,
// beside the rules that they replace, and one later commit drops either the old rules or the new ones.

#include <algorithm>

#include <fmt/format.h>

#include "base/checksum.h"
#include "graph/catalog/shape_rules.h"
#include "graph/write/maintenance/expiry.h"
#include "graph/write/transaction_state.h"

namespace graft::graph {
namespace {

// Any node may be at the far end of a relationship, since its labels are open.
bool could_block(const ConstraintDefinition& rule, const IndexDefinition& index) {
  return is_minimum(rule) && expire_after_ms(index) &&
         (index.entity == EntityKind::kNode || std::ranges::contains(rule.shape.tokens, index.labels_or_types[0]));
}

// Equal ids mean equal rules, so a statement that waits for a verdict cannot take another's for its own.
std::string proof_id(const std::vector<std::string>& dropped, const std::vector<ConstraintDefinition>& added) {
  std::string bytes;
  ByteWriter out(&bytes);
  for (const std::string& name : dropped) out.bytes(name);
  for (const ConstraintDefinition& rule : added) encode_constraint(rule, &out);
  return fmt::format("graph_type_{:016x}", checksum64(bytes));
}

}  // namespace

Status GraphMutations::State::check_expiry_unblocked(const ConstraintDefinition& rule,
                                                     const IndexDefinition& index) const {
  if (!could_block(rule, index)) return {};
  return Error{ErrorCode::kInvalidArgument,
               fmt::format("The constraint `{}` requires a minimum of relationships, so it could keep the index `{}` "
                           "from deleting expired data. Use only one of the two: delete old data with a job, which can "
                           "delete the dependent nodes too.",
                           shown_name(rule), index.name)};
}

bool GraphMutations::State::has_large_scope(const ConstraintDefinition& rule) const {
  return index_builder.is_large(
      rule.entity, rule.kind == ConstraintKind::kAcyclic ? rule.shape.tokens : std::vector{rule.label_or_type});
}

Status GraphMutations::replace_constraints(const std::vector<std::string>& dropped,
                                           std::vector<ConstraintDefinition> added) {
  State& s = *state_;
  if (s.privileges.applies() && !added.empty()) GRAFT_TRY(s.privileges.may_schema(PrivilegeAction::kCreateConstraint));
  if (s.privileges.applies() && !dropped.empty()) GRAFT_TRY(s.privileges.may_schema(PrivilegeAction::kDropConstraint));
  if (s.reads() != nullptr) {
    s.reads()->read_indexes();
    s.reads()->read_rules();
  }
  GRAFT_CHECK(std::ranges::none_of(s.writer.catalog().constraints(), awaits_shared_proof));
  absl::flat_hash_set<std::string> names;
  for (const ConstraintDefinition& rule : added) names.insert(rule.name);
  const auto is_taken = [&](const std::string& name) {
    return s.writer.catalog().constraint(name) || s.writer.catalog().index(name) || !names.insert(name).second;
  };
  for (ConstraintDefinition& rule : added)
    if (rule.name.empty()) rule.name = generated_name(rule, is_taken);
  const auto replace = [&]() -> Status {
    if (std::ranges::any_of(added, [&](const auto& rule) { return s.has_large_scope(rule); }))
      return s.begin_shared_proof(dropped, std::move(added));
    for (const std::string& name : dropped) GRAFT_TRY(s.remove_constraint(name));
    for (ConstraintDefinition& rule : added) GRAFT_TRY(s.add_constraint(std::move(rule)));
    return {};
  };
  const State::Mark mark = s.here();
  Status status = replace();
  if (!status.ok()) s.back_to(mark);
  return status;
}

Status GraphMutations::State::begin_shared_proof(const std::vector<std::string>& dropped,
                                                 std::vector<ConstraintDefinition> added) {
  const std::string id = proof_id(dropped, added);
  added.front().proof.replaced = dropped;
  const absl::flat_hash_set<std::string_view> dropped_names(dropped.begin(), dropped.end());
  for (ConstraintDefinition& rule : added) {
    rule.validating = true;
    rule.proof.id = id;
    if (dropped_names.contains(rule.name)) rule.proof.final_name = std::exchange(rule.name, rule.name + "_of_" + id);
    GRAFT_TRY(add_constraint(std::move(rule)));
  }
  counters.constraints_removed += dropped.size();  // the client gets the counters only after a success
  counters.unfinished.push_back({SchemaTask::Kind::kCheckConstraint, kNoToken, id});
  return {};
}

Status GraphMutations::State::drop_replaced_rules(const std::string& proof) {
  std::vector<std::string> names;
  for (const ConstraintDefinition* rule : rules_of_proof(writer.catalog(), proof))
    names.insert(names.end(), rule->proof.replaced.begin(), rule->proof.replaced.end());
  for (const std::string& name : names) GRAFT_TRY(remove_constraint(name));
  return {};
}

// Part of the change kRuleChecked, so every member runs it.
Status GraphMutations::State::accept_shared_proof(const std::string& proof) {
  for (const ConstraintDefinition* rule : rules_of_proof(writer.catalog(), proof)) {
    ConstraintDefinition proven = *rule;
    proven.name = shown_name(*rule);
    proven.validating = false;
    proven.proof = {.id = proof};
    if (proven.name != rule->name && writer.catalog().constraint(proven.name) != nullptr)
      return Error{ErrorCode::kConstraintAlreadyExists,
                   "There already exists a constraint called `" + proven.name + "`"};
    if (const IndexDefinition* index = writer.catalog().index(rule->backing_index)) {
      IndexDefinition renamed = *index;
      renamed.name = proven.name;
      catalog_editor.replace(*index, std::move(renamed));
    }
    catalog_editor.replace(*rule, std::move(proven));
  }
  return {};
}

Status GraphMutations::State::reject_shared_proof(const std::string& proof) {
  std::vector<std::string> names;
  for (const ConstraintDefinition* rule : rules_of_proof(writer.catalog(), proof)) names.push_back(rule->name);
  for (const std::string& name : names) GRAFT_TRY(remove_constraint(name));
  return {};
}

Status GraphMutations::State::check_may_drop_alone(const ConstraintDefinition& rule) const {
  if (rule.dependent) {
    return Error{ErrorCode::kConstraintDropFailed,
                 fmt::format("The constraint `{}` belongs to an element type. Change that with ALTER CURRENT GRAPH "
                             "TYPE ALTER or DROP.",
                             rule.name),
                 ErrorDetail::kDependentConstraint};
  }
  const auto replaces = [&](const ConstraintDefinition& c) {
    return std::ranges::contains(c.proof.replaced, rule.name);
  };
  if (!awaits_shared_proof(rule) && std::ranges::none_of(writer.catalog().constraints(), replaces)) return {};
  return Error{ErrorCode::kConstraintDropFailed,
               fmt::format("The constraint `{}` is part of a change of the graph type that is still being checked. "
                           "Wait for that statement, or terminate it.",
                           rule.name)};
}

// A failed proof takes away only its own rules, so any other change of the transaction would stay.
Status GraphMutations::State::check_proof_stands_alone(const std::string& proof) const {
  WriteCounters others;
  others += counters;
  for (const ConstraintDefinition* rule : rules_of_proof(writer.catalog(), proof)) {
    --others.constraints_added;
    others.constraints_removed -= rule->proof.replaced.size();
  }
  if (!others.contains_updates()) return {};
  return Error{ErrorCode::kConstraintCreationFailed,
               "This graph type has to be checked against much existing data. Change it in a transaction of its own."};
}

}  // namespace graft::graph
