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

graph::Value inner_member(const graph::Value& value, std::string_view path) {
  const size_t dot = path.find('.');
  const graph::Value* member = value.type() == graph::ValueType::kMap ? value.find(path.substr(0, dot)) : nullptr;
  if (member == nullptr) return {};
  return dot == std::string_view::npos ? *member : inner_member(*member, path.substr(dot + 1));
}

graph::Value with_plain_object_ids(const graph::Value& value) {
  if (const graph::Value id = inner_member(value, "$oid"); !id.is_null() && value.as_map().size() == 1) return id;
  if (value.type() == graph::ValueType::kList) {
    graph::List items = value.as_list();
    for (graph::Value& item : items) item = with_plain_object_ids(item);
    return graph::Value::list(std::move(items));
  }
  if (value.type() != graph::ValueType::kMap) return value;
  graph::Map members = value.as_map();
  for (auto& [key, member] : members) member = with_plain_object_ids(member);
  return graph::Value::map(std::move(members));
}

}  // namespace graft::tools
