#include "server/http/query_request.h"

#include <absl/strings/ascii.h>
#include <absl/strings/escaping.h>
#include <absl/strings/numbers.h>
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/user_text.h"
#include "cypher/typed_json.h"
#include "graph/value/json_text.h"
#include "server/bolt/messages.h"
#include "server/bolt/value_codec.h"

namespace graft::server {
namespace {

using graph::Value;
using graph::ValueType;

Error bad_field(std::string_view name, std::string_view wanted) {
  return {ErrorCode::kRequestInvalid, fmt::format("'{}' must be {}.", name, wanted)};
}

struct FieldShape {
  std::string_view name;
  ValueType type;
  std::string_view wanted;   // for error messages
  std::string_view extra{};  // its name in Bolt, if it is passed on as it is
};
constexpr FieldShape kStatementFields[] = {
    {"statement", ValueType::kString, "text"},
    {"parameters", ValueType::kMap, "an object"},
    {"includeStats", ValueType::kBoolean, "true or false"},
    {"resultDataContents", ValueType::kList, "a list of 'row', 'graph' and 'rest'"},
};
constexpr FieldShape kFields[] = {
    {"statement", ValueType::kString, "text"},
    {"parameters", ValueType::kMap, "an object"},
    {"includeCounters", ValueType::kBoolean, "true or false"},
    {"accessMode", ValueType::kString, "'Read' or 'Write'"},
    {"maxExecutionTime", ValueType::kInteger, "a number of seconds"},
    {"notificationsFilter", ValueType::kMap, "an object"},
    {"bookmarks", ValueType::kList, "a list of text", "bookmarks"},
    {"impersonatedUser", ValueType::kString, "text", "imp_user"},
    {"txMetadata", ValueType::kMap, "an object", "tx_metadata"},
};

constexpr int64_t kLongestHttpTimeoutS = int64_t{366} * 24 * 3600;

class BodyReader {
 public:
  BodyReader(const Value& body, JsonForm form) : body_(body), form_(form) {}

  Status read(std::span<const FieldShape> fields, QueryRequest* request) {
    for (const FieldShape& field : fields) {
      const Value* value = body_.find(field.name);
      if (value == nullptr || value->is_null()) continue;
      if (value->type() != field.type) return bad_field(field.name, field.wanted);
      GRAFT_TRY(take(field, *value, request));
    }
    if (!statement_.text.empty()) request->statements.push_back(std::move(statement_));
    return {};
  }

 private:
  Status take(const FieldShape& field, const Value& value, QueryRequest* request) {
    if (field.name == "statement") statement_.text = value.as_string();
    if (field.name == "includeCounters" || field.name == "includeStats")
      statement_.contents.counters = value.as_boolean();
    if (field.name == "resultDataContents") return take_formats(field, value.as_list());
    if (field.name == "accessMode") return take_mode(value.as_string(), request);
    if (field.name == "maxExecutionTime") return take_time(value.as_integer(), request);
    if (field.name == "notificationsFilter") return take_filter(value, request);
    if (field.name == "parameters") {
      GRAFT_TRY_ASSIGN(statement_.parameters, entries(value));
    } else if (field.name == "txMetadata") {
      GRAFT_TRY_ASSIGN(graph::Map metadata, entries(value));
      request->extra.emplace_back(field.extra, Value::map(std::move(metadata)));
    } else if (!field.extra.empty()) {
      request->extra.emplace_back(field.extra, value);
    }
    return {};
  }

  Result<graph::Map> entries(const Value& object) const {
    if (form_ == JsonForm::kPlain) return object.as_map();
    graph::Map map;
    for (const auto& [key, typed] : object.as_map()) {
      GRAFT_TRY_ASSIGN(Value value, cypher::value_of_typed(typed));
      map.emplace_back(key, std::move(value));
    }
    return map;
  }

  Status take_formats(const FieldShape& field, const graph::List& formats) {
    ResultContents& contents = statement_.contents;
    contents.row = formats.empty();
    for (const Value& format : formats) {
      const std::string name =
          format.type() == ValueType::kString ? absl::AsciiStrToLower(std::string(format.as_string())) : "";
      if (name != "row" && name != "graph" && name != "rest") return bad_field(field.name, field.wanted);
      (name == "row" ? contents.row : name == "graph" ? contents.graph : contents.rest) = true;
    }
    return {};
  }

  static Status take_mode(std::string_view mode, QueryRequest* request) {
    const std::string name = absl::AsciiStrToLower(std::string(mode));
    const bool reads = name == "read";
    if (!reads && name != "write") return bad_field("accessMode", "'Read' or 'Write'");
    request->extra.emplace_back("mode", Value::string(reads ? "r" : "w"));
    return {};
  }

  static Status take_time(int64_t seconds, QueryRequest* request) {
    if (seconds < 0) return bad_field("maxExecutionTime", "a number of seconds, 0 or more");
    request->extra.emplace_back("tx_timeout", Value::integer(1000 * std::min(seconds, kLongestHttpTimeoutS)));
    return {};
  }

