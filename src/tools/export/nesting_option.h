#pragma once

#include <optional>

#include "tools/client/client.h"

namespace graft::tools {

struct NestingOption {
  std::string database;  // as Cypher writes the name
  bool is_on = false;
};

// Reads the option nestedProperties of the client's database, outside a transaction. Returns nothing if the user may
// not see it.
std::optional<NestingOption> read_nesting_option(Client& client);

}  // namespace graft::tools
