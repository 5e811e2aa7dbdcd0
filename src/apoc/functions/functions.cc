// APOC's functions, with its names, arguments and results: those about types and checks, and the list of all families.
#include "apoc/functions/helpers.h"
#include "apoc/functions/types.h"
#include "base/utf8.h"
#include "base/version.h"
#include "cypher/functions/entities.h"
#include "cypher/functions/function_helpers.h"

namespace graft::cypher {
namespace {

using graph::List;
using graph::Map;
using graph::Value;
using graph::ValueType;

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
  throw QueryError{ErrorCode::kProcedureCallFailed,
                   "Failed to invoke function `apoc.util.validatePredicate`: Caused by: java.lang.RuntimeException: " +
                       filled_in(message, args[2].is_null() ? List{} : list_argument(args[2])),
                   std::nullopt, ErrorCode::kConstraintViolation};
}

Value apoc_version(QueryContext&, Arguments) { return Value::string(kNeo4jVersion); }

void add_type_functions(FunctionTable& t) {
  t.scalar("apoc.meta.cypher.type(value :: ANY) :: STRING", "Scalar", apoc_type,
           "The type of a value as APOC names it: INTEGER, DATE_TIME, LIST OF STRING.", kPure, true);
  t.scalar("apoc.meta.cypher.types(properties :: NODE | RELATIONSHIP | MAP) :: MAP", "Scalar", apoc_types,
           "The types of all properties, by name.", kReadsProperties, true);
  t.scalar("apoc.meta.cypher.isType(value :: ANY, type :: STRING) :: BOOLEAN", "Scalar", apoc_is_type,
           "Whether apoc.meta.cypher.type gives this type.", kPure, true);
  // Volatile, since it is called for its failure: no plan may spare a call, or add one.
  t.scalar("apoc.util.validatePredicate(predicate :: BOOLEAN, message :: STRING, params :: LIST<ANY>) :: BOOLEAN",
           "Predicate", apoc_validate, "Fails with the message if the predicate is true; else true.", kVolatile, true);
  t.scalar("apoc.version() :: STRING", "Scalar", apoc_version, "The version of APOC whose functions these are.");
}

}  // namespace

const FunctionTable& apoc::function_table() {
  static const FunctionTable* const table = [] {
    auto* t = new FunctionTable();
    for (const auto add :
         {add_coll_functions,        add_coll_set_functions,    add_coll_order_functions,   add_map_functions,
          add_map_tree_functions,    add_text_functions,        add_text_case_functions,    add_text_distance_functions,
          add_text_format_functions, add_text_regex_functions,  add_encoding_functions,     add_convert_functions,
          add_date_functions,        add_entity_functions,      add_math_functions,         add_aggregations,
          add_type_functions,        add_number_functions,      add_exact_number_functions, add_metaphone_function,
          add_fingerprint_functions, add_compression_functions, add_trigger_functions,      add_xml_function})
      t->family(add, kPure);
    t->family(add_graph_functions, {GraphReach::kRelationships, Stability::kStatement, false});
    t->family(add_nested_cypher_functions, kAnyEffects);
    return t;
  }();
  return *table;
}

}  // namespace graft::cypher
