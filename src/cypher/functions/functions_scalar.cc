// Functions on entities and single values.
#include <algorithm>
#include <compare>
#include <string>
#include <tuple>

#include <fmt/core.h>

#include "base/work_meter.h"
#include "cypher/functions/entities.h"
#include "cypher/functions/function_helpers.h"
#include "cypher/functions/operators.h"
#include "cypher/functions/value_string.h"
#include "graph/value/element_id.h"

namespace graft::cypher {
namespace {

using graph::Value;
using graph::ValueType;

Value coalesce(QueryContext&, Arguments args) {
  for (const Value& v : args) {
    if (!v.is_null()) return v;
  }
  return Value();
}

Value null_if(QueryContext&, Arguments args) { return graph::compare_equal(args[0], args[1]) == 1 ? Value() : args[0]; }

// An entity of another database keeps its tag, or it would share its id with an unrelated entity.
Value entity_id(QueryContext& context, Arguments args) {
  if (args[0].is_null()) return Value();
  if (args[0].type() != ValueType::kNode && args[0].type() != ValueType::kRelationship)
    throw_type("Node or Relationship", args[0]);
  const uint64_t id = args[0].word();
  const graph::ForeignGraph* foreign = graph::is_foreign(id) ? resolve(context, args[0]).foreign_graph() : nullptr;
  const bool is_own_past = foreign != nullptr && foreign->view->database() == context.view().database();
  return Value::integer(static_cast<int64_t>(is_own_past ? graph::untagged(id) : id));
}

Value element_id(QueryContext& context, Arguments args) {
  if (args[0].is_null()) return Value();
  if (args[0].type() != ValueType::kNode && args[0].type() != ValueType::kRelationship)
    throw_type("Node or Relationship", args[0]);
  return Value::string(resolve(context, args[0]).element_id());
}

graph::RelationshipRecord record_of(QueryContext& context, const Value& v) {
  if (v.type() != ValueType::kRelationship) throw_type("Relationship", v);
  return relationship_record(context, graph::entity_id(v));
}

Value start_node(QueryContext& context, Arguments args) {
  return args[0].is_null() ? Value() : Value::node(record_of(context, args[0]).start);
}
Value end_node(QueryContext& context, Arguments args) {
  return args[0].is_null() ? Value() : Value::node(record_of(context, args[0]).end);
}

Value type(QueryContext& context, Arguments args) {
  if (args[0].is_null()) return Value();
  if (args[0].type() != ValueType::kRelationship) throw_type("Relationship", args[0]);
  return relationship_type_name(context, graph::entity_id(args[0]));
}

Value labels(QueryContext& context, Arguments args) {
  if (args[0].is_null()) return Value();
  if (args[0].type() != ValueType::kNode) throw_type("Node", args[0]);
  return label_names(context, graph::entity_id(args[0]));
}

Value properties(QueryContext& context, Arguments args) {
  if (!args[0].is_null() && args[0].type() != ValueType::kMap && args[0].type() != ValueType::kNode &&
      args[0].type() != ValueType::kRelationship) {
    throw_type("Map, Node or Relationship", args[0]);
  }
  return properties_of(context, args[0]);
}

Value keys(QueryContext& context, Arguments args) {
  Value map = properties(context, args);
  if (map.is_null()) return Value();
  graph::List names;
  for (const auto& entry : map.as_map()) names.push_back(Value::string(entry.first));
  return Value::list(std::move(names));
}

Value length(QueryContext&, Arguments args) {
  if (args[0].is_null()) return Value();
  if (args[0].type() != ValueType::kPath) throw_type("Path", args[0]);
  return Value::integer(static_cast<int64_t>(args[0].as_path().relationships.size()));
}

Value timestamp(QueryContext& context, Arguments) {
  return Value::integer(context.statement_time().count() / 1'000'000);
}

Value random_uuid(QueryContext& context, Arguments) {
  uint64_t a = (context.random() & ~uint64_t{0xf000}) | 0x4000;                  // version 4
  uint64_t b = (context.random() & ~(uint64_t{3} << 62)) | (uint64_t{1} << 63);  // variant 1 (RFC 4122)
  return Value::string(fmt::format("{:08x}-{:04x}-{:04x}-{:04x}-{:012x}", a >> 32, (a >> 16) & 0xffff, a & 0xffff,
                                   b >> 48, b & 0xffff'ffff'ffff));
}

Value to_uuid(QueryContext& context, Arguments args) {
  if (args.size() == 2) {
    std::string bytes;
    for (const Value& half : args) {
      const auto bits = static_cast<uint64_t>(integer_argument(half));
      for (int shift = 56; shift >= 0; shift -= 8) bytes += static_cast<char>(bits >> shift);
    }
    return Value::uuid(bytes);
  }
  const Value text = args.empty() ? random_uuid(context, args) : args[0];
  Value uuid = graph::parse_uuid(string_argument(text));
  if (uuid.is_null())
    throw_error(ErrorCode::kArgument,
                "A UUID has groups of 8, 4, 4, 4 and 12 hexadecimal digits, unlike " + graph::to_text(text));
  return uuid;
}

// valueType(): names and order as in Neo4j's closed dynamic unions.
constexpr std::pair<ValueType, std::string_view> kTypeNames[] = {{ValueType::kNull, "NULL"},
                                                                 {ValueType::kBoolean, "BOOLEAN"},
                                                                 {ValueType::kString, "STRING"},
                                                                 {ValueType::kInteger, "INTEGER"},
                                                                 {ValueType::kFloat, "FLOAT"},
                                                                 {ValueType::kDate, "DATE"},
                                                                 {ValueType::kLocalTime, "LOCAL TIME"},
                                                                 {ValueType::kTime, "ZONED TIME"},
                                                                 {ValueType::kLocalDateTime, "LOCAL DATETIME"},
                                                                 {ValueType::kDateTime, "ZONED DATETIME"},
                                                                 {ValueType::kDuration, "DURATION"},
                                                                 {ValueType::kPoint, "POINT"},
                                                                 {ValueType::kBytes, "BYTES"},
                                                                 {ValueType::kUuid, "UUID"},
                                                                 {ValueType::kVector, "VECTOR"},
                                                                 {ValueType::kNode, "NODE"},
                                                                 {ValueType::kRelationship, "RELATIONSHIP"},
                                                                 {ValueType::kMap, "MAP"},
                                                                 {ValueType::kList, "LIST"},
                                                                 {ValueType::kPath, "PATH"}};

size_t type_rank(ValueType t) {
  size_t rank = 0;
  while (kTypeNames[rank].first != t) ++rank;
  return rank;
}

// The most precise type of a value that is not null.
struct ExactType {
  explicit ExactType(const Value& v)
      : rank(type_rank(v.type())),
        name(v.type() == ValueType::kVector ? v.as_vector().type_text() : std::string(kTypeNames[rank].second)) {
    if (v.type() != ValueType::kList) return;
    for (const Value& item : v.as_list()) {
      WorkMeter::steps(1);
      if (item.is_null()) holds_null = true;
      else add_element(ExactType(item));
    }
    std::ranges::sort(elements, [](const ExactType& a, const ExactType& b) { return std::is_lt(order(a, b)); });
  }

