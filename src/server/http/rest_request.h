#pragma once

// The routes of TuGraph's REST calls, and the statements that serve them. Errors are kRequestInvalid.

#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "base/secret.h"
#include "graph/value/value.h"

namespace graft::server {

// How the rows of a statement become the body of the response.
enum class RestShape : uint8_t {
  kTable,     // header, result, size and elapsed
  kSettings,  // an object with a member for each row: a name and a value
  kGraphs,    // the same, but a text is JSON already
  kArray,     // the JSON texts of the only column
  kDocument,  // the JSON text of the only row
  kResult,    // the only value, as the member `result`
};

struct RestRoute {
  enum class Kind : uint8_t { kLogin, kRefresh, kLogout, kHaState, kCypher, kCallPlugin, kLoadPlugin, kFixedStatement };
  Kind kind = Kind::kCypher;
  RestShape shape = RestShape::kTable;
  std::string_view statement = {};  // empty for kCypher, and for the kinds that run none
  std::string graph = "system";
  std::string plugin_type = {};
  std::string plugin = {};
};

// Nothing: the path is not one of TuGraph's. The error for a route that Graft lacks names the replacement.
std::optional<Result<RestRoute>> read_rest_route(std::string_view method, std::string_view path);

struct RestCredentials {
  std::string user;
  Secret password;
};
Result<RestCredentials> read_rest_login(std::string_view body);

struct RestQuery {
  std::string text;
  graph::Map parameters;
  graph::Map extra;  // the last field of RUN
};
// For the kinds of routes that run a statement.
Result<RestQuery> read_rest_query(const RestRoute& route, std::string_view body, size_t max_values);

}  // namespace graft::server
