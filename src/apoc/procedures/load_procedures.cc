// apoc.load.json and apoc.load.jsonArray, from the same places as LOAD CSV.
#include <algorithm>

#include "apoc/functions/json_value.h"
#include "apoc/procedures/support.h"
#include "cypher/runtime/import_file.h"

namespace graft::cypher {
namespace {

using graph::Value;
using graph::ValueType;

// source: a URL, a name in the import directory, or the bytes themselves.
graph::List load_json_values(QueryContext& context, const Value& source) {
  context.refuse_briefly();
  if (source.is_null()) return {};
  if (source.type() == ValueType::kBytes) return values_of_json(context, source.as_bytes());
  if (source.type() != ValueType::kString) throw_type("String or ByteArray", source);
  std::string url(source.as_string());
  if (url.find(':') == std::string::npos) url = "file:///" + url;
  const ImportFile opened = open_import(context, "apoc.load.json", url);
  const uint64_t size = unwrap(opened.file->size());
  context.room_for(size);
  std::string text(size, '\0');
  if (const Status read = opened.file->read_at(0, text.data(), size); !read.ok())
    throw_error(ErrorCode::kExternalResource,
                "Couldn't load the external resource at: " + url + " (" + read.error().message + ")");
  return values_of_json(context, text, url);
}

// What the path selects in each value of the source.
graph::List json_to_load(const ProcedureCall& call) {
  graph::List values;
  try {
    values = load_json_values(call.query, call.arguments[0]);
  } catch (const QueryError& error) {
    const bool of_source = error.code == ErrorCode::kExternalResource || error.code == ErrorCode::kArgument;
    if (!of_source || ApocConfig(call.arguments[2]).flag("failOnError", true)) throw;
  }
  if (call.arguments[1].is_null()) return values;
  for (Value& value : values) value = json_path(call.query, value, call.arguments[1].as_string());
  return values;
}

// A row is a map: an object, each object of an array, or {result: any other array}.
std::unique_ptr<ProcedureRows> load_json(const ProcedureCall& call) {
  std::vector<Row> rows;
  for (const Value& value : json_to_load(call)) {
    const std::span<const Value> items = value.type() == ValueType::kList ? value.items() : std::span(&value, 1);
    WorkMeter::steps(items.size());
    if (std::ranges::all_of(items, [](const Value& item) { return item.type() == ValueType::kMap; })) {
      for (const Value& item : items) rows.push_back({item});
    } else if (value.type() == ValueType::kList) {
      rows.push_back({Value::map({{"result", value}})});
    } else if (ApocConfig(call.arguments[2]).flag("failOnError", true)) {
      fail_procedure("apoc.load.json", "Incompatible Type " + std::string(graph::type_name(value.type())) +
                                           ": the value must be an object or an array");
    }
  }
  return make_rows(std::move(rows));
}

std::unique_ptr<ProcedureRows> load_json_array(const ProcedureCall& call) {
  std::vector<Row> rows;
  for (const Value& value : json_to_load(call)) {
    for (const Value& item : value.type() == ValueType::kList ? value.items() : std::span(&value, 1)) {
      call.query.tick();
      rows.push_back({item});
    }
  }
  return make_rows(std::move(rows));
}

}  // namespace

void add_apoc_load_procedures(ProcedureRegistry& r) {
  const ProcedureInput path{"path", "STRING?", Value::string("")}, config{"config", "MAP", Value::map({})};
  r.add({.name = "apoc.load.json",
         .inputs = {{"urlOrKeyOrBinary", "ANY", {}}, path, config},
         .outputs = {{"value", "MAP"}},
         .takes_long = true,
         .description = "The objects in a JSON file.",
         .call = load_json});
  r.add({.name = "apoc.load.jsonArray",
         .inputs = {{"url", "STRING", {}}, path, config},
         .outputs = {{"value", "ANY"}},
         .takes_long = true,
         .description = "The elements of the array in a JSON file.",
         .call = load_json_array});
}

}  // namespace graft::cypher
