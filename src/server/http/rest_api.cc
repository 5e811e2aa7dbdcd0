#include "server/http/rest_api.h"

#include "server/http/rest_exchange.h"

namespace graft::server {

std::optional<HttpAnswer> rest_refusal(const env::HttpReader& request, std::string message) {
  if (!read_rest_route(request.method(), request.path())) return std::nullopt;
  return rest_failure({ErrorCode::kRequestInvalid, std::move(message)});
}

RestApi::RestApi(const QueryApiServices& services, env::Random& random, uint64_t max_result_bytes,
                 env::OriginCheck check_origin, RestTokens::UserLookup lookup)
    : services_(std::make_shared<RestServices>(services, RestTokens(services.clock, random, std::move(lookup)),
                                               max_result_bytes)),
      check_origin_(std::move(check_origin)) {}

std::shared_ptr<HttpResponder> RestApi::respond(const env::HttpReader& request, HttpReply& reply) const {
  GRAFT_CHECK(services_->http.io.is_current());
  // The answer to HEAD must have no body, which only the connection's own answers ensure.
  if (request.method() == "HEAD") return nullptr;
  std::optional<Result<RestRoute>> route = read_rest_route(request.method(), request.path());
  if (!route) return nullptr;
  const Status allowed =
      route->ok() ? check_origin_(request.header("Origin"), request.header("Host")) : Status(route->error());
  if (!allowed.ok()) {
    reply.send(rest_failure(allowed.error()));
    return std::make_shared<Answered>();
  }
  auto exchange = std::make_shared<RestExchange>(services_, std::move(**route), request, reply);
  exchange->start();
  return exchange;
}

}  // namespace graft::server
