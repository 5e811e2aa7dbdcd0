#include "server/http/rest_request.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <span>
#include <vector>

#include "graph/value/json_text.h"
#include "server/http/query_api.h"

namespace graft::server {
namespace {

using graph::Value;
using graph::ValueType;

struct KnownRestRoute {
  std::string_view method;
  std::string_view pattern;  // of the path; see rest_pattern()
  RestRoute::Kind kind;
  RestShape shape = RestShape::kTable;
  std::string_view statement = {};
};
constexpr KnownRestRoute kRestRoutes[] = {
    {"POST", "/login", RestRoute::Kind::kLogin},
    {"POST", "/refresh", RestRoute::Kind::kRefresh},
    {"POST", "/logout", RestRoute::Kind::kLogout},
    {"POST", "/cypher", RestRoute::Kind::kCypher},
    {"GET", "/info/ha_state", RestRoute::Kind::kHaState},
    {"GET", "/info", RestRoute::Kind::kFixedStatement, RestShape::kSettings, "CALL dbms.system.info()"},
    {"GET", "/db", RestRoute::Kind::kFixedStatement, RestShape::kGraphs, "CALL dbms.graph.listGraphs()"},
    {"GET", "/db/*/cpp_plugin", RestRoute::Kind::kFixedStatement, RestShape::kArray,
     "CALL db.plugin.listPlugin($type)"},
    {"POST", "/db/*/cpp_plugin", RestRoute::Kind::kLoadPlugin, RestShape::kTable,
     "CALL db.plugin.loadPlugin($type, $name)"},
    {"GET", "/db/*/cpp_plugin/*", RestRoute::Kind::kFixedStatement, RestShape::kDocument,
     "CALL db.plugin.getPluginInfo($type, $name)"},
    {"POST", "/db/*/cpp_plugin/*", RestRoute::Kind::kCallPlugin, RestShape::kResult,
     "CALL db.plugin.callPlugin($type, $name, $data)"},
    {"DELETE", "/db/*/cpp_plugin/*", RestRoute::Kind::kFixedStatement, RestShape::kTable,
     "CALL db.plugin.deletePlugin($type, $name)"},
};

// TuGraph's other routes, each with everything below it. The first match counts.
constexpr std::pair<std::string_view, std::string_view> kRestReplacements[] = {
    {"/db/*/node", "send MATCH, CREATE, SET or DELETE to POST /cypher"},
    {"/db/*/relationship", "send MATCH, CREATE, SET or DELETE to POST /cypher"},
    {"/db/*/misc", "send CALL db.subgraph(...) to POST /cypher"},
    {"/db/*/label", "send CALL db.createLabel(...) or db.getLabelSchema(...) to POST /cypher"},
    {"/db/*/schema", "send CALL db.createLabel(...) or dbms.graph.getGraphSchema() to POST /cypher"},
    {"/db/*/index", "send CALL db.addIndex(...) or db.indexes() to POST /cypher"},
    {"/db/*/import", "use lgraph_import --online, or send CALL db.upsertVertex(...) to POST /cypher"},
    {"/db/*/export", "use lgraph_export"},
    {"/import", "use lgraph_import --online, or send CALL db.upsertVertex(...) to POST /cypher"},
    {"/user", "send CALL dbms.security.* to POST /cypher"},
    {"/role", "send CALL dbms.security.* to POST /cypher"},
    {"/acl", "send CALL dbms.security.* to POST /cypher"},
    {"/task", "send CALL dbms.task.listTasks() to POST /cypher"},
    {"/config", "send SHOW SETTINGS to POST /cypher"},
    {"/info", "use GET /metrics or /health/leader, or send SHOW SERVERS to POST /cypher"},
    {"/gql", "send Cypher to POST /cypher"},
    {"/LGraphHttpService", "use POST /login and POST /cypher"},
    {"/update_token_time", "use POST /refresh, since tokens always last 24 hours"},
    {"/get_token_time", "use POST /refresh, since tokens always last 24 hours"},
};

// The path with * for the names of a graph and a plugin, and with one spelling for both types of plugins.
std::string rest_pattern(std::span<const std::string> segments) {
  const bool of_graph = !segments.empty() && segments[0] == "db";
  std::string pattern;
  for (size_t i = 0; i < segments.size(); ++i) {
    pattern += '/';
    if (of_graph && (i == 1 || i == 3)) pattern += '*';
    else if (segments[i].contains('/')) pattern += '?';  // an escaped slash separates nothing
    else pattern += segments[i] == "python_plugin" ? "cpp_plugin" : segments[i];
  }
  return pattern;
}

Error missing_rest_route(std::string_view replacement) {
  return {ErrorCode::kRequestInvalid, fmt::format("Graft lacks this route of TuGraph: {}.", replacement)};
}

Result<Value> read_rest_object(std::string_view body, size_t max_values) {
  GRAFT_TRY_ASSIGN(Value object, graph::read_json(body, {"The body", ErrorCode::kRequestInvalid, max_values}));
  if (object.type() != ValueType::kMap) return Error{ErrorCode::kRequestInvalid, "The body must be a JSON object."};
  return object;
}

const Value* given_field(const Value& object, std::string_view name) {
  const Value* value = object.find(name);
  return value == nullptr || value->is_null() ? nullptr : value;
}

// Without `otherwise`, the field is mandatory.
Result<std::string_view> text_field(const Value& object, std::string_view name,
                                    std::optional<std::string_view> otherwise = {}) {
  const Value* value = given_field(object, name);
  if (value == nullptr && otherwise) return *otherwise;
  if (value != nullptr && value->type() == ValueType::kString) return value->as_string();
  return Error{ErrorCode::kRequestInvalid, fmt::format("The body must have a text as its '{}'.", name)};
}

Status read_rest_timeout(const Value& object, RestQuery* query) {
  constexpr double kLongestS = 366.0 * 24 * 3600;
  const Value* seconds = given_field(object, "timeout");
  if (seconds == nullptr) return {};
  if (!seconds->is_number() || !(seconds->as_number() >= 0))
    return Error{ErrorCode::kRequestInvalid, "'timeout' must be a number of seconds, or 0 for no limit."};
  const auto ms = static_cast<int64_t>(std::ceil(1000 * std::min(seconds->as_number(), kLongestS)));
  if (ms > 0) query->extra.emplace_back("tx_timeout", Value::integer(ms));
  return {};
}

Result<RestQuery> read_rest_cypher(const Value& object) {
  GRAFT_TRY_ASSIGN(const std::string_view script, text_field(object, "script"));
  GRAFT_TRY_ASSIGN(const std::string_view graph, text_field(object, "graph", ""));
  RestQuery query{.text = std::string(script)};
  if (!graph.empty()) query.extra.emplace_back("db", Value::string(graph));
  GRAFT_TRY(read_rest_timeout(object, &query));
  const Value* parameters = given_field(object, "parameters");
  if (parameters == nullptr) return query;
  const Error wrong{ErrorCode::kRequestInvalid,
                    R"('parameters' must be an object whose keys begin with $: {"$name": 1}.)"};
  if (parameters->type() != ValueType::kMap) return wrong;
  for (const auto& [key, value] : parameters->as_map()) {
    if (!std::string_view(key).starts_with('$')) return wrong;
    query.parameters.emplace_back(std::string_view(key).substr(1), value);
  }
  return query;
}

}  // namespace

std::optional<Result<RestRoute>> read_rest_route(std::string_view method, std::string_view path) {
  const std::optional<std::vector<std::string>> segments = path_segments(path);
  if (!segments) return std::nullopt;
  const std::string pattern = rest_pattern(*segments);
  std::string methods;
  for (const KnownRestRoute& known : kRestRoutes) {
    if (known.pattern != pattern) continue;
    methods += fmt::format("{}{}", methods.empty() ? "" : ", ", known.method);
    if (known.method != method) continue;
    RestRoute route{known.kind, known.shape, known.statement};
    if (segments->size() < 3) return route;
    route.graph = (*segments)[1];
    route.plugin_type = (*segments)[2] == "cpp_plugin" ? "CPP" : "PY";
    if (segments->size() == 4) route.plugin = segments->back();
    return route;
  }
  // py2neo probes /db/data/ for an old Neo4j, and needs the status 404.
  if (pattern == "/db/*" && path.ends_with('/')) return std::nullopt;
  if (pattern == "/db" || pattern == "/db/*")
    return missing_rest_route("use GET /db, or send CALL dbms.graph.* to POST /cypher");
  if (!methods.empty()) return Error{ErrorCode::kRequestInvalid, fmt::format("This path takes {}.", methods)};
  for (const auto& [prefix, replacement] : kRestReplacements) {
    if (pattern.starts_with(prefix) && (pattern.size() == prefix.size() || pattern[prefix.size()] == '/'))
      return missing_rest_route(replacement);
  }
  return std::nullopt;
}

Result<RestCredentials> read_rest_login(std::string_view body) {
  // The parser's own error could quote a part of the password.
  const Result<Value> object = read_rest_object(body, SIZE_MAX);
  if (!object.ok())
    return Error{ErrorCode::kRequestInvalid, "The body must be a JSON object with 'user' and 'password'."};
  GRAFT_TRY_ASSIGN(const std::string_view user, text_field(*object, "user"));
  GRAFT_TRY_ASSIGN(const std::string_view password, text_field(*object, "password"));
  return RestCredentials{std::string(user), password};
}

Result<RestQuery> read_rest_query(const RestRoute& route, std::string_view body, size_t max_values) {
  using enum RestRoute::Kind;
  GRAFT_TRY_ASSIGN(const Value object, read_rest_object(route.kind == kFixedStatement ? "{}" : body, max_values));
  if (route.kind == kCypher) return read_rest_cypher(object);
  GRAFT_CHECK(!route.statement.empty());
  std::string_view name = route.plugin;
  if (route.kind == kLoadPlugin) {
    GRAFT_TRY_ASSIGN(name, text_field(object, "name", ""));
  }
  GRAFT_TRY_ASSIGN(const std::string_view data, text_field(object, "data", ""));
  RestQuery query{
      std::string(route.statement),
      {{"type", Value::string(route.plugin_type)}, {"name", Value::string(name)}, {"data", Value::string(data)}},
      {{"db", Value::string(route.graph)}}};
  GRAFT_TRY(read_rest_timeout(object, &query));
  return query;
}

}  // namespace graft::server
