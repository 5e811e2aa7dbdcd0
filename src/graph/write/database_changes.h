#pragma once

// Changes that take several of the records of databases (graph/access/database_records.h). The caller checks the
// rights.
//
// A copy or a restore fills an unfinished database, which refuses clients, in many commits. If it is to replace
// another, it has a name of its own until swap_in. So the other one serves until then, and a failure loses nothing.

#include <optional>
#include <string>
#include <string_view>

#include <absl/functional/function_ref.h>

#include "graph/access/database_records.h"
#include "graph/write/kept_changes.h"
#include "graph/write/transaction.h"

namespace graft::graph {

// Behind the name that an unfinished database will get. No user can give a name with the second.
inline constexpr std::string_view kRestoringSuffix = ".restoring", kCopyingSuffix = "~copying";

void put_database(GraphTransaction& transaction, const DatabaseRecord& database);
void erase_alias(GraphTransaction& transaction, std::string_view alias);
// Whether it has data or a schema. Names that are no longer used do not count.
bool holds_anything(const GraphView& graph);
// With the privileges that name it, but not its aliases. It stays as a dropped database, unless `dropping` is null or
// there is nothing to keep. check: called for each role; may throw.
void erase_database(GraphTransaction& transaction, const DatabaseRecord& database, const Dropping* dropping,
                    absl::FunctionRef<void()> check);
void undrop_database(GraphTransaction& transaction, const KeptGraph& dropped, const std::string& name);
void erase_unfinished_database(GraphTransaction& transaction, const DatabaseRecord& unfinished);  // with its aliases

// The database that has the name which `unfinished` is to get. kDatabaseExists: the name has come to mean something
// else since `unfinished` was created.
Result<std::optional<DatabaseRecord>> database_to_replace(const GraphView& view, const DatabaseRecord& unfinished,
                                                          const std::string& name);
// Opens `unfinished` with the name, states and options of `opened`. It drops the database of that name, if any, and
// takes over its privileges and aliases.
void swap_in(GraphTransaction& transaction, const DatabaseRecord& unfinished, DatabaseRecord opened,
             const Dropping& dropping);

}  // namespace graft::graph
