#pragma once

// The schema commands of Neo4j before version 5, and of Memgraph, in today's Cypher. Any thread.

#include <cstdint>
#include <string>
#include <vector>

namespace graft::tools {

struct SchemaCommand {
  enum class Action : uint8_t {
    kRun,       // `statement`
    kNothing,   // Graft needs no such index
    kLeaveOut,  // Graft has no such thing
    kCreateIndex,
    kCreateUnique,
    kDropIndex,  // these have no statement: today they need the name
    kDropUnique,
  };
  Action action = Action::kRun;
  std::string statement;
  std::string label;  // with the keys, what the last four actions are about
  std::vector<std::string> keys;
};

// Any other statement comes back as it is, with kRun.
SchemaCommand translate_schema_command(const std::string& statement);

}  // namespace graft::tools