  static Status take_filter(const Value& filter, QueryRequest* request) {
    for (const auto& [name, extra] : {std::pair{"minimumSeverityLevel", "notifications_minimum_severity"},
                                      std::pair{"disabledCategories", "notifications_disabled_categories"}}) {
      if (const Value* value = filter.find(name)) request->extra.emplace_back(extra, *value);
    }
    return {};
  }

  const Value& body_;
  const JsonForm form_;
  QueryStatement statement_;
};

Status read_statements(const Value& body, QueryRequest* request) {
  constexpr size_t kMaxStatements = 100'000;  // the io role passes all of them to the session at once
  const Error wrong = bad_field("statements", "a list of at most 100000 objects, each with a query as its 'statement'");
  if (body.type() != ValueType::kMap) return wrong;
  if (body.as_map().empty()) return {};
  const Value* all = body.find("statements");
  if (all == nullptr || all->type() != ValueType::kList || all->list_size() > kMaxStatements) return wrong;
  for (const Value& one : all->as_list())
    if (one.type() == ValueType::kMap) GRAFT_TRY(BodyReader(one, JsonForm::kPlain).read(kStatementFields, request));
  return request->statements.size() == all->list_size() ? Status() : wrong;
}

}  // namespace

Result<QueryRequest> read_query_request(std::string_view body, JsonForm form, std::string_view database,
                                        size_t max_values) {
  QueryRequest request;
  if (body.find_first_not_of(" \t\r\n") != std::string_view::npos) {
    const graph::JsonOptions options{"The body", ErrorCode::kRequestInvalid, max_values};
    GRAFT_TRY_ASSIGN(const Value object, graph::read_json(body, options));
    const bool has_many = form == JsonForm::kTransactional;
    if (object.type() != ValueType::kMap && !has_many)
      return Error{ErrorCode::kRequestInvalid, "The body must be a JSON object, with the query as its 'statement'."};
    GRAFT_TRY(has_many ? read_statements(object, &request) : BodyReader(object, form).read(kFields, &request));
  }
  request.extra.emplace_back("db", Value::string(database));
  return request;
}

Status add_transaction_headers(std::string_view access_mode, std::string_view bookmarks, std::string_view time_limit_ms,
                               QueryRequest* request) {
  int64_t limit_ms = 0;
  if (!time_limit_ms.empty() && !absl::SimpleAtoi(std::string(time_limit_ms), &limit_ms))
    return bad_field("Max-Execution-Time", "a number of milliseconds");
  if (limit_ms > 0)
    request->extra.emplace_back("tx_timeout", Value::integer(std::min(limit_ms, 1000 * kLongestHttpTimeoutS)));
  graph::Map fields;
  if (!access_mode.empty()) fields.emplace_back("accessMode", Value::string(access_mode));
  if (!bookmarks.empty()) {
    GRAFT_TRY_ASSIGN(Value list, graph::read_json(bookmarks, {"The header Bookmarks", ErrorCode::kRequestInvalid}));
    fields.emplace_back("bookmarks", std::move(list));
  }
  return BodyReader(Value::map(std::move(fields)), JsonForm::kPlain).read(kFields, request);
}

Status add_idempotency_key(std::string_view header, QueryRequest* request) {
  if (header.size() >= 2 && header.starts_with('"') && header.ends_with('"'))  // as the IETF's draft writes it
    header = header.substr(1, header.size() - 2);
  if (valid_utf8_bytes(header) != header.size()) return bad_field("Idempotency-Key", "text in UTF-8");
  auto field = std::ranges::find(request->extra, "tx_metadata", &graph::Map::value_type::first);
  if (field == request->extra.end()) field = request->extra.emplace(field, "tx_metadata", Value::map({}));
  if (const Value* given = field->second.find(kIdempotencyKey)) {
    if (given->type() == ValueType::kString && given->as_string() == header) return {};
    return bad_field("Idempotency-Key", "the same as graft.idempotencyKey in txMetadata, or be left out");
  }
  graph::Map metadata = field->second.as_map();
  metadata.emplace_back(kIdempotencyKey, Value::string(header));
  field->second = Value::map(std::move(metadata));
  return {};
}

Result<graph::Map> read_authorization(std::string_view header) {
  if (header.empty()) return graph::Map{{"scheme", Value::string("none")}};
  const size_t space = header.find(' ');
  const std::string scheme = absl::AsciiStrToLower(std::string(header.substr(0, space)));
  if (const size_t token = header.find_first_not_of(' ', space); scheme == "bearer" && token != std::string_view::npos)
    return graph::Map{{"scheme", Value::string(scheme)}, {"credentials", Value::string(header.substr(token))}};
  std::string credentials;
  const bool read =
      space != std::string_view::npos && absl::Base64Unescape(std::string(header.substr(space)), &credentials);
  const size_t colon = credentials.find(':');
  if (!read || (scheme == "basic" && colon == std::string::npos))
    return Error{ErrorCode::kUnauthorized,
                 "Invalid authentication header: it must be 'Basic', then user:password in base64."};
  if (scheme != "basic") return graph::Map{{"scheme", Value::string(scheme)}};
  return graph::Map{{"scheme", Value::string("basic")},
                    {"principal", Value::string(credentials.substr(0, colon))},
                    {"credentials", Value::string(credentials.substr(colon + 1))}};
}

}  // namespace graft::server
