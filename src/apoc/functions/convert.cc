// apoc.convert and apoc.json.
#include "apoc/functions/helpers.h"
#include "apoc/functions/json_value.h"
#include "base/utf8.h"

namespace graft::cypher::apoc {
namespace {

// Parses the first JSON value of `text`, and applies the JSONPath args[at] with the options args[at + 1], if given.
Value selected_json(QueryContext& context, const Value& text, Arguments args, size_t at) {
  if (text.is_null()) return {};
  const List values = values_of_json(context, string_argument(text));
  if (values.empty()) return {};
  bool missing_as_null = value_at(args, at + 1).is_null(), always_list = false;
  for (const Value& option : items_at(args, at + 1)) {
    const std::string_view name = string_argument(option);
    if (name == "DEFAULT_PATH_LEAF_TO_NULL") missing_as_null = true;
    else if (name == "ALWAYS_RETURN_LIST") always_list = true;
    else if (name != "SUPPRESS_EXCEPTIONS")
      throw_error(ErrorCode::kArgument, "The path option '" + abbreviated(name, 100) +
                                            "' is not supported: use ALWAYS_RETURN_LIST, DEFAULT_PATH_LEAF_TO_NULL or "
                                            "SUPPRESS_EXCEPTIONS");
  }
  return json_path(context, values[0], string_at(args, at, ""), {missing_as_null, always_list});
}

template <ValueType type>
Value of_type(Value value) {
  if (!value.is_null() && value.type() != type)
    throw_error(ErrorCode::kArgument, "The JSON value must be " +
                                          std::string(type == ValueType::kMap ? "an object" : "an array") +
                                          ", but is of type " + std::string(graph::type_name(value.type())));
  return value;
}

Value json_any(QueryContext& context, Arguments args) { return selected_json(context, args[0], args, 1); }
template <ValueType type>
Value json_typed(QueryContext& context, Arguments args) {
  return of_type<type>(json_any(context, args));
}

Value json_property(QueryContext& context, Arguments args) {
  if (any_null(args.first(2))) return {};
  return selected_json(context, option_of(any_properties(context, args[0]), args[1].as_string()), args, 2);
}
Value json_property_map(QueryContext& context, Arguments args) {
  return of_type<ValueType::kMap>(json_property(context, args));
}

Value convert_to_json(QueryContext& context, Arguments args) { return Value::string(json_of_value(context, args[0])); }

Value convert_to_sorted_json(QueryContext& context, Arguments args) {
  const JsonKeys keys = boolean_at(args, 1, true) ? JsonKeys::kSortedIgnoringCase : JsonKeys::kSorted;
  return Value::string(json_of_value(context, map_of(context, args[0]), keys));
}

Value convert_to_list(QueryContext& context, Arguments args) {
  const Value value = bytes_as_list(context, args[0]);
  return value.type() == ValueType::kList ? value : make_list({value});
}

Value convert_to_map(QueryContext& context, Arguments args) { return any_properties(context, args[0]); }

template <ValueType type>
Value convert_to(QueryContext&, Arguments args) {
  return args[0].type() == type ? args[0] : Value();
}

template <ValueType type>
Value convert_each_to(QueryContext& context, Arguments args) {
  List out;
  for (const Value& item : args[0].type() == ValueType::kList ? args[0].items() : args)
    push(context, item.type() == type ? item : Value(), &out);
  return Value::list(std::move(out));
}

}  // namespace

void add_convert_functions(FunctionTable& table) {
  add_functions(
      table, "Scalar",
      {{"convert.fromJsonList(list :: STRING, path = '' :: STRING, pathOptions = null :: LIST<STRING>) :: LIST<ANY>",
        json_typed<ValueType::kList>, "The list in a JSON text, or at a JSON path in it.", kSeesNull},
       {"convert.fromJsonMap(map :: STRING, path = '' :: STRING, pathOptions = null :: LIST<STRING>) :: MAP",
        json_typed<ValueType::kMap>, "The map in a JSON text, or at a JSON path in it.", kSeesNull},
       {"json.path(json :: STRING, path = $ :: STRING, pathOptions = null :: LIST<STRING>) :: ANY", json_any,
        "What a JSON path selects in a JSON text.", kSeesNull},
       {"convert.getJsonProperty(node :: NODE, key :: STRING, path = '' :: STRING, pathOptions = null :: "
        "LIST<STRING>) :: ANY",
        json_property, "The value of a property that holds JSON.", kSeesNull | kReadsEntity},
       {"convert.getJsonPropertyMap(node :: NODE, key :: STRING, path = '' :: STRING, pathOptions = null :: "
        "LIST<STRING>) :: MAP",
        json_property_map, "The map in a property that holds JSON.", kSeesNull | kReadsEntity},
       {"convert.toJson(value :: ANY) :: STRING", convert_to_json, "A value as JSON.", kSeesNull | kReadsEntity},
       {"convert.toSortedJsonMap(value :: ANY, ignoreCase = true :: BOOLEAN) :: STRING", convert_to_sorted_json,
        "A map, or the properties of an entity, as JSON with sorted keys.", kReadsEntity},
       {"convert.toList(value :: ANY) :: LIST<ANY>", convert_to_list, "A list itself, any other value in a list."},
       {"convert.toMap(map :: ANY) :: MAP", convert_to_map, "A map itself, or the properties of an entity; else null.",
        kReadsEntity},
       {"convert.toNode(node :: ANY) :: NODE", convert_to<ValueType::kNode>, "A node itself; else null."},
       {"convert.toRelationship(rel :: ANY) :: RELATIONSHIP", convert_to<ValueType::kRelationship>,
        "A relationship itself; else null."},
       {"convert.toNodeList(list :: ANY) :: LIST<ANY>", convert_each_to<ValueType::kNode>,
        "A list with null for all but its nodes."},
       {"convert.toRelationshipList(relList :: ANY) :: LIST<ANY>", convert_each_to<ValueType::kRelationship>,
        "A list with null for all but its relationships."}});
}

}  // namespace graft::cypher::apoc
