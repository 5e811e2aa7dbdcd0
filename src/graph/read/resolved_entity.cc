#include "graph/read/resolved_entity.h"

#include <algorithm>

#include "graph/value/element_id.h"

namespace graft::graph {

ResolvedEntity::ResolvedEntity(const GraphView* own, const MadeEntities* made, EntityKind kind, uint64_t id,
                               const DeletedEntity* last_state)
    : kind_(kind),
      virtual_(made == nullptr ? nullptr : made->find(id)),
      foreign_(made == nullptr ? nullptr : made->graph_of(id)),
      id_(foreign_ != nullptr ? untagged(id) : id),
      last_state_(last_state),
      view_(foreign_ != nullptr ? foreign_->view.get() : own) {
  if (foreign_ != nullptr && view_->access() != nullptr)
    private_view_.emplace(view_->everything().restricted(view_->access()));
}

const GraphView& ResolvedEntity::view() const {
  GRAFT_CHECK(view_ != nullptr);
  return private_view_ ? *private_view_ : *view_;
}

Value ResolvedEntity::labels() const {
  if (is_virtual()) return virtual_->labels;
  List names;
  for (const LabelId label : last_state_ != nullptr ? last_state_->labels : view().labels(id_))
    names.push_back(Value::string(view().catalog().label_name(label)));
  return Value::list(std::move(names));
}

RelationshipRecord ResolvedEntity::record_in_view() const {
  return last_state_ != nullptr ? last_state_->relationship : view().relationship(id_);
}

Value ResolvedEntity::type() const {
  if (is_virtual()) return virtual_->type;
  const std::string& name = view().catalog().type_name(record_in_view().type);
  return name.empty() ? Value() : Value::string(name);
}

RelationshipRecord ResolvedEntity::record() const {
  if (is_virtual()) return {kNoToken, virtual_->start, virtual_->end};
  const RelationshipRecord record = record_in_view();
  if (foreign_ == nullptr) return record;
  return {kNoToken, record.start | foreign_->tag, record.end | foreign_->tag};
}

Map ResolvedEntity::properties() const {
  if (is_virtual()) return virtual_->properties.as_map();
  PropertyList stored;
  if (last_state_ != nullptr) stored = last_state_->properties;
  else stored = kind_ == EntityKind::kNode ? view().node_properties(id_) : view().relationship_properties(id_);
  Map map;
  map.reserve(stored.size());
  for (auto& [key, value] : stored) map.emplace_back(view().catalog().property_key_name(key), std::move(value));
  return map;
}

Value ResolvedEntity::property(std::string_view key) const {
  GRAFT_CHECK(!is_virtual());  // expressions see no properties there
  const std::optional<PropertyKeyId> token = view().catalog().property_key(key);
  if (!token) return {};
  if (last_state_ == nullptr)
    return kind_ == EntityKind::kNode ? view().node_property(id_, *token) : view().relationship_property(id_, *token);
  const auto found = std::ranges::find(last_state_->properties, *token, &PropertyList::value_type::first);
  return found == last_state_->properties.end() ? Value() : found->second;
}

std::string ResolvedEntity::element_id() const {
  if (is_virtual()) return std::to_string(static_cast<int64_t>(id_));
  const DatabaseNo database = view_ == nullptr ? 0 : view_->database();
  return kind_ == EntityKind::kNode ? node_element_id(database, id_) : relationship_element_id(database, id_);
}

}  // namespace graft::graph
