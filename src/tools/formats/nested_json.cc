#include "tools/formats/nested_json.h"

#include <algorithm>

namespace graft::tools {
namespace {

// Each member repeats the name of its object, so a long name would multiply the size of the input.
constexpr size_t kLongestFlattenedPrefix = 1024;

void append_flattened(const std::string& prefix, const graph::Map& members, const KeepsObject& keeps, graph::Map* out) {
  for (const auto& [key, value] : members) {
    const std::string name = prefix + key;
    if (value.type() != graph::ValueType::kMap || name.size() > kLongestFlattenedPrefix || keeps(name, value))
      out->emplace_back(name, value);
    else if (value.as_map().empty()) out->emplace_back(name, graph::Value());
    else append_flattened(name + '.', value.as_map(), keeps, out);
  }
}

}  // namespace

bool has_nested_object(const graph::Map& members) {
  return std::ranges::any_of(members,
                             [](const auto& member) { return member.second.type() == graph::ValueType::kMap; });
}

graph::Map flatten_objects(const graph::Map& members, const KeepsObject& keeps) {
  graph::Map flat;
  append_flattened("", members, keeps, &flat);
  return flat;
}

}  // namespace graft::tools
