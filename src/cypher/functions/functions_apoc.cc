// Functions of APOC that frameworks call, with APOC's names, arguments and results.
#include <algorithm>

#include "base/utf8.h"
#include "base/version.h"
#include "cypher/functions/apoc_types.h"
#include "cypher/functions/date_pattern.h"
#include "cypher/functions/entities.h"
#include "cypher/functions/function_helpers.h"
#include "cypher/runtime/distinct_values.h"
#include "graph/read/virtual_counts.h"

namespace graft::cypher {
namespace {

using graph::List;
using graph::Map;
using graph::Value;
using graph::ValueType;

Value apoc_to_set(QueryContext& context, Arguments args) {
  DistinctValues seen;
  List out;
  for (const Value& v : list_argument(args[0])) {
    context.tick();
    if (seen.insert(v)) out.push_back(v);
  }
  return Value::list(std::move(out));
}

void flatten_into(QueryContext& context, const List& list, uint32_t levels, List* out) {
  for (const Value& item : list) {
    context.tick();
    if (item.type() == ValueType::kList && levels > 0) flatten_into(context, item.as_list(), levels - 1, out);
    else out->push_back(item);
  }
}

Value apoc_flatten(QueryContext& context, Arguments args) {
  if (args.size() > 1 && args[1].is_null()) return Value();
  List out;
  if (!args[0].is_null())
    flatten_into(context, list_argument(args[0]), args.size() > 1 && args[1].as_boolean() ? UINT32_MAX : 1, &out);
  return Value::list(std::move(out));
}

Value apoc_clean(QueryContext& context, Arguments args) {
  const List &keys = list_argument(args[1]), &values = list_argument(args[2]);
  auto listed = [&](const List& list, const Value& v) {
    return std::any_of(list.begin(), list.end(), [&](const Value& item) {
      context.tick();
      return equivalent(item, v);
    });
  };
  Map out;
  for (const auto& [key, value] : args[0].as_map())
    if (!value.is_null() && !listed(keys, Value::string(key)) && !listed(values, value)) out.emplace_back(key, value);
  return Value::map(std::move(out));
}

// Virtual entities have their properties here only.
Value apoc_any_property(QueryContext& context, Arguments args) {
  const Value& thing = args[0];
  const bool node = thing.type() == ValueType::kNode, relationship = thing.type() == ValueType::kRelationship;
  const uint64_t id = node ? thing.as_node() : relationship ? thing.as_relationship() : 0;
  if (!graph::is_virtual(id) || graph::virtual_kind(id) != graph::VirtualKind::kCounts)
    return property_of(context, thing, string_argument(args[1]));
  const Value counts = Value::map(node ? graph::virtual_node_counts(context.view(), id)
                                       : graph::virtual_relationship_counts(context.view(), id));
  return property_of(context, counts, string_argument(args[1]));
}

Value apoc_type(QueryContext&, Arguments args) { return Value::string(apoc_type_text(args[0])); }

Value apoc_is_type(QueryContext&, Arguments args) {
  return Value::boolean(apoc_type_text(args[0]) == string_argument(args[1]));
}

Value apoc_types(QueryContext& context, Arguments args) {
  if (args[0].is_null()) return Value::map({});
  const Value properties = properties_of(context, args[0]);
  Map out;
  for (const auto& [key, value] : properties.as_map()) out.emplace_back(key, Value::string(apoc_type_text(value)));
  return Value::map(std::move(out));
}

// Java's String.format as far as messages use it: each %d, %s ... takes the next value. A long result is cut,
// because no memory budget covers it.
std::string filled_in(std::string_view text, const List& values) {
  constexpr size_t kMaxBytes = 8192;
  std::string out;
  size_t next = 0;
  for (size_t i = 0; i < text.size() && out.size() <= kMaxBytes; ++i) {
    if (text[i] != '%') {
      out += text[i];
      continue;
    }
    while (++i < text.size() && std::string_view("-+ 0123456789,.#(").find(text[i]) != std::string_view::npos) {
    }
    if (i == text.size()) break;
    if (text[i] == '%') out += '%';
    else if (text[i] == 'n') out += '\n';
    else if (next < values.size()) {
      const Value& v = values[next++];
      out += v.type() == ValueType::kString ? std::string(v.as_string().substr(0, kMaxBytes + 1)) : graph::to_text(v);
    }
  }
  return abbreviated(out, kMaxBytes);
}

Value apoc_validate(QueryContext&, Arguments args) {
  if (args[0].is_null() || !args[0].as_boolean()) return args[0].is_null() ? Value() : Value::boolean(true);
  const std::string message(args[1].is_null() ? "" : string_argument(args[1]));
  // @neo4j/graphql recognizes its own errors by the message prefix.
  throw_error(ErrorCode::kProcedureCallFailed,
              "Failed to invoke function `apoc.util.validatePredicate`: Caused by: java.lang.RuntimeException: " +
                  filled_in(message, args[2].is_null() ? List{} : list_argument(args[2])));
}

Value apoc_convert_format(QueryContext&, Arguments args) {
  if (string_argument(args[0]).empty()) return Value();
  const DateFields fields = DatePattern(string_argument(args[1])).parse(string_argument(args[0]));
  return Value::string(DatePattern(args.size() > 2 ? string_argument(args[2]) : "yyyy-MM-dd").format(fields));
}

Value apoc_version(QueryContext&, Arguments) { return Value::string(kNeo4jVersion); }

}  // namespace

void add_apoc_functions(FunctionTable& t) {
  t.scalar("apoc.coll.toSet(coll :: LIST<ANY>) :: LIST<ANY>", "List", apoc_to_set, "A list without its duplicates.");
  t.scalar("apoc.coll.flatten(coll :: LIST<ANY>, recursive = false :: BOOLEAN) :: LIST<ANY>", "List", apoc_flatten,
           "A list with the elements of the lists in it, and of those in them if recursive.", Stability::kForever,
           true);
  t.scalar("apoc.map.clean(map :: MAP, keys :: LIST<STRING>, values :: LIST<ANY>) :: MAP", "Map", apoc_clean,
           "A map without these keys, without these values and without nulls.");
  t.scalar("apoc.any.property(thing :: ANY, key :: STRING) :: ANY", "Scalar", apoc_any_property,
           "A property of a node, a relationship or a map, virtual ones too.", Stability::kStatement);
  t.scalar("apoc.meta.cypher.type(value :: ANY) :: STRING", "Scalar", apoc_type,
           "The type of a value as APOC names it: INTEGER, DATE_TIME, LIST OF STRING.", Stability::kForever, true);
  t.scalar("apoc.meta.cypher.types(properties :: NODE | RELATIONSHIP | MAP) :: MAP", "Scalar", apoc_types,
           "The types of all properties, by name.", Stability::kStatement, true);
  t.scalar("apoc.meta.cypher.isType(value :: ANY, type :: STRING) :: BOOLEAN", "Scalar", apoc_is_type,
           "Whether apoc.meta.cypher.type gives this type.", Stability::kForever, true);
  t.scalar("apoc.util.validatePredicate(predicate :: BOOLEAN, message :: STRING, params :: LIST<ANY>) :: BOOLEAN",
           "Predicate", apoc_validate, "Fails with the message if the predicate is true; else true.",
           Stability::kForever, true);
  t.scalar(
      "apoc.date.convertFormat(temporal :: STRING, currentFormat :: STRING, convertTo = yyyy-MM-dd :: STRING) :: "
      "STRING",
      "Temporal", apoc_convert_format,
      "A date or time in another format: a name such as iso_date_time, or a pattern such as dd.MM.yyyy.");
  t.scalar("apoc.version() :: STRING", "Scalar", apoc_version, "The version of APOC whose functions these are.");
}

}  // namespace graft::cypher
