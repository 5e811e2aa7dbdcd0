#pragma once

// Operations on databases that update several system records together (graph/access/database_records.h). The caller
// checks privileges.
//
// A copy or restore uses many commits to fill an unfinished database, which refuses clients meanwhile. An unfinished
// database that will replace an existing one has a temporary name until finish_database(). The existing database keeps
// serving until then, and a failure loses no data.

#include <optional>
#include <string>
#include <string_view>

#include <absl/functional/function_ref.h>

#include "graph/access/database_records.h"
#include "graph/write/databases/database_description.h"
#include "graph/write/databases/kept_changes.h"
#include "graph/write/mutations.h"

namespace graft::graph {

// Appended to the final name to form the temporary name. Users cannot create a name that contains kCopyingSuffix.
inline constexpr std::string_view kRestoringSuffix = ".restoring", kCopyingSuffix = "~copying";

void put_database(GraphMutations& transaction, const DatabaseRecord& database);
// The only way in which a database with content opens to clients. `database` gives its name, number and state.
Status open_database(GraphMutations& transaction, DatabaseRecord database, const DatabaseDescription& description);
// Fails with kDatabaseFull if `content` exceeds the maxSize in `options`.
Status check_max_size(const GraphView& content, const DatabaseOptions& options, const std::string& name);
void erase_alias(GraphMutations& transaction, std::string_view alias);
// Whether the graph has any data or schema. Unused labels, types and property keys do not count.
bool holds_anything(const GraphView& graph);
// Drops a database and the privileges that name it, but not its aliases. The graph is kept for UNDROP if the database's
// history options allow that. If `dropping` is null, the graph is destroyed, along with its earlier contents
// (kEarlierState). The denials stay if a new database takes the name (Dropping::is_replaced). `check` is called once
// for each role, and may throw to cancel.
void erase_database(GraphMutations& transaction, const DatabaseRecord& database, const Dropping* dropping,
                    absl::FunctionRef<void()> check);
// The database regains its denials. An earlier content also gets those that its database has now.
Status undrop_database(GraphMutations& transaction, const KeptGraph& dropped, const std::string& name);
// Whether the graph has nothing that an erasure could concern: no entity, stored statement or receipt.
bool holds_no_values(const GraphView& graph);
// The origin of a database whose pages hold nothing of any other database.
Origin fresh_origin(const GraphView& records);
void erase_unfinished_database(GraphMutations& transaction, const DatabaseRecord& unfinished);  // also its aliases

// Returns the database called `name`, if any, which `unfinished` will replace. Fails with kDatabaseExists if `name` is
// now an alias, or belongs to a database created after `unfinished`.
Result<std::optional<DatabaseRecord>> database_to_replace(const GraphView& view, const DatabaseRecord& unfinished,
                                                          const std::string& name);
// Opens `unfinished` with the name and state of `opened`. Another database of that name is dropped, and its privileges,
// aliases and snapshots pass to the new database. `content` is a view of the graph of `unfinished`.
Status finish_database(GraphMutations& transaction, const DatabaseRecord& unfinished, DatabaseRecord opened,
                       const DatabaseDescription& description, const GraphView& content, const Dropping& dropping);

}  // namespace graft::graph
