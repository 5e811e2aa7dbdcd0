#pragma once

// Keeps a graph equal to a PostgreSQL database. docs/migrate/follow.md has the promise and the design.

#include "env/posix/sql/connection.h"
#include "tools/client/client.h"
#include "tools/relational/mapping_choice.h"

namespace graft::tools::follow {

struct FollowOptions {
  env::PostgresLogin login;
  MappingOptions mapping;
  std::string scratch;
  bool resync = false;
};

// Returns only at an error that waiting cannot cure. The process may be ended at any moment.
Status follow_postgres(Client& graph, FollowOptions options);
// Removes the slots, the publication, the position and the follower's indexes.
Status unfollow_postgres(Client& graph, env::PostgresLogin login);

}  // namespace graft::tools::follow
