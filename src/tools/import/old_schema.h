#pragma once

// Translates the schema commands of Neo4j before version 5, and of Memgraph, to current Cypher. Any thread.

#include <cstdint>
#include <string>
#include <vector>

namespace graft::tools {

struct SchemaCommand {
  enum class Action : uint8_t {
    kRun,       // run `statement`
    kNothing,   // Graft needs no such index
    kLeaveOut,  // Graft has no such thing
    kCreateIndex,
    kCreateUnique,
    kDropIndex,  // the two drops have no `statement`, because current Cypher drops by name
    kDropUnique,
  };
  Action action = Action::kRun;
  std::string statement;
  std::string label;  // `label` and `keys` identify the index or constraint to create or drop
  std::vector<std::string> keys;
};

// Any other statement comes back as it is, with kRun.
SchemaCommand translate_schema_command(const std::string& statement);

}  // namespace graft::tools
