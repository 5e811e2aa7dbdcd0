#include "graph/write/privileges/privilege_check.h"

namespace graft::graph {

// There is no name to return, so the refusal is reported by the operation that would have used it.
bool PrivilegeCheck::may_name(PrivilegeAction action) {
  Status allowed = rights_->check_new_name(action);
  if (allowed.ok()) return true;
  refused_name_ = allowed.error();
  return false;
}

Status PrivilegeCheck::check_names() {
  if (!refused_name_) return {};
  return *std::exchange(refused_name_, std::nullopt);
}

std::vector<std::string_view> PrivilegeCheck::names_of(EntityKind kind,
                                                       std::span<const uint32_t> labels_or_type) const {
  const CatalogData& catalog = writer_.catalog();
  const TokenTable& tokens = kind == EntityKind::kNode ? catalog.label_tokens() : catalog.type_tokens();
  std::vector<std::string_view> names;
  for (uint32_t token : labels_or_type) {
    if (tokens.has(token)) names.emplace_back(tokens.name(token));
  }
  return names;
}

Status PrivilegeCheck::may_create(EntityKind kind, std::span<const uint32_t> labels_or_type,
                                  const PropertyList& properties) {
  GRAFT_TRY(check_names());
  const std::vector<std::string_view> names = names_of(kind, labels_or_type);
  GRAFT_TRY(rights_->check_create(kind, names));
  for (const auto& [key, value] : properties) {
    if (!value.is_null() && writer_.catalog().key_tokens().has(key))
      GRAFT_TRY(rights_->check_set_property(kind, names, writer_.catalog().key_tokens().name(key)));
  }
  return {};
}

Status PrivilegeCheck::may_delete(EntityKind kind, uint64_t id) {
  GRAFT_TRY(check_names());
  const bool exists = kind == EntityKind::kNode ? writer_.node_exists(id) : writer_.relationship_exists(id);
  if (!exists) return {};  // the change itself reports the missing entity
  return rights_->check_delete(kind, names_of(kind, writer_.labels_or_type(kind, id)));
}

Status PrivilegeCheck::may_set(EntityKind kind, uint64_t id, PropertyKeyId key) {
  GRAFT_TRY(check_names());
  const bool exists = kind == EntityKind::kNode ? writer_.node_exists(id) : writer_.relationship_exists(id);
  if (!exists) return {};  // the change itself reports the missing entity
  if (!writer_.catalog().key_tokens().has(key)) return {};
  return rights_->check_set_property(kind, names_of(kind, writer_.labels_or_type(kind, id)),
                                     writer_.catalog().key_tokens().name(key));
}

Status PrivilegeCheck::may_label(LabelId label, bool add) {
  GRAFT_TRY(check_names());
  const TokenTable& labels = writer_.catalog().label_tokens();
  return labels.has(label) ? rights_->check_label(labels.name(label), add) : Status();
}

Status PrivilegeCheck::may_schema(PrivilegeAction action) {
  GRAFT_TRY(check_names());
  return rights_->check_schema(action);
}

Status PrivilegeCheck::may_delete_all(bool with_schema) {
  GRAFT_TRY(check_names());
  GRAFT_TRY(rights_->check_delete_all());
  if (!with_schema) return {};
  GRAFT_TRY(rights_->check_schema(PrivilegeAction::kDropIndex));
  return rights_->check_schema(PrivilegeAction::kDropConstraint);
}

// The cluster will delete for this user: whatever other labels a node has, with its relationships, hidden or not.
Status PrivilegeCheck::may_expire(const IndexDefinition& index) {
  const Status deletes = index.entity == EntityKind::kNode
                             ? rights_->check_delete_all()
                             : rights_->check_delete(index.entity, names_of(index.entity, index.labels_or_types));
  if (deletes.ok() && rights_->read_access() == nullptr) return {};
  return Error{ErrorCode::kForbidden,
               "An index with expireAfter deletes data, so " + rights_->description() +
                   " needs to read the whole graph, and to DELETE " +
                   (index.entity == EntityKind::kNode ? "any node and relationship." : "these relationships.")};
}

}  // namespace graft::graph
