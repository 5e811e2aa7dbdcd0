#pragma once

// A row of the transactional API, in the formats that its statement asked for.
// Source: neo4j.com/docs/http-api, "Result formats".

#include <string>
#include <string_view>

#include "base/result.h"
#include "server/bolt/packstream.h"
#include "server/http/query_request.h"

namespace graft::server {

// `record` is positioned at a RECORD's list of values. `database_url` is the prefix of the links in the `rest` format.
// Like append_json, the function stops soon after *out exceeds max_bytes, which the caller must check.
Status append_transactional_row(PackReader record, const ResultContents& contents, std::string_view database_url,
                                size_t max_bytes, std::string* out);

}  // namespace graft::server
