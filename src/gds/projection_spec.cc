// Reads and describes the short and long forms of node and relationship projections.

#include <fmt/format.h>

#include "gds/native_projection.h"

namespace graft::cypher::gds {
namespace {

// 'A', ['A', {B: ...}] or {A: 'a', B: {...}}: the names, each with its source or its map.
graph::Map spec_entries(const Value& value, std::string_view what, bool star_is_all) {
  graph::Map entries;
  if (value.is_null()) return entries;
  for (const Value& item : value.type() == ValueType::kList ? value.items() : std::span(&value, 1)) {
    if (item.type() == ValueType::kMap) {
      entries.insert(entries.end(), item.as_map().begin(), item.as_map().end());
    } else if (item.type() == ValueType::kString) {
      entries.emplace_back(star_is_all && item.as_string() == kEverything ? kUnnamed : item.as_string(), item);
    } else {
      refuse(fmt::format("Cannot construct a {} out of a {}: give a string, a list or a map.", what,
                         graph::type_name(item.type())));
    }
  }
  for (auto entry = entries.begin(); entry != entries.end(); ++entry) {
    WorkMeter::steps(entries.size());
    if (std::any_of(entries.begin(), entry, [&](const auto& earlier) { return earlier.first == entry->first; }))
      refuse(fmt::format("The {} has `{}` twice.", what, entry->first));
  }
  return entries;
}

Config long_form(const Value& value, const std::string& source_key) {
  return Config(value.type() == ValueType::kString ? Value::map({{source_key, value}}) : value);
}

std::string source_name(Config* config, std::string_view key, const std::string& otherwise) {
  const std::string given = config->text(key);
  return given.empty() ? otherwise : given;
}

// The properties of one label or type, and then the common ones that it does not name itself.
std::vector<PropertySpec> property_specs(const Value& own, const Value& common, bool of_relationships) {
  std::vector<PropertySpec> specs;
  for (const Value* source : {&own, &common}) {
    for (const auto& [name, value] : spec_entries(*source, "property mapping", false)) {
      if (std::ranges::find(specs, name, &PropertySpec::name) != specs.end()) continue;
      Config config = long_form(value, "property");
      PropertySpec spec{name, source_name(&config, "property", name), config.any("defaultValue")};
      if (of_relationships) {
        spec.merging = static_cast<Merging>(config.choice("aggregation", merging_names()));
        if (!spec.otherwise.is_null() && !spec.otherwise.is_number())
          refuse(fmt::format("The `defaultValue` of the relationship property `{}` must be a number.", name));
      }
      config.finish();
      specs.push_back(std::move(spec));
    }
  }
  return specs;
}

Value described_properties(const std::vector<PropertySpec>& specs, bool of_relationships) {
  graph::Map all;
  for (const PropertySpec& spec : specs) {
    graph::Map one{{"property", Value::string(spec.key)}, {"defaultValue", spec.otherwise}};
    if (of_relationships)
      one.emplace_back("aggregation", Value::string(merging_names()[static_cast<size_t>(spec.merging)]));
    all.emplace_back(spec.name, Value::map(std::move(one)));
  }
  return Value::map(std::move(all));
}

}  // namespace

ProjectionSpec ProjectionSpec::parse(const Value& nodes, const Value& relationships, Config* config) {
  const Value node_properties = config->any("nodeProperties", Value::map({}));
  const Value relationship_properties = config->any("relationshipProperties", Value::map({}));
  ProjectionSpec spec;
  for (const auto& [name, value] : spec_entries(nodes, "node projection", true)) {
    Config own = long_form(value, "label");
    spec.labels.push_back(
        {name, source_name(&own, "label", name), property_specs(own.any("properties"), node_properties, false)});
    own.finish();
  }
  if (spec.labels.empty()) refuse("The node projection is empty: name at least one label, or '*'.");
  for (const auto& [name, value] : spec_entries(relationships, "relationship projection", true)) {
    Config own = long_form(value, "type");
    spec.types.push_back({name, source_name(&own, "type", name),
                          static_cast<Orientation>(own.choice("orientation", orientation_names())),
                          static_cast<Merging>(own.choice("aggregation", merging_names())), own.flag("indexInverse"),
                          property_specs(own.any("properties"), relationship_properties, true)});
    own.finish();
  }
  return spec;
}

Value ProjectionSpec::described_nodes() const {
  graph::Map all;
  for (const LabelSpec& spec : labels) {
    all.emplace_back(spec.name, Value::map({{"label", Value::string(spec.label)},
                                            {"properties", described_properties(spec.properties, false)}}));
  }
  return Value::map(std::move(all));
}

Value ProjectionSpec::described_relationships() const {
  graph::Map all;
  for (const TypeSpec& spec : types) {
    all.emplace_back(
        spec.name,
        Value::map({{"type", Value::string(spec.type)},
                    {"orientation", Value::string(orientation_names()[static_cast<size_t>(spec.orientation)])},
                    {"aggregation", Value::string(merging_names()[static_cast<size_t>(spec.merging)])},
                    {"indexInverse", Value::boolean(spec.index_inverse)},
                    {"properties", described_properties(spec.properties, true)}}));
  }
  return Value::map(std::move(all));
}

}  // namespace graft::cypher::gds
