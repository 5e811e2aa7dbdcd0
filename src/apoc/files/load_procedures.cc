// apoc.load.json and apoc.load.jsonArray, from the same places as LOAD CSV.
#include <algorithm>

#include "apoc/files/contents.h"
#include "apoc/files/load_csv.h"
#include "apoc/functions/json_value.h"

namespace graft::cypher {
namespace {

using graph::Value;
using graph::ValueType;

// Returns the result of the JSON path for each value in the source.
graph::List json_to_load(const ProcedureCall& call) {
  graph::List values;
  const Value& source = call.arguments[0];
  if (source.is_null()) return values;
  const ApocConfig config(call.arguments[2]);
  try {
    values = values_of_json(call.query, apoc::read_source(call.query, "apoc.load.json", source, config),
                            source.type() == ValueType::kString ? source.as_string() : "The text");
  } catch (const QueryError& error) {
    if (!apoc::is_ignored(error, config)) throw;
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

// import_hosts allows downloads. It does not allow requests that could change something on those hosts.
std::unique_ptr<ProcedureRows> load_json_params(const ProcedureCall& call) {
  const Row& a = call.arguments;
  if (!a[1].as_map().empty() || !a[2].is_null())
    throw_error(ErrorCode::kArgument,
                "Graft sends no headers and no payload: call the service from the application, and pass its answer as "
                "a parameter");
  return apoc::delegate(call, "apoc.load.json", {a[0], a[3], a[4]});
}

}  // namespace

void add_apoc_load_procedures(ProcedureRegistry& r) {
  apoc::add_load_csv_procedure(r);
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
  apoc::add_procedures(
      r, {{"load.jsonParams(urlOrKeyOrBinary :: ANY, headers :: MAP, payload :: STRING?, path = '' :: STRING, config = "
           "{} :: MAP) :: (value :: MAP)",
           load_json_params, "apoc.load.json; the headers and the payload must be null.", apoc::kTakesLong}});
}

}  // namespace graft::cypher
