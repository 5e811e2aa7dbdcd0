#include "tugraph/functions.h"

#include <absl/strings/escaping.h>
#include <fmt/core.h>

#include <charconv>

#include "cypher/functions/entities.h"
#include "cypher/functions/function_helpers.h"
#include "cypher/functions/temporal.h"
#include "cypher/functions/unicode.h"
#include "graph/value/calendar.h"
#include "graph/value/made_entities.h"
#include "tugraph/geometry_functions.h"

namespace graft::cypher {
namespace {

using graph::Value;
using graph::ValueType;

// ---- Entities

Value labels_or_type_of(QueryContext& context, Arguments args) {
  if (args[0].type() == ValueType::kNode) return label_names(context, graph::entity_id(args[0]));
  return Value::list({relationship_type_name(context, graph::entity_id(args[0]))});
}

// Returns a node's alphabetically first label, which is the same in every copy of the graph.
Value sole_label(QueryContext& context, Arguments args) {
  const Value names = labels_or_type_of(context, args);
  const auto least = std::ranges::min_element(names.items(), {}, &Value::as_string);
  return least == names.items().end() ? Value() : *least;
}

Value uid_of(QueryContext& context, Arguments args) {
  return Value::string(relationship_uid(context, graph::entity_id(args[0])));
}

template <graph::NodeId graph::RelationshipRecord::* end>
Value id_of_end(QueryContext& context, Arguments args) {
  return Value::integer(static_cast<int64_t>(relationship_record(context, graph::entity_id(args[0])).*end));
}

// Lets id(startNode(r)) mean the same in both dialects.
Value id_or_number(QueryContext&, Arguments args) {
  if (args[0].type() == ValueType::kInteger) return args[0];
  return Value::integer(static_cast<int64_t>(graph::untagged(graph::entity_id(args[0]))));
}

// ---- Strings

Value length_of_path_or_text(QueryContext& context, Arguments args) {
  const bool path = args[0].type() == ValueType::kPath;
  return Value::integer(
      static_cast<int64_t>(path ? args[0].as_path().relationships.size() : context.text_positions().length(args[0])));
}

Value concatenated_texts(QueryContext& context, Arguments args) {
  size_t bytes = 0;
  for (const Value& part : args) bytes += part.as_string().size();
  context.room_for(bytes);
  std::string text;
  text.reserve(bytes);
  for (const Value& part : args) text += part.as_string();
  return Value::string(text);
}

Value masked_text(QueryContext& context, Arguments args) {
  const std::string_view text = args[0].as_string(), mask = args.size() > 3 ? args[3].as_string() : "*";
  const int64_t from = args[1].as_integer(), to = args[2].as_integer();
  const auto length = static_cast<int64_t>(context.text_positions().length(args[0]));
  if (from < 1 || to < from || to > length) {
    throw_error(ErrorCode::kArgument,
                fmt::format("mask() takes a first and a last position from 1 to {}, not {} and {}", length, from, to));
  }
  context.room_for(text.size() + static_cast<size_t>(to - from + 1) * mask.size());
  std::string masked(text.substr(0, byte_offset(text, static_cast<size_t>(from - 1))));
  for (int64_t i = from; i <= to; ++i) masked += mask;
  return Value::string(masked.append(text.substr(byte_offset(text, static_cast<size_t>(to)))));
}

Value substring_from_one(QueryContext& context, Arguments args) {
  if (args[1].as_integer() < 1)
    throw_error(ErrorCode::kArgument, "In TuGraph's dialect substring() counts from 1: its start cannot be less");
  graph::List shifted(args.begin(), args.end());
  shifted[1] = Value::integer(args[1].as_integer() - 1);
  return builtin_function("substring")->call(context, shifted);
}

Value bytes_of_base64(QueryContext& context, Arguments args) {
  const std::string_view text = args[0].as_string();
  context.room_for(text.size());
  std::string bytes;
  if (!absl::Base64Unescape({text.data(), text.size()}, &bytes))
    throw_error(ErrorCode::kArgument, "bin() takes bytes in Base64, such as 'aGk='");
  return Value::bytes(bytes);
}

// ---- Time

Value component_named(const Value& time, std::string_view name) {
  Value component;
  if (!temporal_component(time, name, &component))
    throw_error(ErrorCode::kArgument, "There is no component '" + std::string(name) + "': use 'year', 'month' ...");
  return component;
}

Value component_of_microseconds(QueryContext&, Arguments args) {
  constexpr int64_t kPerSecond = 1'000'000;
  const int64_t microseconds = args[0].as_integer();
  const int64_t fraction = (microseconds % kPerSecond + kPerSecond) % kPerSecond;
  const graph::LocalDateTime time{graph::floor_div(microseconds, kPerSecond), static_cast<int32_t>(fraction * 1000)};
  return component_named(Value::local_date_time(time), args[1].as_string());
}

Value component_of_days(QueryContext&, Arguments args) {
  constexpr int64_t kMaxDays = graph::kMaxYear * 365;
  const int64_t days = args[0].as_integer();
  if (days < -kMaxDays || days > kMaxDays)
    throw_error(ErrorCode::kArgument, fmt::format("The calendar has no day {} days after 1970 began", days));
  return component_named(Value::date({days}), args[1].as_string());
}

Value datetime_without_zone(QueryContext& context, Arguments args) {
  return without_zones(builtin_function("datetime")->call(context, args));
}

bool is_zoned_value(const Value& value) {
  if (value.type() == ValueType::kMap)
    return std::ranges::any_of(value.as_map(), [](const auto& entry) { return is_zoned_value(entry.second); });
  if (value.type() == ValueType::kList)
    return value.as_range() == nullptr && std::ranges::any_of(value.items(), is_zoned_value);
  return value.type() == ValueType::kDateTime;
}

// ---- Lists

Value member_properties(QueryContext& context, Arguments args) {
  graph::List values;
  context.room_for(args[0].list_size() * sizeof(Value));
  for (const Value& member : args[0].items()) {
    context.tick();
    values.push_back(property_of(context, member, args[1].as_string()));
  }
  return Value::list(std::move(values));
}

template <graph::Comparison order>
Value is_strictly_ordered(QueryContext& context, Arguments args) {
  const std::span<const Value> items = args[0].items();
  const auto out_of_order = [&](const Value& a, const Value& b) { return context.tick(), compare(a, b) != order; };
  return Value::boolean(std::ranges::adjacent_find(items, out_of_order) == items.end());
}

template <int sign>
Value extreme_in_list(QueryContext& context, Arguments args) {
  Value best;
  for (const Value& item : args[0].items()) {
    context.tick();
    if (!item.is_null() && (best.is_null() || graph::compare_order(item, best) * sign > 0)) best = item;
  }
  return best;
}

Value list_has_duplicates(QueryContext& context, Arguments args) {
  context.room_for(args[0].list_size() * sizeof(Value));
  graph::List items(args[0].items().begin(), args[0].items().end());
  std::ranges::sort(items, [&](const Value& a, const Value& b) { return context.tick(), compare_order(a, b) < 0; });
  return Value::boolean(std::ranges::adjacent_find(items, graph::equivalent) != items.end());
}

// Welford's method, which loses no precision where the values are far from 0.
template <bool of_population>
class VarianceAggregator final : public Aggregator {
 public:
  static std::unique_ptr<Aggregator> make() { return std::make_unique<VarianceAggregator>(); }
  void add(QueryContext&, Arguments args) override {
    if (args[0].is_null()) return;
    const double x = number_argument(args[0]), delta = x - mean_;
    mean_ += delta / static_cast<double>(++count_);
    squares_ += delta * (x - mean_);
  }
  Value finish(QueryContext&) override {
    if (count_ == 0) return {};
    const int64_t divisor = of_population ? count_ : count_ - 1;
    return Value::floating(divisor == 0 ? 0.0 : squares_ / static_cast<double>(divisor));
  }

