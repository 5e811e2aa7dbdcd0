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

// The status of the cause behind a failure, if it says more than the failure's own. message: without its position.
std::optional<GqlStatus> gql_cause(std::string_view message, GqlStatus failure);

}  // namespace graft::server
