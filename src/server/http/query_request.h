#pragma once

// A request of the Query API or the transactional API, translated into Bolt message fields.
// Sources: neo4j.com/docs/query-api and neo4j.com/docs/http-api.

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "graph/value/value.h"
#include "server/http/json_values.h"

namespace graft::server {

// What the response tells of a statement. Only the transactional API has a choice of formats.
struct ResultContents {
  bool counters = false;
  bool row = true, graph = false, rest = false;
};

struct QueryStatement {
  std::string text;
  graph::Map parameters;
  ResultContents contents;
};

struct QueryRequest {
  std::vector<QueryStatement> statements;  // at most one in the Query API
  graph::Map extra;                        // the last field of BEGIN, or of RUN outside a transaction
};

// body: empty, or a JSON object in this form. kRequestInvalid: names the field and its expected type.
Result<QueryRequest> read_query_request(std::string_view body, JsonForm form, std::string_view database,
                                        size_t max_values);

// Adds the transactional API's headers Access-Mode, Bookmarks and Max-Execution-Time; each may be empty.
// kRequestInvalid.
Status add_transaction_headers(std::string_view access_mode, std::string_view bookmarks, std::string_view time_limit_ms,
                               QueryRequest* request);

// Puts the header Idempotency-Key into the transaction's metadata. kRequestInvalid: that has another key.
Status add_idempotency_key(std::string_view header, QueryRequest* request);

// LOGON's field, from the Authorization header; empty: no login. kUnauthorized: the header cannot be read.
Result<graph::Map> read_authorization(std::string_view header);

}  // namespace graft::server
