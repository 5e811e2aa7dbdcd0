#include "server/stored/trigger_parameters.h"

#include "graph/history/event_values.h"

namespace graft::server {
namespace {

constexpr uint64_t kUnchargedParameterBytes = 64 << 10;

// In the order of TriggerParameters::Name.
constexpr std::string_view kTriggerParameterNames[] = {
    "createdNodes",          "createdRelationships",          "deletedNodes",
    "deletedRelationships",  "assignedNodeProperties",        "assignedRelationshipProperties",
    "removedNodeProperties", "removedRelationshipProperties", "assignedLabels",
    "removedLabels",
};

}  // namespace

void TriggerParameters::build_for(const graph::StoredStatement& trigger) {
  static_assert(std::size(kTriggerParameterNames) == kCount);
  GRAFT_CHECK(bytes_ == 0);
  for (size_t name = 0; name < kCount; ++name) {
    if (trigger.text.find(kTriggerParameterNames[name]) != std::string::npos) wanted_.set(name);
  }
}

void TriggerParameters::append(size_t name, const std::string& key, const graph::Value& item) {
  if (!wanted_[name]) return;
  GRAFT_CHECK(finished_[name].is_null());
  bytes_ += 2 * sizeof(item) + item.heap_bytes();
  items_[name][key].push_back(item);
}

void TriggerParameters::add_deleted(graph::EntityRef entity, graph::DeletedEntity state) {
  bytes_ += 2 * sizeof(state);
  for (const auto& property : state.properties) bytes_ += sizeof(property) + property.second.heap_bytes();
  deleted_.by_id.emplace(entity, std::move(state));
}

void TriggerParameters::add_properties(const graph::Event& event, const graph::Value& entity) {
  const bool is_node = event.entity.is_node();
  const auto add_change = [&](Name of_nodes, graph::PropertyKeyId key, const graph::Value* now) {
    const size_t name = size_t{of_nodes} + (is_node ? 0 : 1);
    if (!wanted_[name]) return;
    const std::string& key_name = view_.catalog_data().property_key_name(key);
    const graph::Value* old = graph::find_property(event.before, key);
    graph::Map change{{"key", graph::Value::string(key_name)},
                      {is_node ? "node" : "relationship", entity},
                      {"old", old == nullptr ? graph::Value() : *old}};
    if (now != nullptr) change.emplace_back("new", *now);
    append(name, key_name, graph::Value::map(std::move(change)));
  };
  for (const auto& [key, value] : event.after) add_change(kAssignedProperties, key, &value);
  for (const auto& [key, value] : event.before) {
    if (graph::find_property(event.after, key) == nullptr) add_change(kRemovedProperties, key, nullptr);
  }
}

Status TriggerParameters::add(const graph::Event& event) {
  const bool is_node = event.entity.is_node(), created = event.operation == graph::Operation::kCreate;
  const graph::Value entity =
      is_node ? graph::Value::node(event.entity.id()) : graph::Value::relationship(event.entity.id());
  const uint64_t bytes_before = bytes_;
  if (event.operation != graph::Operation::kUpdate)
    append(size_t{created ? kCreated : kDeleted} + (is_node ? 0 : 1), "", entity);
  add_properties(event, entity);
  const graph::CatalogData& catalog = view_.catalog_data();
  for (const graph::LabelId label : created ? event.identity.labels : event.labels_added)
    append(kAssignedLabels, catalog.label_name(label), entity);
  for (const graph::LabelId label : event.labels_removed) append(kRemovedLabels, catalog.label_name(label), entity);
  // A deleted node that is in no parameter may still be the end of a deleted relationship, whose event comes earlier.
  if (event.operation == graph::Operation::kDelete && (bytes_ != bytes_before || deleted() != nullptr)) {
    deleted_.by_id.erase(event.entity);
    add_deleted(event.entity, {event.labels_removed, event.before, event.relationship});
  }
  if (bytes_ <= share_.bytes() + kUnchargedParameterBytes || share_.resize(bytes_)) return {};
  return share_.refusal("the parameters of a trigger");
}

Parameters TriggerParameters::finish(const graph::StoredStatement& trigger, const Commit& commit) {
  Parameters parameters = trigger.parameters;
  for (size_t name = 0; name < kCount; ++name) {
    if (!wanted_[name]) continue;
    if (finished_[name].is_null() && name < kAssignedProperties) {
      finished_[name] = graph::Value::list(std::move(items_[name][""]));
    } else if (finished_[name].is_null()) {
      graph::Map by_key;
      for (auto& [key, items] : items_[name]) by_key.emplace_back(key, graph::Value::list(std::move(items)));
      finished_[name] = graph::Value::map(std::move(by_key));
    }
    parameters.emplace_back(kTriggerParameterNames[name], finished_[name]);
  }
  parameters.emplace_back("trigger", graph::Value::string(trigger.name));
  parameters.emplace_back("transactionId", graph::Value::integer(commit.id));
  parameters.emplace_back("commitTime", graph::Value::integer(commit.time_ms));
  parameters.emplace_back("metaData",
                          commit.author == nullptr ? graph::Value::map({}) : graph::metadata_value(*commit.author));
  return parameters;
}

}  // namespace graft::server