 private:
  int64_t count_ = 0;
  double mean_ = 0, squares_ = 0;
};

// ---- Tables

void add_wider_functions(FunctionTable& t) {
  t.scalar("labels(input :: NODE | RELATIONSHIP) :: LIST<STRING>", "", labels_or_type_of, "", kReadsLabels);
  t.scalar("length(input :: PATH | STRING) :: INTEGER", "", length_of_path_or_text, "");
  t.scalar("point(x :: NUMBER, y :: NUMBER, srid = 4326 :: INTEGER) :: POINT", "", point_of_coordinates, "");
}

void add_dialect_functions(FunctionTable& t) {
  using graph::RelationshipRecord;
  t.scalar("substring(original :: STRING, start :: INTEGER, length = null :: INTEGER) :: STRING", "",
           substring_from_one, "");
  t.scalar("startNode(input :: RELATIONSHIP) :: INTEGER", "", id_of_end<&RelationshipRecord::start>, "",
           kReadsIdentity);
  t.scalar("endNode(input :: RELATIONSHIP) :: INTEGER", "", id_of_end<&RelationshipRecord::end>, "", kReadsIdentity);
  t.scalar("id(input :: NODE | RELATIONSHIP | INTEGER) :: INTEGER", "", id_or_number, "");
  t.scalar("datetime(input = now :: ANY) :: LOCAL DATETIME", "", datetime_without_zone, "", kUsesClock);
}

void add_tugraph_functions(FunctionTable& t) {
  t.scalar("label(input :: NODE | RELATIONSHIP) :: STRING", "Scalar", sole_label,
           "The label of a node (of several the first by name), or the type of a relationship.", kReadsLabels);
  t.scalar("euid(input :: RELATIONSHIP) :: STRING", "Scalar", uid_of, "A text that names a relationship.",
           kReadsIdentity);
  t.scalar("bin(base64 :: STRING) :: BYTES | LIST<INTEGER>", "Scalar", bytes_of_base64,
           "The bytes that a text in Base64 stands for.");
  t.scalar("concat(first :: STRING, others :: STRING...) :: STRING", "String", concatenated_texts,
           "The strings, one after another.");
  t.scalar("mask(original :: STRING, from :: INTEGER, to :: INTEGER, mask = * :: STRING) :: STRING", "String",
           masked_text, "A string with the characters between two positions replaced; from 1, both included.");
  t.scalar("datetimeComponent(microseconds :: INTEGER, component :: STRING) :: INTEGER", "Temporal",
           component_of_microseconds, "The 'year' ... 'microsecond' of a time that is counted from 1970.");
  t.scalar("dateComponent(days :: INTEGER, component :: STRING) :: INTEGER", "Temporal", component_of_days,
           "The 'year', 'month' or 'day' of a date that is counted from 1970.");
  t.scalar("getMemberProp(list :: LIST<ANY>, key :: STRING) :: LIST<ANY>", "List", member_properties,
           "One property of each node or relationship of a list.", kReadsEntities);
  t.scalar("isAsc(list :: LIST<ANY>) :: BOOLEAN", "List", is_strictly_ordered<graph::Comparison::kLess>,
           "True if each element is greater than the one before.");
  t.scalar("isDesc(list :: LIST<ANY>) :: BOOLEAN", "List", is_strictly_ordered<graph::Comparison::kGreater>,
           "True if each element is less than the one before.");
  t.scalar("minInList(list :: LIST<ANY>) :: ANY", "List", extreme_in_list<-1>, "The least element that is not null.");
  t.scalar("maxInList(list :: LIST<ANY>) :: ANY", "List", extreme_in_list<1>, "The greatest element that is not null.");
  t.scalar("hasDuplicates(list :: LIST<ANY>) :: BOOLEAN", "List", list_has_duplicates,
           "True if an element occurs twice.");
  t.aggregation("variance(input :: NUMBER) :: FLOAT", VarianceAggregator<false>::make, "The variance of a sample.");
  t.aggregation("varianceP(input :: NUMBER) :: FLOAT", VarianceAggregator<true>::make,
                "The variance of a whole population.");
  add_geometry_functions(t);
}

template <void (*add)(FunctionTable&), bool built_in = false>
const FunctionTable& table_of() {
  static const FunctionTable* const table = [] {
    auto* t = new FunctionTable(built_in);
    t->family(add, kPure);
    return t;
  }();
  return *table;
}

}  // namespace

const FunctionTable& tugraph_functions() { return table_of<add_tugraph_functions>(); }
// These stand for Cypher's own functions in every statement, so they keep the promises of those.
const FunctionTable& wider_functions() { return table_of<add_wider_functions, true>(); }
const FunctionTable& dialect_functions() { return table_of<add_dialect_functions>(); }

std::string relationship_uid(QueryContext& context, graph::RelationshipId id) {
  const graph::RelationshipRecord record = relationship_record(context, id);
  return fmt::format("{}_{}_{}_0_{}", record.start, record.end, record.type, id);
}

std::optional<graph::RelationshipId> parse_relationship_uid(std::string_view text) {
  if (std::ranges::count(text, '_') != 4) return std::nullopt;
  text.remove_prefix(text.rfind('_') + 1);
  graph::RelationshipId id = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), id);
  return error == std::errc() && end == text.data() + text.size() ? std::optional(id) : std::nullopt;
}

Value without_zones(const Value& value) {
  if (!is_zoned_value(value)) return value;
  if (value.type() == ValueType::kDateTime)
    return Value::local_date_time({value.as_date_time().seconds, value.as_date_time().nanos});
  if (value.type() == ValueType::kList) {
    graph::List items;
    for (const Value& item : value.items()) items.push_back(without_zones(item));
    return Value::list(std::move(items));
  }
  graph::Map entries;
  for (const auto& [key, item] : value.as_map()) entries.emplace_back(key, without_zones(item));
  return Value::map(std::move(entries));
}

}  // namespace graft::cypher
