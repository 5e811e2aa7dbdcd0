// TuGraph's db.plugin.*. The plugins are built in: uploaded code is never stored or run.

#include <absl/cleanup/cleanup.h>
#include <fmt/format.h>

#include <algorithm>

#include "cypher/procedures/builtin.h"
#include "graph/value/json_text.h"
#include "tugraph/plugins.h"
#include "tugraph/tugraph_procedures.h"

namespace graft::cypher {
namespace {

using graph::Value;

constexpr std::string_view kInsteadOfUploads =
    "Graft never runs or stores uploaded code: write a named procedure in Cypher, with apoc.custom.installProcedure.";

// The plugins of the type in the call's first argument.
std::span<const Plugin> plugins_of_type(const ProcedureCall& call) {
  const std::string_view type = call.arguments[0].as_string();
  if (type == "CPP") return builtin_plugins();
  if (type != "PY") throw_error(ErrorCode::kArgument, "plugin_type must be 'CPP' or 'PY'.");
  return {};
}

const Plugin* find_plugin(const ProcedureCall& call) {
  const std::span<const Plugin> plugins = plugins_of_type(call);
  const auto found = std::ranges::find(plugins, call.arguments[1].as_string(), &Plugin::name);
  return found == plugins.end() ? nullptr : &*found;
}

const Plugin& named_plugin(const ProcedureCall& call) {
  if (const Plugin* plugin = find_plugin(call)) return *plugin;
  throw_error(ErrorCode::kArgument,
              fmt::format("There is no plugin '{:.100}' of this type. db.plugin.listPlugin lists the built-in ones. {}",
                          call.arguments[1].as_string(), kInsteadOfUploads));
}

Row plugin_row(const Plugin& plugin) {
  return {tugraph_json_text(
      Value::map({{"name", Value::string(plugin.name)},
                  {"description", Value::string(fmt::format("{}, built into Graft", plugin.description))},
                  {"read_only", Value::boolean(plugin.read_only)},
                  {"code_type", Value::string("so")},
                  {"signature", Value::string("")},
                  {"version", Value::string("v1")}}))};
}

std::unique_ptr<ProcedureRows> list_plugins(const ProcedureCall& call) {
  const std::string_view version = call.arguments[1].as_string();
  if (version != "v1" && version != "v2" && version != "any")
    throw_error(ErrorCode::kArgument, "plugin_version must be 'v1', 'v2' or 'any'.");
  std::vector<Row> rows;
  for (const Plugin& plugin : plugins_of_type(call))
    if (version != "v2") rows.push_back(plugin_row(plugin));
  return make_rows(std::move(rows));
}

Value plugin_parameters(QueryContext& query, std::string_view text) {
  constexpr size_t kMaxValues = 100;
  if (text.empty()) return Value::map({});
  query.room_for(text.size());
  Value parameters = unwrap(graph::read_json(text, {.subject = "param", .max_values = kMaxValues}));
  if (parameters.type() != graph::ValueType::kMap) throw_error(ErrorCode::kArgument, "param must be a JSON object.");
  return parameters;
}

std::unique_ptr<ProcedureRows> call_plugin(const ProcedureCall& call) {
  constexpr double kLongestTimeoutS = 1e9;
  QueryContext& query = call.query;
  const Plugin& plugin = named_plugin(call);
  const double timeout_s = call.arguments[3].as_float();
  if (!(timeout_s >= 0)) throw_error(ErrorCode::kArgument, "timeout must be a number of seconds, or 0 for no limit.");
  query.refuse_briefly();
  const env::Duration own = query.deadline();
  const absl::Cleanup restore = [&] { query.set_deadline(own); };
  if (timeout_s > 0) {
    const std::chrono::duration<double> timeout(std::min(timeout_s, kLongestTimeoutS));
    const env::Duration end = query.monotonic() + std::chrono::ceil<env::Duration>(timeout);
    if (own == env::Duration(0) || end < own) query.set_deadline(end);
  }
  const Value parameters = plugin_parameters(query, call.arguments[2].as_string());
  return make_rows({{tugraph_json_text(Value::map(run_plugin(plugin, query, parameters)))}});
}

std::unique_ptr<ProcedureRows> refuse_upload(const ProcedureCall& call) {
  const Plugin* plugin = find_plugin(call);
  const std::string cause =
      plugin == nullptr
          ? "The upload was discarded."
          : fmt::format("The plugin '{}' already exists, built in, and the upload was discarded.", plugin->name);
  throw_error(ErrorCode::kUnsupported, fmt::format("{} {}", cause, kInsteadOfUploads));
}

std::unique_ptr<ProcedureRows> refuse_plugin_deletion(const ProcedureCall& call) {
  throw_error(ErrorCode::kUnsupported,
              fmt::format("The plugin '{}' is built into Graft, and cannot be deleted.", named_plugin(call).name));
}

}  // namespace

void add_plugin_procedures(ProcedureRegistry& registry) {
  const ProcedureInput type{"plugin_type", "STRING", {}}, name{"plugin_name", "STRING", {}};
  const std::vector<ProcedureOutput> description{{"plugin_description", "STRING"}};
  const Value no = Value::boolean(false), empty = Value::string("");
  registry.add_reading("db.plugin.listPlugin", {type, {"plugin_version", "STRING", Value::string("any")}}, description,
                       "The built-in plugins, each as JSON. All have the type CPP and the version v1.", list_plugins,
                       {Effect::kAsksMember});
  registry.add_reading("db.plugin.getPluginInfo", {type, name, {"show_code", "BOOLEAN", no}}, description,
                       "One built-in plugin, as JSON. It has no code to show.",
                       [](const ProcedureCall& call) { return make_rows({plugin_row(named_plugin(call))}); },
                       {Effect::kAsksMember});
  registry.add({.name = "db.plugin.callPlugin",
                .inputs = {type,
                           name,
                           {"param", "STRING", empty},
                           {"timeout", "FLOAT", Value::floating(0)},
                           {"in_process", "BOOLEAN", no}},
                .outputs = {{"result", "STRING"}},
                .mode = ProcedureMode::kWrite,
                .takes_long = true,
                .eager = true,
                .estimated_rows = 1,
                .description = "Runs a built-in plugin. param and result are JSON, and timeout is in seconds.",
                .call = call_plugin});
  registry.add_reading("db.plugin.loadPlugin",
                       {type,
                        name,
                        {"plugin_content", "ANY", empty},
                        {"code_type", "STRING", empty},
                        {"plugin_description", "STRING", empty},
                        {"read_only", "BOOLEAN", no},
                        {"version", "STRING", empty}},
                       {}, "Always fails, because Graft never runs or stores uploaded code.", refuse_upload,
                       {Effect::kAsksMember});
  registry.add_reading("db.plugin.deletePlugin", {type, name}, {}, "Always fails, because all plugins are built in.",
                       refuse_plugin_deletion, {Effect::kAsksMember});
}

}  // namespace graft::cypher
