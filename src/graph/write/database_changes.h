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
#include "graph/write/mutations.h"

namespace graft::graph {

// Behind the name that an unfinished database will get. No user can give a name with the second.
inline constexpr std::string_view kRestoringSuffix = ".restoring", kCopyingSuffix = "~copying";

void put_database(GraphMutations& transaction, const DatabaseRecord& database);
// Every route that gives a database other content ends here: a copy, and the restore of a backup or of a snapshot.
// The content has to fit into the database's maxSize (else kDatabaseFull), and expiry is paused, since old data would
// be gone before anybody has looked at it.
Status open_with_content(GraphMutations& transaction, DatabaseRecord database, const GraphView& content);
void erase_alias(GraphMutations& transaction, std::string_view alias);
// Whether it has data or a schema. Names that are no longer used do not count.
bool holds_anything(const GraphView& graph);
// With the privileges that name it, but not its aliases. It stays as a dropped database if its options say so. If
// `dropping` is null, it goes for good, with the earlier states of its name. check: called for each role; may throw.
void erase_database(GraphMutations& transaction, const DatabaseRecord& database, const Dropping* dropping,
                    absl::FunctionRef<void()> check);
void undrop_database(GraphMutations& transaction, const KeptGraph& dropped, const std::string& name);
void erase_unfinished_database(GraphMutations& transaction, const DatabaseRecord& unfinished);  // with its aliases

// The database that has the name which `unfinished` is to get. kDatabaseExists: the name has come to mean something
// else since `unfinished` was created.
Result<std::optional<DatabaseRecord>> database_to_replace(const GraphView& view, const DatabaseRecord& unfinished,
                                                          const std::string& name);
// Opens `unfinished` with the name, states and options of `opened`. It drops the database of that name, if any, and
// takes over its privileges, aliases and snapshots. content: the graph that `unfinished` has.
Status swap_in(GraphMutations& transaction, const DatabaseRecord& unfinished, DatabaseRecord opened,
               const GraphView& content, const Dropping& dropping);

}  // namespace graft::graph
