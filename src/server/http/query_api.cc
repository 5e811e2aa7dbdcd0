#include "server/http/query_api.h"

#include <absl/strings/ascii.h>
#include <absl/strings/escaping.h>
#include <fmt/format.h>

#include <charconv>
#include <optional>
#include <vector>

#include "base/user_text.h"
#include "env/percent_encoding.h"
#include "server/http/accept.h"

namespace graft::server {
namespace {

std::vector<std::string_view> split(std::string_view text, char separator) {
  std::vector<std::string_view> parts;
  for (size_t end = 0; end != std::string_view::npos;) {
    end = text.find(separator);
    parts.push_back(text.substr(0, end));
    text.remove_prefix(end == std::string_view::npos ? text.size() : end + 1);
  }
  return parts;
}

// RFC 3986. A % that begins no escape stands for itself. Nothing: the result is no text.
std::optional<std::string> decoded_segment(std::string_view segment) {
  const std::string out = env::percent_decoded(segment);
  return valid_utf8_bytes(out) == out.size() ? std::optional(out) : std::nullopt;
}

struct ApiPath {
  QueryRoute route;
  std::string_view methods = "POST";
  bool transactional = false;
};

// /db/{database}/query/v2[/tx[/{transaction}[/commit]]], /db/{database}/tx[/{transaction}][/commit]
std::optional<ApiPath> read_path(std::string_view path) {
  std::vector<std::string_view> parts = split(path, '/');
  if (parts.size() < 4 || parts[1] != "db") return std::nullopt;
  ApiPath api{.transactional = parts[3] == "tx"};
  if (api.transactional) {  // it becomes the path that does the same in the Query API
    if (parts.back().empty()) parts.pop_back();
    if (parts.size() == 5 && parts[4] == "commit") parts.resize(3);
    parts.insert(parts.begin() + 3, {"query", "v2"});
  }
  const size_t size = parts.size();
  if (size < 5 || size > 8 || parts[3] != "query" || parts[4] != "v2") return std::nullopt;
  std::optional<std::string> database = decoded_segment(parts[2]);
  if (!database) return std::nullopt;
  api.route.database = *std::move(database);
  if (size == 5) return api;
  if (parts[5] != "tx" || (size == 8 && parts[7] != "commit")) return std::nullopt;
  using Kind = QueryRoute::Kind;
  api.route.kind = size == 6 ? Kind::kBegin : size == 7 ? Kind::kContinue : Kind::kCommit;
  if (size > 6) api.route.transaction = parts[6];
  if (size == 7) api.methods = "POST, DELETE";
  return api;
}

// The media types of this API, as a request or a response has them. The first is the default.
constexpr std::string_view kQueryMediaTypes[] = {
    "application/json",
    "application/jsonl",
    "application/vnd.neo4j.query",
    "application/vnd.neo4j.query+jsonl",
    "application/vnd.neo4j.query.v1.0",
    "application/vnd.neo4j.query.v1.0+jsonl",
    "application/vnd.neo4j.query.v1.1",
    "application/vnd.neo4j.query.v1.1+jsonl",
    "application/vnd.neo4j.query.v1.2",
    "application/vnd.neo4j.query.v1.2+jsonl",
};

// header: Accept, or Content-Type, which reads as a list of one.
std::optional<ResponseFormat> read_format(std::string_view header, bool transactional) {
  const std::optional<std::string_view> type =
      negotiate(header, {kQueryMediaTypes, transactional ? 1 : std::size(kQueryMediaTypes)});
  if (!type) return std::nullopt;
  if (transactional) return ResponseFormat{JsonForm::kTransactional, false, std::string(*type)};
  const auto has = [&type](std::string_view part) { return type->find(part) != std::string_view::npos; };
  const JsonForm form = has(".v1.1") || has(".v1.2") ? JsonForm::kTypedWithVectors
                        : has("/vnd.")               ? JsonForm::kTyped
                                                     : JsonForm::kPlain;
  return ResponseFormat{form, type->ends_with("jsonl"), std::string(*type)};
}

HttpAnswer refusal(int status, std::string_view message, std::string_view headers = kCorsHeaders) {
  QueryResponse response(ResponseFormat{});
  response.fail(neo4j_status(ErrorCode::kRequestInvalid), message);
  return {status, "application/json", response.take_text(), std::string(headers)};
}

// What a browser asks before it lets a page of another origin send a request. The wildcard leaves out Authorization.
HttpAnswer preflight(std::string_view methods) {
  return {.headers = fmt::format("{0}Allow: {1}, OPTIONS\r\nAccess-Control-Allow-Methods: {1}\r\n"
                                 "Access-Control-Allow-Headers: Authorization, Content-Type, *\r\n"
                                 "Access-Control-Max-Age: 600\r\n",
                                 kCorsHeaders, methods)};
}

}  // namespace

std::optional<std::vector<std::string>> path_segments(std::string_view path) {
  std::vector<std::string> segments;
  for (const std::string_view part : split(path, '/')) {
    if (part.empty()) continue;
    std::optional<std::string> segment = decoded_segment(part);
    if (!segment) return std::nullopt;
    segments.push_back(*std::move(segment));
  }
  return segments;
}

QueryApi::QueryApi(env::TaskRunner& io, env::TaskRunner& worker, const env::Clock& clock, env::Random& random,
                   cypher::MemoryPool* memory, const std::string& address, LocalBoltClient::Accept accept,
                   env::OriginCheck check_origin, std::shared_ptr<HttpForwarder> forwarder,
                   QueryApiServices::PublicPasswordCheck check_public_password)
    : services_{io,
                worker,
                clock,
                memory,
                std::move(accept),
                std::make_shared<HttpTransactions>(
                    io, clock, random, [forwarder] { return forwarder ? forwarder->members() : MemberIds(); }),
                std::make_shared<RunningRequests>(),
                absl::Base64Escape(address),
                std::move(check_public_password)},
      check_origin_(std::move(check_origin)),
      forwarder_(std::move(forwarder)) {}

std::shared_ptr<HttpResponder> QueryApi::respond(const env::HttpReader& request, HttpReply& reply) const {
  GRAFT_CHECK(services_.io.is_current());
  std::optional<ApiPath> api = read_path(request.path());
  if (!api) return nullptr;
  const auto answer_with = [&](const HttpAnswer& answer) {
    reply.send(answer);
    return std::make_shared<Answered>();
  };
  // The member that the client has reached checks the origin, because the client uses the name of that member.
  if (const Status allowed = check_origin_(request.header("Origin"), request.header("Host"));
      !allowed.ok() && !reply.is_forwarded())
    return answer_with(refusal(403, allowed.error().message, ""));
  // A page in a browser on this machine could otherwise pose as a proxy, and guess passwords without delay.
  if (absl::AsciiStrToLower(std::string(request.header("Access-Control-Request-Headers"))).find("x-forwarded-for") !=
      std::string::npos)
    return answer_with(refusal(403, "A page may not send X-Forwarded-For.", ""));
  if (request.method() == "OPTIONS") return answer_with(preflight(api->methods));
  const bool deletes = request.method() == "DELETE" && api->route.kind == QueryRoute::Kind::kContinue;
  if (request.method() != "POST" && !deletes) {
    return answer_with(refusal(405, fmt::format("This path takes {}.", api->methods),
                               fmt::format("{}Allow: {}, OPTIONS\r\n", kCorsHeaders, api->methods)));
  }
  if (deletes) api->route.kind = QueryRoute::Kind::kRollback;
  const std::optional<ResponseFormat> body = read_format(request.header("Content-Type"), api->transactional),
                                      response = read_format(request.header("Accept"), api->transactional);
  if (api->transactional && (!body || !response))
    return answer_with(refusal(body ? 406 : 415, "This path takes and returns application/json."));
  if (!body || body->events)
    return answer_with(refusal(415, "Send application/json, or typed JSON: application/vnd.neo4j.query."));
  if (!response) {
    return answer_with(refusal(406,
                               "This is answered in application/json, application/jsonl or typed JSON: "
                               "application/vnd.neo4j.query."));
  }
  QueryHead head{std::move(api->route),
                 std::string(request.header("Authorization")),
                 std::string(request.header("User-Agent")),
                 body->form,
                 *response,
                 std::string(request.header("Idempotency-Key"))};
  head.web = request.web_headers();
  if (api->transactional) {
    head.access_mode = request.header("Access-Mode");
    head.bookmarks = request.header("Bookmarks");
    head.time_limit_ms = request.header("Max-Execution-Time");
    head.database_url = fmt::format("{}/db/{}", reply.base_url().text(), split(request.path(), '/')[2]);
  }
  return run_or_forward(std::move(head), request, reply);
}

std::shared_ptr<HttpResponder> QueryApi::run_or_forward(QueryHead head, const env::HttpReader& request,
                                                        HttpReply& reply) const {
  std::optional<uint64_t> owner;
  if (forwarder_ != nullptr && !reply.is_forwarded() && !head.route.transaction.empty())
    owner = remote_owner(head.route.transaction, head.is_transactional(), forwarder_->members());
  const bool commits = head.route.kind == QueryRoute::Kind::kCommit;
  auto exchange = std::make_shared<QueryExchange>(services_, std::move(head), reply);
  if (owner) {
    const auto fail = [exchange](const Error& error) { exchange->fail(error); };
    return forwarder_->forward({*owner, commits, services_.requests, fail}, request, reply);
  }
  exchange->start();
  return exchange;
}

}  // namespace graft::server
