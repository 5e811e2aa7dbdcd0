#include "tools/formats/json_object.h"

#include <absl/strings/str_join.h>

#include <algorithm>

#include "tables/bad_input.h"
#include "tables/json_text.h"

namespace graft::tools {

using graph::Value;

Result<JsonObject> JsonObject::read(env::FileSystem& files, const std::string& path) {
  GRAFT_TRY_ASSIGN(const std::string content, files.read_file(path));
  if (is_utf16(content)) return bad_input("{} is in UTF-16: save it as UTF-8", path);
  const Result<Value> parsed = parse_json_text(content);
  if (!parsed.ok()) return bad_input("{}: {}", path, parsed.error().message);
  if (parsed->type() != graph::ValueType::kMap) return bad_input("{} must hold a JSON object", path);
  JsonObject object;
  object.value_ = *parsed;
  object.place_ = path + ": ";
  return object;
}

void JsonObject::refuse(std::string_view key, std::string_view expected) const {
  if (status_->ok()) *status_ = bad_input("{}{} must be {}", place_, key, expected);
}

Value JsonObject::member(std::string_view key, Value empty, std::string_view expected) const {
  if (const Value* found = value_.find(key); found != nullptr && found->type() == empty.type()) return *found;
  refuse(key, expected);
  return empty;
}

graph::List JsonObject::list(std::string_view key, graph::ValueType element, std::string_view expected) const {
  graph::List items = member(key, Value::list({}), expected).as_list();
  if (std::erase_if(items, [&](const Value& item) { return item.type() != element; }) != 0) refuse(key, expected);
  return items;
}

std::string JsonObject::text(std::string_view key) const {
  return std::string(member(key, Value::string(""), "a string").as_string());
}

int64_t JsonObject::integer(std::string_view key) const {
  return member(key, Value::integer(0), "an integer").as_integer();
}

bool JsonObject::flag(std::string_view key) const {
  return has(key) && member(key, Value::boolean(false), "true or false").as_boolean();
}

std::vector<std::string> JsonObject::texts(std::string_view key) const {
  std::vector<std::string> texts;
  for (const Value& item : list(key, graph::ValueType::kString, "a list of strings"))
    texts.emplace_back(item.as_string());
  return texts;
}

JsonObject JsonObject::object(std::string_view key) const {
  JsonObject inner = *this;
  inner.value_ = member(key, Value::map({}), "an object");
  inner.place_ += fmt::format("{}.", key);
  return inner;
}

void JsonObject::allow_only(const std::vector<std::string>& keys) const {
  for (const auto& [key, value] : value_.as_map())
    if (std::ranges::count(keys, key) == 0) refuse(key, "one of the members " + absl::StrJoin(keys, ", "));
}

std::vector<JsonObject> JsonObject::objects(std::string_view key) const {
  std::vector<JsonObject> objects;
  for (const Value& item : list(key, graph::ValueType::kMap, "a list of objects")) {
    JsonObject& object = objects.emplace_back(*this);
    object.value_ = item;
    object.place_ += fmt::format("{}[{}].", key, objects.size() - 1);
  }
  return objects;
}

}  // namespace graft::tools
