// Authorizes changes. Applies only to changes requested by a statement, never to the replay of a change set.

#include "graph/write/transaction_state.h"

namespace graft::graph {

void GraphTransaction::act_for(std::shared_ptr<const AccessRights> rights) {
  restrict(rights == nullptr ? nullptr : rights->read_access());
  state_->rights = std::move(rights);
}

// There is no name to return, so the refusal is reported by the operation that would have used it.
bool GraphMutations::State::may_name(PrivilegeAction action) {
  Status allowed = rights->check_new_name(action);
  if (allowed.ok()) return true;
  refused_name = allowed.error();
  return false;
}

Error GraphMutations::name_error() const {
  if (state_->refused_name) return *state_->refused_name;
  return {ErrorCode::kInvalidArgument, "The graph has as many labels, relationship types or property keys as it can."};
}

Status GraphMutations::State::check_names() {
  if (!refused_name) return {};
  return *std::exchange(refused_name, std::nullopt);
}

std::vector<std::string_view> GraphMutations::State::names_of(EntityKind kind,
                                                              std::span<const uint32_t> labels_or_type) const {
  const CatalogData& catalog = writer.catalog();
  const TokenTable& tokens = kind == EntityKind::kNode ? catalog.label_tokens() : catalog.type_tokens();
  std::vector<std::string_view> names;
  for (uint32_t token : labels_or_type) {
    if (tokens.has(token)) names.emplace_back(tokens.name(token));
  }
  return names;
}

Status GraphMutations::State::may_create(EntityKind kind, std::span<const uint32_t> labels_or_type,
                                         const PropertyList& properties) {
  GRAFT_TRY(check_names());
  const std::vector<std::string_view> names = names_of(kind, labels_or_type);
  GRAFT_TRY(rights->check_create(kind, names));
  for (const auto& [key, value] : properties) {
    if (!value.is_null() && writer.catalog().key_tokens().has(key))
      GRAFT_TRY(rights->check_set_property(kind, names, writer.catalog().key_tokens().name(key)));
  }
  return {};
}

Status GraphMutations::State::may_delete(EntityKind kind, uint64_t id) {
  GRAFT_TRY(check_names());
  const bool exists = kind == EntityKind::kNode ? writer.node_exists(id) : writer.relationship_exists(id);
  if (!exists) return missing(kind, id);
  return rights->check_delete(kind, names_of(kind, writer.labels_or_type(kind, id)));
}

Status GraphMutations::State::may_set(EntityKind kind, uint64_t id, PropertyKeyId key) {
  GRAFT_TRY(check_names());
  const bool exists = kind == EntityKind::kNode ? writer.node_exists(id) : writer.relationship_exists(id);
  if (!exists) return missing(kind, id);
  if (!writer.catalog().key_tokens().has(key)) return {};
  return rights->check_set_property(kind, names_of(kind, writer.labels_or_type(kind, id)),
                                    writer.catalog().key_tokens().name(key));
}

Status GraphMutations::State::may_label(LabelId label, bool add) {
  GRAFT_TRY(check_names());
  const TokenTable& labels = writer.catalog().label_tokens();
  return labels.has(label) ? rights->check_label(labels.name(label), add) : Status();
}

Status GraphMutations::State::may_schema(PrivilegeAction action) {
  GRAFT_TRY(check_names());
  return rights->check_schema(action);
}

Status GraphMutations::State::may_delete_all(bool with_schema) {
  GRAFT_TRY(check_names());
  GRAFT_TRY(rights->check_delete_all());
  if (!with_schema) return {};
  GRAFT_TRY(rights->check_schema(PrivilegeAction::kDropIndex));
  return rights->check_schema(PrivilegeAction::kDropConstraint);
}

// The cluster will delete for this user: whatever other labels a node has, with its relationships, hidden or not.
Status GraphMutations::State::may_expire(const IndexDefinition& index) {
  const Status deletes = index.entity == EntityKind::kNode
                             ? rights->check_delete_all()
                             : rights->check_delete(index.entity, names_of(index.entity, index.labels_or_types));
  if (deletes.ok() && rights->read_access() == nullptr) return {};
  return Error{ErrorCode::kForbidden,
               "An index with expireAfter deletes data, so " + rights->description() +
                   " needs to read the whole graph, and to DELETE " +
                   (index.entity == EntityKind::kNode ? "any node and relationship." : "these relationships.")};
}

}  // namespace graft::graph
