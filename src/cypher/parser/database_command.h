#pragma once

// Commands that change databases and aliases, as Neo4j 5 has them, and UNDROP and PURGE.

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cypher/parser/ast.h"

namespace graft::cypher {

enum class DatabaseVerb : uint8_t {
  kCreate,
  kDrop,
  kStart,
  kStop,
  kAlter,
  kUndrop,
  kPurge,
  kCreateAlias,
  kAlterAlias,
  kDropAlias
};

struct DatabaseCommand : Command {
  DatabaseCommand() : Command(CommandKind::kDatabase) {}
  DatabaseVerb verb = DatabaseVerb::kCreate;
  // Names are literals or parameters.
  Expr* name = nullptr;
  Expr* target = nullptr;  // an alias's target, or the new name in UNDROP
  Expr* id = nullptr;      // the ID clause of UNDROP and PURGE
  bool composite = false;  // COMPOSITE DATABASE
  bool replace = false;    // CREATE OR REPLACE
  bool tolerant = false;   // IF EXISTS, IF NOT EXISTS
  bool cascade = false;    // CASCADE ALIASES
  bool destroy = false;    // DESTROY DATA
  Expr* options = nullptr;
  Expr* properties = nullptr;          // of an alias
  std::optional<UsedDatabase> source;  // AS COPY OF, FROM TEMPLATE
  bool from_template = false;
  std::optional<bool> read_only;                               // SET ACCESS
  std::vector<std::pair<std::string, Expr*>> changed_options;  // SET OPTION; null: REMOVE OPTION
  std::optional<uint64_t> wait_seconds;                        // WAIT
};

}  // namespace graft::cypher
