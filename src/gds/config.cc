#include "gds/config.h"

#include <absl/strings/match.h>
#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "cypher/runtime/query_context.h"

namespace graft::cypher::gds {
namespace {

bool same_word(std::string_view a, std::string_view b) {
  return absl::EqualsIgnoreCase({a.data(), a.size()}, {b.data(), b.size()});
}

[[noreturn]] void refuse_type(std::string_view key, std::string_view type, const Value& value) {
  refuse(
      fmt::format("The value of `{}` must be of type `{}` but was `{}`.", key, type, graph::type_name(value.type())));
}

}  // namespace

void refuse(std::string message) { throw_error(ErrorCode::kArgument, std::move(message)); }

Names names_in(const Value& value, std::string_view what) {
  Names names;
  for (const Value& item : value.type() == ValueType::kList ? value.items() : std::span(&value, 1)) {
    if (item.type() != ValueType::kString) refuse_type(what, "String", item);
    WorkMeter::steps(names.size());
    if (std::ranges::find(names, item.as_string()) == names.end()) names.emplace_back(item.as_string());
  }
  return names;
}

uint64_t id_in(const Value& value, std::string_view what) {
  if (value.type() == ValueType::kInteger) return static_cast<uint64_t>(value.as_integer());
  if (value.type() != ValueType::kFloat) refuse_type(what, "Node or Integer", value);
  const double id = value.as_float();
  if (id != std::trunc(id) || std::abs(id) > 0x1p53)
    refuse(fmt::format("Value for `{}` was `{}`, but must be a node or its id.", what, id));
  return static_cast<uint64_t>(static_cast<int64_t>(id));
}

Value list_of(const Names& names) {
  graph::List items;
  for (const std::string& name : names) items.push_back(Value::string(name));
  return Value::list(std::move(items));
}

std::string quoted(const Names& names) { return graph::to_text(list_of(names)); }

size_t choose(const Value& value, const Names& choices, std::string_view what) {
  if (value.type() != ValueType::kString) refuse_type(what, "String", value);
  for (size_t i = 0; i < choices.size(); ++i) {
    if (same_word(choices[i], value.as_string())) return i;
  }
  refuse(fmt::format("Value for `{}` was `{}`, but must be one of {}.", what, value.as_string(), quoted(choices)));
}

Config::Config(const Value& map) : given_(map.is_null() ? Value::map({}) : map) {
  if (given_.type() != ValueType::kMap) refuse_type("configuration", "Map", map);
}

const Value* Config::find(std::string_view key) const {
  for (const auto& [name, value] : given_.as_map()) {
    if (same_word(name, key) && !value.is_null()) return &value;
  }
  return nullptr;
}

bool Config::has(std::string_view key) const { return find(key) != nullptr; }

bool Config::was_read(std::string_view key) const {
  return std::ranges::any_of(known_, [&](const std::string& known) { return same_word(known, key); });
}

void Config::note(std::string_view key, Value value) {
  std::erase_if(effective_, [&](const auto& entry) { return entry.first == key; });
  if (!value.is_null()) effective_.emplace_back(key, std::move(value));
}

Value Config::any(std::string_view key, const std::optional<Value>& otherwise) {
  if (!was_read(key)) known_.emplace_back(key);
  const Value* given = find(key);
  if (given == nullptr && !otherwise)
    refuse(fmt::format("No value specified for the mandatory configuration parameter `{}`", key));
  Value value = given != nullptr ? *given : otherwise.value_or(Value());
  note(key, value);
  return value;
}

Value Config::typed(std::string_view key, const std::optional<Value>& otherwise, ValueType type) {
  Value value = any(key, otherwise);
  if (type == ValueType::kFloat && value.is_number()) return Value::floating(value.as_number());
  if (!value.is_null() && value.type() != type) refuse_type(key, graph::type_name(type), value);
  return value;
}

int64_t Config::integer(std::string_view key, std::optional<int64_t> otherwise, int64_t low, int64_t high) {
  const int64_t value =
      typed(key, otherwise ? std::optional(Value::integer(*otherwise)) : std::nullopt, ValueType::kInteger)
          .as_integer();
  if (value < low || value > high)
    refuse(fmt::format("Value for `{}` was `{}`, but must be within the range [{}, {}].", key, value, low, high));
  return value;
}

double Config::number(std::string_view key, double otherwise, Interval in) {
  const double value = typed(key, Value::floating(otherwise), ValueType::kFloat).as_float();
  if ((in.without_low ? value > in.low : value >= in.low) && (in.without_high ? value < in.high : value <= in.high))
    return value;
  refuse(fmt::format("Value for `{}` was `{}`, but must be within the range {}{:g}, {:g}{}.", key, value,
                     in.without_low ? '(' : '[', in.low, in.high, in.without_high ? ')' : ']'));
}

bool Config::flag(std::string_view key, bool otherwise) {
  return typed(key, Value::boolean(otherwise), ValueType::kBoolean).as_boolean();
}

std::string Config::text(std::string_view key, bool mandatory) {
  const Value value = typed(key, mandatory ? std::nullopt : std::optional(Value()), ValueType::kString);
  if (mandatory && value.as_string().empty()) refuse(fmt::format("`{}` must not be empty.", key));
  return value.is_null() ? std::string() : std::string(value.as_string());
}

Names Config::names(std::string_view key, const Names& otherwise) {
  return names_in(any(key, list_of(otherwise)), key);
}

size_t Config::choice(std::string_view key, const Names& choices) {
  const size_t chosen = choose(any(key, Value::string(choices[0])), choices, key);
  note(key, Value::string(choices[chosen]));
  return chosen;
}

uint64_t Config::seed(std::string_view key) {
  const Value value = typed(key, Value(), ValueType::kInteger);
  return value.is_null() ? 0 : static_cast<uint64_t>(value.as_integer());
}

std::vector<uint64_t> Config::node_ids(std::string_view key) {
  const Value value = any(key, Value::list({}));
  std::vector<uint64_t> ids;
  for (const Value& item : value.type() == ValueType::kList ? value.items() : std::span(&value, 1))
    ids.push_back(id_in(item, key));
  return ids;
}

std::string Config::common(std::string_view threads_key, const std::string& user) {
  integer(threads_key, 4, 1);
  flag("logProgress", true);
  flag("sudo");
  if (const std::string name = text("username"); !name.empty() && name != user)
    refuse("`username` must be your own: projections belong to the user who made them.");
  return text("jobId");
}

void Config::finish() const {
  for (const auto& entry : given_.as_map()) {
    if (was_read(entry.first)) continue;
    Names sorted = known_;
    std::ranges::sort(sorted);
    refuse(fmt::format("Unexpected configuration key: {}. The keys are {}.", entry.first, quoted(sorted)));
  }
}

}  // namespace graft::cypher::gds
