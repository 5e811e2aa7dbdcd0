#include "graph/history/event_values.h"

#include <algorithm>

#include "graph/catalog/catalog_data.h"
#include "graph/value/element_id.h"

namespace graft::graph {
namespace {

// {Label: [{key: value}, ...], ...}
Value node_keys_value(const Catalog& catalog, const std::vector<EntityKey>& keys) {
  Map by_label;
  for (const EntityKey& first : keys) {
    const std::string& name = catalog.label_name(first.label_or_type);
    if (std::ranges::find(by_label, name, &Map::value_type::first) != by_label.end()) continue;
    List of_label;
    for (const EntityKey& key : keys)
      if (key.label_or_type == first.label_or_type) of_label.push_back(properties_value(catalog, key.values));
    by_label.emplace_back(name, Value::list(std::move(of_label)));
  }
  return Value::map(std::move(by_label));
}

Value end_value(const GraphView& view, NodeId id, const EntityIdentity& identity) {
  return Value::map({{"elementId", Value::string(element_id_of(view, EntityRef::node(id)))},
                     {"labels", labels_value(view.catalog_data(), identity.labels)},
                     {"keys", node_keys_value(view.catalog_data(), identity.keys)}});
}

Value states_value(const Catalog& catalog, const Event& event, Enrichment mode) {
  const auto state = [&](PropertyList changed, const std::vector<LabelId>& labels) {
    changed.insert(changed.end(), event.unchanged.begin(), event.unchanged.end());
    Map entries{{"properties", properties_value(catalog, changed)}};
    if (event.entity.is_node()) entries.emplace_back("labels", labels_value(catalog, labels));
    return Value::map(std::move(entries));
  };
  const bool whole = event.operation != Operation::kUpdate || mode == Enrichment::kFull;
  const std::vector<LabelId>& labels = event.identity.labels;
  Value before, after;
  if (event.operation != Operation::kCreate) before = state(event.before, whole ? labels : event.labels_removed);
  if (event.operation != Operation::kDelete) {
    after = state(event.after,
                  whole ? changed_labels(labels, event.labels_removed, event.labels_added) : event.labels_added);
  }
  return Value::map({{"before", std::move(before)}, {"after", std::move(after)}});
}

}  // namespace

Value time_value(uint64_t time_us) {
  constexpr uint64_t kMillion = 1'000'000;
  return Value::date_time(
      {static_cast<int64_t>(time_us / kMillion), static_cast<int32_t>(time_us % kMillion * 1000), 0, {}});
}

Value metadata_value(const CommitAuthor& author) {
  std::string_view bytes = author.metadata;
  Value map;
  return decode_value(&bytes, &map) && map.type() == ValueType::kMap ? map : Value::map({});
}

Value labels_value(const Catalog& catalog, const std::vector<LabelId>& labels) {
  List names;
  for (const LabelId label : labels) names.push_back(Value::string(catalog.label_name(label)));
  return Value::list(std::move(names));
}

Value properties_value(const Catalog& catalog, const PropertyList& properties) {
  Map entries;
  for (const auto& [key, value] : properties)
    if (!value.is_null()) entries.emplace_back(catalog.property_key_name(key), value);
  return Value::map(std::move(entries));
}

std::string element_id_of(const GraphView& view, EntityRef entity) {
  return entity.is_node() ? node_element_id(view.database(), entity.id())
                          : relationship_element_id(view.database(), entity.id());
}

std::vector<LabelId> changed_labels(std::vector<LabelId> labels, const std::vector<LabelId>& removed,
                                    const std::vector<LabelId>& added) {
  std::erase_if(labels, [&](LabelId label) {
    return std::ranges::binary_search(removed, label) || std::ranges::binary_search(added, label);
  });
  labels.insert(labels.end(), added.begin(), added.end());
  std::ranges::sort(labels);
  return labels;
}

Value event_value(const GraphView& view, const Event& event, Enrichment mode) {
  static constexpr std::string_view kOperations[] = {"c", "u", "d"};
  const Catalog& catalog = view.catalog_data();
  Map entries{{"elementId", Value::string(element_id_of(view, event.entity))},
              {"eventType", Value::string(event.entity.is_node() ? "n" : "r")},
              {"operation", Value::string(kOperations[static_cast<size_t>(event.operation)])},
              {"state", states_value(catalog, event, mode)}};
  if (event.entity.is_node()) {
    entries.emplace_back("labels", labels_value(catalog, event.identity.labels));
    entries.emplace_back("keys", node_keys_value(catalog, event.identity.keys));
    return Value::map(std::move(entries));
  }
  List keys;
  for (const EntityKey& key : event.identity.keys) keys.push_back(properties_value(catalog, key.values));
  entries.emplace_back("type", Value::string(catalog.type_name(event.relationship.type)));
  entries.emplace_back("keys", Value::list(std::move(keys)));
  entries.emplace_back("start", end_value(view, event.relationship.start, event.start));
  entries.emplace_back("end", end_value(view, event.relationship.end, event.end));
  return Value::map(std::move(entries));
}

}  // namespace graft::graph
