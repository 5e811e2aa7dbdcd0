#pragma once

#include <memory>
#include <optional>
#include <span>
#include <utility>

#include "graph/access/access_rights.h"
#include "graph/write/writer.h"

namespace graft::graph {

// Authorizes the changes that a statement requests. The replay of a change set is never checked.
class PrivilegeCheck {
 public:
  explicit PrivilegeCheck(const GraphWriter& writer) : writer_(writer) {}

  void act_for(std::shared_ptr<const AccessRights> rights) { rights_ = std::move(rights); }
  const std::shared_ptr<const AccessRights>& rights() const { return rights_; }
  bool applies() const { return rights_ != nullptr; }

  // Creating a name cannot return an error, so the refusal is kept until the next check reports it.
  void refuse_name(Error why) { refused_name_ = std::move(why); }
  void forget_refused_name() { refused_name_.reset(); }
  const std::optional<Error>& refused_name() const { return refused_name_; }
  Status check_names();

  // The following checks may be called only if applies().
  bool may_name(PrivilegeAction action);  // false: the next check fails
  Status may_create(EntityKind kind, std::span<const uint32_t> labels_or_type, const PropertyList& properties);
  Status may_delete(EntityKind kind, uint64_t id);
  Status may_set(EntityKind kind, uint64_t id, PropertyKeyId key);
  Status may_label(LabelId label, bool add);
  Status may_schema(PrivilegeAction action);
  Status may_delete_all(bool with_schema);
  Status may_expire(const IndexDefinition& index);

 private:
  std::vector<std::string_view> names_of(EntityKind kind, std::span<const uint32_t> labels_or_type) const;

  const GraphWriter& writer_;
  std::shared_ptr<const AccessRights> rights_;  // null: everything is allowed
  std::optional<Error> refused_name_;
};

}  // namespace graft::graph
