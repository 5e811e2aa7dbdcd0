// APOC's procedures that compute with values: apoc.coll, apoc.text, apoc.convert.setJsonProperty and apoc.help.
#include <fmt/format.h>

#include "apoc/functions/helpers.h"
#include "apoc/functions/json_value.h"
#include "apoc/procedures/definition.h"
#include "cypher/functions/unicode.h"
#include "cypher/procedures/builtin.h"
#include "cypher/procedures/entity_changes.h"

namespace graft::cypher {
namespace apoc {
namespace {

template <ScalarFunction function>
Rows rows_of_list(const ProcedureCall& call) {
  return row_for_each(call.query, function(call.query, call.arguments));
}

// Unlike the function, the procedure returns the first list's items even if the second list is empty.
Value zip_for_rows(QueryContext& context, Arguments args) {
  const Value lists[] = {args[0], args[1].list_size() == 0 ? Value::list({Value()}) : args[1]};
  return zip_lists(context, lists);
}

Value split_list(QueryContext& context, Arguments args) {
  List parts, part;
  for (const Value& item : args[0].items()) {
    context.tick();
    if (!equivalent(item, args[1])) push(context, item, &part);
    else if (!part.empty()) push(context, Value::list(std::exchange(part, {})), &parts);
  }
  if (!part.empty()) parts.push_back(Value::list(std::move(part)));
  return make_list(std::move(parts));
}

// apoc.coll.elements has ten columns for each of these endings, such as _1s to _10s.
constexpr int64_t kElementColumns = 10;
constexpr std::pair<const char*, const char*> kElementTypes[] = {
    {"", "ANY"},        {"s", "STRING"}, {"i", "INTEGER"}, {"f", "FLOAT"},        {"b", "BOOLEAN"},
    {"l", "LIST<ANY>"}, {"m", "MAP"},    {"n", "NODE"},    {"r", "RELATIONSHIP"}, {"p", "PATH"}};

Value element_as(QueryContext& context, const Value& item, std::string_view type) {
  if (item.is_number() && (type == "INTEGER" || type == "FLOAT"))
    return call_function(context, type == "FLOAT" ? "toFloat" : "toIntegerOrNull", {item});
  if (type == "MAP") return any_properties(context, item);
  return (type_mask(item.type()) & declared_mask(type)) != 0 ? item : Value();
}

Rows list_elements(const ProcedureCall& call) {
  const auto size = static_cast<int64_t>(call.arguments[0].list_size());
  const int64_t limit = call.arguments[1].as_integer(),
                offset = std::clamp<int64_t>(call.arguments[2].as_integer(), 0, size);
  const int64_t count = std::min({size - offset, limit < 0 ? size : limit, kElementColumns});
  Row row;
  for (const auto& [ending, type] : kElementTypes) {
    for (int64_t i = 0; i < kElementColumns; ++i)
      row.push_back(i < count ? element_as(call.query, call.arguments[0].list_item(offset + i), type) : Value());
  }
  row.push_back(Value::integer(count));
  return make_rows({row});
}

Rows phonetic_delta(const ProcedureCall& call) {
  const std::string a = soundex(call.query, call.arguments[0].as_string());
  const std::string b = soundex(call.query, call.arguments[1].as_string());
  size_t same = 0;
  for (size_t i = 0; i < std::min(a.size(), b.size()); ++i) same += a[i] == b[i] ? 1 : 0;
  return make_rows({{Value::string(a), Value::string(b), count_value(same)}});
}

Rows set_json_property(const ProcedureCall& call) {
  const Value json = Value::string(json_of_value(call.query, call.arguments[2]));
  for (const graph::NodeId id : nodes_in(call, call.arguments[0]))
    set_properties(call, Value::node(id), {{std::string(call.arguments[1].as_string()), json}});
  return make_rows({});
}

// A final + also searches the descriptions.
Rows help(const ProcedureCall& call) {
  const ProcedureRegistry& registry = *call.query.options().procedures;
  call.query.reads(string_at(call.arguments, 0, "").size());
  std::string wanted = to_lower(trim(string_at(call.arguments, 0, ""), TrimSide::kBoth));
  const bool in_text = wanted.ends_with('+');
  if (in_text) wanted.pop_back();
  std::vector<Row> rows;
  const auto add = [&](std::string_view type, const auto& info) {
    const auto has_it = [&](const std::string& text) { return to_lower(text).find(wanted) != std::string::npos; };
    if (!info.name.starts_with("apoc.") || !(has_it(info.name) || (in_text && has_it(info.description)))) return;
    rows.push_back({Value::string(type), Value::string(info.name), Value::string(info.description),
                    Value::string(info.signature), Value(), Value(), Value::boolean(true), Value::boolean(false)});
  };
  for (const ProcedureInfo* procedure : registry.all()) add("procedure", *procedure);
  for (const FunctionInfo* function : registry.functions()) add("function", *function);
  return make_rows(std::move(rows));
}

void add_list_procedures(ProcedureRegistry& r) {
  const ProcedureInput coll{"coll", "LIST<ANY>", {}};
  const std::vector<ProcedureOutput> value{{"value", "LIST<ANY>"}};
  r.add_reading("apoc.coll.partition", {coll, {"batchSize", "INTEGER", {}}}, value,
                "A list cut into lists of a size, one per row.", rows_of_list<partition_list>);
  r.add_reading("apoc.coll.split", {coll, {"value", "ANY", {}}}, value,
                "The parts of a list between the occurrences of a value, one per row.", rows_of_list<split_list>);
  r.add_reading("apoc.coll.pairWithOffset", {coll, {"offset", "INTEGER", {}}}, value,
                "Each element in a pair with the one at an offset from it, one per row.",
                rows_of_list<pair_with_offset>);
  r.add_reading("apoc.coll.zipToRows", {{"list1", "LIST<ANY>", {}}, {"list2", "LIST<ANY>", {}}}, value,
                "Each element of the first list in a pair with that of the second, one per row.",
                rows_of_list<zip_for_rows>);
  std::vector<ProcedureOutput> elements;
  for (const auto& [ending, type] : kElementTypes)
    for (int64_t i = 1; i <= kElementColumns; ++i) elements.push_back({fmt::format("_{}{}", i, ending), type});
  elements.push_back({"elements", "INTEGER"});
  r.add_reading("apoc.coll.elements",
                {coll, {"limit", "INTEGER", Value::integer(-1)}, {"offset", "INTEGER", Value::integer(0)}}, elements,
                "Up to ten elements of a list as columns, also by type.", list_elements);
}

}  // namespace
}  // namespace apoc

void add_apoc_value_procedures(ProcedureRegistry& r) {
  apoc::add_list_procedures(r);
  r.add_reading("apoc.text.phoneticDelta", {{"text1", "STRING", {}}, {"text2", "STRING", {}}},
                {{"phonetic1", "STRING"}, {"phonetic2", "STRING"}, {"delta", "INTEGER"}},
                "The Soundex codes of two texts, and in how many places they agree.", apoc::phonetic_delta);
  r.add_reading("apoc.help", {{"proc", "STRING?", {}}},
                {{"type", "STRING"},
                 {"name", "STRING"},
                 {"text", "STRING"},
                 {"signature", "STRING"},
                 {"roles", "LIST<STRING>"},
                 {"writes", "BOOLEAN"},
                 {"core", "BOOLEAN"},
                 {"isDeprecated", "BOOLEAN"}},
                "APOC's procedures and functions whose name has a text; with a final +, also their description.",
                apoc::help);
  ProcedureInfo set;
  set.name = "apoc.convert.setJsonProperty";
  set.inputs = {{"node", "NODE", {}}, {"key", "STRING", {}}, {"value", "ANY", {}}};
  set.mode = ProcedureMode::kWrite;
  set.description = "Sets a property to a value as JSON.";
  set.call = apoc::set_json_property;
  r.add(std::move(set));
}

}  // namespace graft::cypher
