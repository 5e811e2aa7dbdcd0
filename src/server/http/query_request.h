#pragma once

// A Query API request, translated into Bolt message fields. Source: neo4j.com/docs/query-api.

#include <string>
#include <string_view>

#include "base/result.h"
#include "graph/value/value.h"
#include "server/http/json_values.h"

namespace graft::server {

struct QueryRequest {
  std::string statement;  // empty: none
  graph::Map parameters;
  graph::Map extra;  // the last field of BEGIN, or of RUN outside a transaction
  bool with_counters = false;
};

// body: empty, or a JSON object in this form. kRequestInvalid: names the field and its expected type.
Result<QueryRequest> read_query_request(std::string_view body, JsonForm form, std::string_view database,
                                        size_t max_values);

// Puts the header Idempotency-Key into the transaction's metadata. kRequestInvalid: that has another key.
Status add_idempotency_key(std::string_view header, QueryRequest* request);

// LOGON's field, from the Authorization header; empty: no login. kUnauthorized: the header cannot be read.
Result<graph::Map> read_authorization(std::string_view header);

}  // namespace graft::server
