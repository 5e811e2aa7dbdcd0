#include "server/http/query_api.h"

#include <absl/strings/ascii.h>
#include <absl/strings/escaping.h>
#include <fmt/format.h>

#include <optional>
#include <vector>

namespace graft::server {
namespace {

// A responder for a request that has already been answered.
class Answered final : public HttpResponder {
 public:
  void on_body(Result<std::string>) override {}
  void on_sent() override {}
};

std::vector<std::string_view> split(std::string_view text, char separator) {
  std::vector<std::string_view> parts;
  for (size_t end = 0; end != std::string_view::npos;) {
    end = text.find(separator);
    parts.push_back(text.substr(0, end));
    text.remove_prefix(end == std::string_view::npos ? text.size() : end + 1);
  }
  return parts;
}

struct ApiPath {
  QueryRoute route;
  std::string_view methods = "POST";
};

// /db/{database}/query/v2[/tx[/{transaction}[/commit]]]
std::optional<ApiPath> read_path(std::string_view path) {
  const std::vector<std::string_view> parts = split(path, '/');
  const size_t size = parts.size();
  if (size < 5 || size > 8 || parts[1] != "db" || parts[3] != "query" || parts[4] != "v2") return std::nullopt;
  ApiPath api;
  api.route.database = parts[2];
  if (size == 5) return api;
  if (parts[5] != "tx" || (size == 8 && parts[7] != "commit")) return std::nullopt;
  using Kind = QueryRoute::Kind;
  api.route.kind = size == 6 ? Kind::kBegin : size == 7 ? Kind::kContinue : Kind::kCommit;
  if (size > 6) api.route.transaction = parts[6];
  if (size == 7) api.methods = "POST, DELETE";
  return api;
}

// The media types of this API, as a request or a response has them.
std::optional<ResponseFormat> read_type(std::string_view type) {
  std::string name = absl::AsciiStrToLower(std::string(type.substr(0, type.find(';'))));
  absl::StripAsciiWhitespace(&name);
  if (name == "application/json" || name == "application/*" || name == "*/*")
    return ResponseFormat{JsonForm::kPlain, false, "application/json"};
  if (name == "application/jsonl") return ResponseFormat{JsonForm::kPlain, true, name};
  for (const char* typed :
       {"application/vnd.neo4j.query", "application/vnd.neo4j.query.v1.0", "application/vnd.neo4j.query.v1.1"}) {
    if (name == typed) return ResponseFormat{JsonForm::kTyped, false, name};
    if (name == std::string(typed) + "+jsonl") return ResponseFormat{JsonForm::kTyped, true, name};
  }
  return std::nullopt;
}

// Returns the first supported media type.
std::optional<ResponseFormat> read_accept(std::string_view accept) {
  if (accept.empty()) return read_type("*/*");
  for (const std::string_view type : split(accept, ',')) {
    if (auto format = read_type(type)) return format;
  }
  return std::nullopt;
}

HttpAnswer refusal(int status, std::string_view message, std::string headers = {}) {
  QueryResponse response(ResponseFormat{});
  response.fail(neo4j_status(ErrorCode::kRequestInvalid), message);
  return {status, "application/json", response.take_text(), std::move(headers)};
}

}  // namespace

QueryApi::QueryApi(env::TaskRunner& io, env::TaskRunner& worker, const env::Clock& clock, env::Random& random,
                   cypher::MemoryPool* memory, const std::string& address, LocalBoltClient::Accept accept,
                   env::OriginCheck check_origin)
    : services_{io,
                worker,
                clock,
                memory,
                std::move(accept),
                std::make_shared<HttpTransactions>(io, clock, random),
                std::make_shared<RunningRequests>(),
                absl::Base64Escape(address)},
      check_origin_(std::move(check_origin)) {}

std::shared_ptr<HttpResponder> QueryApi::respond(const env::HttpReader& request, HttpReply& reply) const {
  GRAFT_CHECK(services_.io.is_current());
  std::optional<ApiPath> api = read_path(request.path());
  if (!api) return nullptr;
  const auto refuse = [&](const HttpAnswer& answer) {
    reply.send(answer);
    return std::make_shared<Answered>();
  };
  if (const Status allowed = check_origin_(request.header("Origin"), request.header("Host")); !allowed.ok())
    return refuse(refusal(403, allowed.error().message));
  const bool deletes = request.method() == "DELETE" && api->route.kind == QueryRoute::Kind::kContinue;
  if (request.method() != "POST" && !deletes) {
    return refuse(
        refusal(405, fmt::format("This path takes {}.", api->methods), fmt::format("Allow: {}\r\n", api->methods)));
  }
  if (deletes) api->route.kind = QueryRoute::Kind::kRollback;
  const std::string_view sent = request.header("Content-Type");
  const std::optional<ResponseFormat> body = read_type(sent.empty() ? "application/json" : sent),
                                      response = read_accept(request.header("Accept"));
  if (!body || body->events)
    return refuse(refusal(415, "Send application/json, or typed JSON: application/vnd.neo4j.query."));
  if (!response) {
    return refuse(refusal(406,
                          "This is answered in application/json, application/jsonl or typed JSON: "
                          "application/vnd.neo4j.query."));
  }
  QueryHead head{std::move(api->route), std::string(request.header("Authorization")),
                 std::string(request.header("User-Agent")), body->form, *response};
  auto exchange = std::make_shared<QueryExchange>(services_, std::move(head), reply);
  exchange->start();
  return exchange;
}

}  // namespace graft::server
