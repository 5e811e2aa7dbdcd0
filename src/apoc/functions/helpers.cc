#include "apoc/functions/helpers.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "cypher/functions/entities.h"
#include "cypher/functions/made_entities.h"
#include "cypher/functions/unicode.h"
#include "graph/value/calendar.h"

namespace graft::cypher::apoc {
namespace {

// Java writes the fraction of a second with 3, 6 or 9 digits.
Value with_java_fraction(std::string time) {
  if (const size_t point = time.find('.'); point != std::string::npos) {
    const size_t end = std::min(time.find_first_not_of("0123456789", point + 1), time.size());
    time.insert(end, (9 - (end - point - 1)) % 3, '0');
  }
  return Value::string(time);
}

}  // namespace

void add_functions(FunctionTable& table, std::string_view category, std::initializer_list<Function> functions) {
  for (const Function& f : functions) {
    const auto has = [&](int traits) { return (f.traits & traits) != 0; };
    FunctionEffects effects = table.usual_effects();
    if (has(kReadsEntity)) effects.reads = std::max(effects.reads, GraphReach::kEntities);
    if (has(kSearchesGraph)) effects.reads = GraphReach::kAnything;
    if (has(kReadsEntity | kSearchesGraph | kReadsClock))
      effects.stability = std::max(effects.stability, Stability::kStatement);
    if (has(kChanges)) effects.stability = Stability::kNever;
    effects.finds_entities |= has(kFindsEntities);
    if (has(kRunsStatement)) effects = kAnyEffects;
    table.scalar("apoc." + std::string(f.signature), category, f.call, f.description, effects, has(kSeesNull));
  }
}

Value any_properties(QueryContext& context, const Value& thing) {
  const bool node = thing.type() == ValueType::kNode;
  if (!node && thing.type() != ValueType::kRelationship) return thing.type() == ValueType::kMap ? thing : Value();
  const uint64_t id = graph::entity_id(thing);
  if (const graph::MadeEntity* made = find_made(context, id)) return made->properties;
  return properties_of(context, thing);
}

Value map_of(QueryContext& context, const Value& value) {
  if (value.is_null()) return Value::map({});
  Value map = any_properties(context, value);
  if (map.is_null()) throw_type("Map, Node or Relationship", value);
  return map;
}

void allow_only_options(const Value& options, std::initializer_list<std::string_view> keys) {
  if (options.type() != ValueType::kMap) return;
  for (const auto& [key, given] : options.as_map()) {
    if (!given.is_null() && std::ranges::count(keys, key) == 0)
      throw_error(ErrorCode::kArgument,
                  fmt::format("There is no option `{}`. The keys are: {}.", key, fmt::join(keys, ", ")));
  }
}

Value option_of(const Value& options, std::string_view key) {
  const Value* found = options.type() == ValueType::kMap ? options.find(key) : nullptr;
  return found == nullptr ? Value() : *found;
}

bool lists_text(const Value& texts, std::string_view text) {
  WorkMeter::steps(one_or_many(texts).size());
  return std::ranges::any_of(one_or_many(texts), [&](const Value& item) { return string_argument(item) == text; });
}

List sorted_labels_or_type(QueryContext& context, const Value& entity) {
  if (entity.type() != ValueType::kNode)
    return {Value::string(string_argument(relationship_type_name(context, graph::entity_id(entity))))};
  List labels = label_names(context, graph::entity_id(entity)).as_list();
  std::ranges::sort(labels, {}, &Value::as_string);
  return labels;
}

Value call_function(QueryContext& context, std::string_view name, const List& arguments) {
  const FunctionInfo* function = name.starts_with("apoc.") ? function_table().find(name) : builtin_function(name);
  GRAFT_CHECK(function != nullptr && function->call != nullptr);
  return function->sees_null || !any_null(arguments) ? function->call(context, arguments) : Value();
}

std::vector<std::string_view> split_text(std::string_view text, std::string_view separator) {
  std::vector<std::string_view> parts;
  for (size_t at = 0, end = 0; at < text.size(); at = end + separator.size()) {
    WorkMeter::steps(1);
    end = std::min(find_text(text, separator, at), text.size());
    if (end > at) parts.push_back(text.substr(at, end - at));
  }
  return parts;
}

void room_for_many(QueryContext& context, uint64_t count, size_t bytes_each) {
  constexpr uint64_t kBeyondAnyBudget = uint64_t{1} << 56;
  uint64_t bytes = 0;
  if (__builtin_mul_overflow(count, bytes_each, &bytes)) bytes = kBeyondAnyBudget;
  context.room_for(std::min(bytes, kBeyondAnyBudget));
}

void MapBuilder::set_all(const Value& map) {
  const Value entries = map_of(context_, map);
  for (const auto& [key, value] : entries.as_map()) set(key, value);
}

Value& MapBuilder::entry(std::string_view key) {
  context_.tick();
  context_.room_for(2 * key.size());
  const auto [place, is_new] = places_.try_emplace(std::string(key), entries_.size());
  if (is_new) entries_.emplace_back(key, Value());
  return entries_[place->second].second;
}

const Value* MapBuilder::find(std::string_view key) const {
  context_.tick();
  context_.reads(key.size());
  const auto place = places_.find(std::string(key));
  return place == places_.end() ? nullptr : &entries_[place->second].second;
}

std::vector<uint32_t> characters_of(QueryContext& context, std::string_view text) {
  room_for_many(context, text.size(), sizeof(uint32_t));
  return decode_utf8(text);
}

std::string text_of(QueryContext& context, std::span<const uint32_t> characters) {
  std::string out;
  for (const uint32_t c : characters) {
    context.tick();
    append_utf8(c, &out);
  }
  return out;
}

std::string nested_text(QueryContext& context, const Value& value, const NestedStyle& style) {
  std::string out;
  std::vector<std::pair<Value, size_t>> open;  // with the place of the next item
  const auto begin = [&](const Value& item) {
    Value shown = style.item(item);
    if (shown.type() == ValueType::kString) return append(context, shown.as_string(), &out);
    append(context, shown.type() == ValueType::kMap ? "{" : "[", &out);
    open.emplace_back(std::move(shown), 0);
  };
  begin(value);
  while (!open.empty()) {
    const Value container = open.back().first;
    const size_t i = open.back().second++;
    const bool is_map = container.type() == ValueType::kMap;
    if (i == (is_map ? container.as_map().size() : container.list_size())) {
      out += is_map ? '}' : ']';
      open.pop_back();
      continue;
    }
    if (i > 0) out += style.comma;
    if (is_map) append(context, style.key(container.as_map()[i].first), &out);
    begin(is_map ? container.as_map()[i].second : container.list_item(i));
  }
  return out;
}

std::string java_text(QueryContext& context, const Value& value) {
  const auto item = [](const Value& v) {
    switch (v.type()) {
      case ValueType::kString:
      case ValueType::kList:
      case ValueType::kMap: return v;
      case ValueType::kNode:
        return Value::string("Node[" + std::to_string(static_cast<int64_t>(graph::entity_id(v))) + "]");
      case ValueType::kLocalTime: return with_java_fraction(graph::iso_text(v.as_local_time()));
      case ValueType::kTime: return with_java_fraction(graph::iso_text(v.as_time()));
      case ValueType::kLocalDateTime: return with_java_fraction(graph::iso_text(v.as_local_date_time()));
      case ValueType::kDateTime: return with_java_fraction(graph::iso_text(v.as_date_time()));
      default: return Value::string(graph::to_text(v));
    }
  };
  return nested_text(context, value, {", ", [](const std::string& key) { return key + "="; }, item});
}

}  // namespace graft::cypher::apoc
