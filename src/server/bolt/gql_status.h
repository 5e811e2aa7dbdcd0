#pragma once

// The GQL statuses of errors. Clients are told to prefer them to Neo4j's older codes. Source: Neo4j's list of GQLSTATUS
// error codes.

#include <optional>
#include <string_view>

#include "base/error.h"

namespace graft::server {

struct GqlStatus {
  std::string_view code;         // five characters
  std::string_view description;  // "error: condition - subcondition"
};

GqlStatus gql_status(const Error& error);

// Returns a more specific status to report as the cause of the error, if there is one.
std::optional<GqlStatus> gql_cause(const Error& error);

}  // namespace graft::server
