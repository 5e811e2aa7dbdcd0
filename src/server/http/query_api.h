#pragma once

// Neo4j's two HTTP APIs: the Query API below /db/{database}/query/v2, and the older transactional API below
// /db/{database}/tx. docs/develop/http.md documents them; openapi.json is the machine-readable specification.

#include <memory>
#include <string>
#include <string_view>

#include "env/http_reader.h"
#include "env/origin_check.h"
#include "env/random.h"
#include "server/http/http_exchange.h"
#include "server/http/http_forwarder.h"
#include "server/http/query_exchange.h"

namespace graft::server {

extern const std::string_view kOpenApi;  // openapi.json

class QueryApi {
 public:
  // address: of this member's HTTP port. The roles outlive the API. accept: see LocalBoltClient.
  QueryApi(env::TaskRunner& io, env::TaskRunner& worker, const env::Clock& clock, env::Random& random,
           cypher::MemoryPool* memory, const std::string& address, LocalBoltClient::Accept accept,
           env::OriginCheck check_origin, std::shared_ptr<HttpForwarder> forwarder = nullptr);

  // Null: the request is not for this API. Io role.
  std::shared_ptr<HttpResponder> respond(const env::HttpReader& request, HttpReply& reply) const;

 private:
  std::shared_ptr<HttpResponder> run_or_forward(QueryHead head, const env::HttpReader& request, HttpReply& reply) const;

  const QueryApiServices services_;
  const env::OriginCheck check_origin_;
  const std::shared_ptr<HttpForwarder> forwarder_;  // null: no request is forwarded
};

}  // namespace graft::server