  void add_element(ExactType type) {
    if (allows_element(type)) return;
    std::erase_if(elements, [&](const ExactType& known) { return type.covers(known); });
    elements.push_back(std::move(type));
  }
  bool allows_element(const ExactType& type) const {
    return std::ranges::any_of(elements, [&](const ExactType& known) { return known.covers(type); });
  }
  // Whether each value of the other type has this one too.
  bool covers(const ExactType& other) const {
    WorkMeter::steps(1);
    return name == other.name && (holds_null || !other.holds_null) &&
           std::ranges::all_of(other.elements, [&](const ExactType& type) { return allows_element(type); });
  }

  // Lists are ordered by their element types, those of a union last.
  static std::strong_ordering order(const ExactType& a, const ExactType& b) {
    const auto key = [](const ExactType& t) {
      return std::tuple(t.rank, std::string_view(t.name), t.elements.size() > 1);
    };
    if (key(a) != key(b)) return key(a) <=> key(b);
    return std::lexicographical_compare_three_way(a.elements.begin(), a.elements.end(), b.elements.begin(),
                                                  b.elements.end(), order);
  }

  // A null among the elements makes the other types nullable instead of adding a type.
  std::string text(bool nullable) const {
    std::string inner;
    for (const ExactType& type : elements) inner += (inner.empty() ? "" : " | ") + type.text(holds_null);
    if (inner.empty()) inner = holds_null ? "NULL" : "NOTHING";
    return (kTypeNames[rank].first == ValueType::kList ? name + "<" + inner + ">" : name) +
           (nullable ? "" : " NOT NULL");
  }

