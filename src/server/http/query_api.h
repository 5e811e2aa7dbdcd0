#pragma once

// Neo4j's two HTTP APIs: the Query API below /db/{database}/query/v2, and the older transactional API below
// /db/{database}/tx. docs/develop/http.md documents them; openapi.json is the machine-readable specification.

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "env/http_reader.h"
#include "env/origin_check.h"
#include "env/random.h"
#include "server/http/http_exchange.h"
#include "server/http/http_forwarder.h"
#include "server/http/query_exchange.h"

namespace graft::server {

extern const std::string_view kOpenApi;  // openapi.json

// The non-empty segments of a path, with their escapes decoded. Nothing: a segment is not UTF-8.
std::optional<std::vector<std::string>> path_segments(std::string_view path);

class QueryApi {
 public:
  // address: of this member's HTTP port. The roles outlive the API. accept: see LocalBoltClient.
  QueryApi(env::TaskRunner& io, env::TaskRunner& worker, const env::Clock& clock, env::Random& random,
           cypher::MemoryPool* memory, const std::string& address, LocalBoltClient::Accept accept,
           env::OriginCheck check_origin, std::shared_ptr<HttpForwarder> forwarder = nullptr,
           QueryApiServices::PublicPasswordCheck check_public_password = nullptr);

  // Null: the request is not for this API. Io role.
  std::shared_ptr<HttpResponder> respond(const env::HttpReader& request, HttpReply& reply) const;
  const QueryApiServices& services() const { return services_; }

 private:
  std::shared_ptr<HttpResponder> run_or_forward(QueryHead head, const env::HttpReader& request, HttpReply& reply) const;

  const QueryApiServices services_;
  const env::OriginCheck check_origin_;
  const std::shared_ptr<HttpForwarder> forwarder_;  // null: no request is forwarded
};

}  // namespace graft::server
