#pragma once

// TuGraph's REST calls for logins, Cypher, graphs and plugins. docs/migrate/from-tugraph.md documents them.

#include <memory>
#include <optional>
#include <string>

#include "env/http_reader.h"
#include "env/origin_check.h"
#include "env/random.h"
#include "server/http/http_exchange.h"
#include "server/http/query_exchange.h"
#include "server/http/rest_tokens.h"

namespace graft::server {

struct RestServices;

// The answer to a request that the reader has refused. Nothing: the request is not for this API.
std::optional<HttpAnswer> rest_refusal(const env::HttpReader& request, std::string message);

class RestApi {
 public:
  // `services` are the Query API's, so that both share their sessions and limits.
  // max_result_bytes: for the body of a response; 0: no limit.
  RestApi(const QueryApiServices& services, env::Random& random, uint64_t max_result_bytes,
          env::OriginCheck check_origin, RestTokens::UserLookup lookup);

  // Null: the request is not for this API. Io role.
  std::shared_ptr<HttpResponder> respond(const env::HttpReader& request, HttpReply& reply) const;

 private:
  const std::shared_ptr<RestServices> services_;
  const env::OriginCheck check_origin_;
};

}  // namespace graft::server