  size_t rank;
  std::string name;
  std::vector<ExactType> elements;  // of a list; none covers another
  bool holds_null = false;
};

Value value_type(QueryContext& context, Arguments args) { return Value::string(value_type_text(context, args[0])); }

}  // namespace

std::string value_type_text(QueryContext& context, const Value& value) {
  return value.is_null() ? "NULL" : ExactType(bytes_as_list(context, value)).text(false);
}

void add_scalar_functions(FunctionTable& t) {
  t.scalar("coalesce(input :: ANY...) :: ANY", "Scalar", coalesce, "The first of its arguments that is not null.",
           kPure, true)
      .takes_first_not_null = true;
  t.scalar("nullIf(v1 :: ANY, v2 :: ANY) :: ANY", "Scalar", null_if,
           "null where the two values are equal, else the first.", kPure, true);
  t.scalar("id(input :: NODE | RELATIONSHIP) :: INTEGER", "Scalar", entity_id,
           "The numeric id of a node or relationship.");
  t.scalar("elementId(input :: NODE | RELATIONSHIP) :: STRING", "Scalar", element_id,
           "The element id of a node or relationship.", kReadsIdentity);
  t.scalar("startNode(input :: RELATIONSHIP) :: NODE", "Scalar", start_node, "The node a relationship starts at.",
           kFindsEnd);
  t.scalar("endNode(input :: RELATIONSHIP) :: NODE", "Scalar", end_node, "The node a relationship ends at.", kFindsEnd);
  t.scalar("type(input :: RELATIONSHIP) :: STRING", "Scalar", type, "The type of a relationship.", kReadsIdentity);
  t.scalar("labels(input :: NODE) :: LIST<STRING>", "List", labels, "The labels of a node.", kReadsLabels);
  t.scalar("properties(input :: NODE | RELATIONSHIP | MAP) :: MAP", "Scalar", properties, "All properties, as a map.",
           kReadsProperties);
  t.scalar("keys(input :: NODE | RELATIONSHIP | MAP) :: LIST<STRING>", "List", keys, "The names of all properties.",
           kReadsProperties);
  t.scalar("length(input :: PATH) :: INTEGER", "Scalar", length, "How many relationships a path has.");
  t.scalar("timestamp() :: INTEGER", "Scalar", timestamp, "Milliseconds since 1970, the same throughout a statement.",
           kUsesClock);
  t.scalar("randomUUID() :: STRING", "Scalar", random_uuid, "A random UUID (version 4).", kDrawsRandom);
  t.scalar("uuid(input = random :: STRING | INTEGER, leastSigBits = none :: INTEGER) :: UUID", "Scalar", to_uuid,
           "A UUID from a text or from its two halves, or a random one.", kDrawsRandom);
  t.scalar("valueType(input :: ANY) :: STRING", "Scalar", value_type, "The most precise Cypher type of a value.", kPure,
           true);
}

}  // namespace graft::cypher
