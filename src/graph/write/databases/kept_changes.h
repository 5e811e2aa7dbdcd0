#pragma once

// Updates the system records of kept graphs (graph/access/kept_graphs.h). The caller checks privileges and the
// cluster's format version.

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "graph/access/kept_graphs.h"
#include "graph/erasure/origins.h"

namespace graft::graph {

class GraphMutations;

// KeptGraph::owner of a dropped database that is only the earlier content of a database, from before a restore, a
// replacement by a copy or db.dropDB. DESTROY DATA purges such states with their database.
inline constexpr DatabaseNo kEarlierState = 1;

// The user who drops or replaces a graph, and the time of that change.
struct Dropping {
  std::string user;
  uint64_t time_ms = 0;
  // An empty database takes its name and its denials. The dropped database is kept until its snapshots expire.
  bool is_replaced = false;
  bool replaces_content = false;  // the database lives on with other content
};

// When to purge a graph that is dropped at now_ms: after the database's history retention time. Returns nullopt if the
// graph is not kept at all.
std::optional<uint64_t> purge_time_ms(const DatabaseRecord& database, uint64_t now_ms);

// Fails with kDatabaseFull if too many graphs share pages with `source`. `view` may be bound to any database.
Status check_family_size(const GraphView& view, DatabaseNo source);

class KeptChanges {
 public:
  using SetRecord = std::function<void(std::string_view key, std::string_view value)>;
  KeptChanges(GraphView records, SetRecord set) : records_(std::move(records)), set_(std::move(set)) {}
  explicit KeptChanges(GraphMutations& transaction);

  Result<DatabaseNo> new_number();  // allocates a root number
  void put(const KeptGraph& kept);
  // Records root `number` as a dropped database with the name and options of `database`. Purges the oldest dropped
  // graphs of that name if there are more than kDroppedPerName.
  void put_dropped(DatabaseNo number, DatabaseRecord database, const Dropping& dropping, uint64_t expires_ms);
  // Removes only the graph's records. The commit frees the pages, unless a database takes over the root.
  void forget(const KeptGraph& kept);
  void purge(const KeptGraph& kept);  // like forget(), but also removes the graph's origin and snapshots
  void purge_snapshots(DatabaseNo owner);

  // These three methods do nothing before format 6.
  void put_origin(DatabaseNo root, const Origin& origin);
  void inherit_origin(DatabaseNo source, DatabaseNo copy) { put_origin(copy, origin_of(records_, source)); }
  // Call when a root is removed for good. Erasures whose values the root may hold learn that its pages need wiping.
  void remove_origin(DatabaseNo root, const Origin& origin);

 private:
  const GraphView records_;
  const SetRecord set_;
};

// Replaces the transaction's graph with a snapshot. The old graph is kept as a dropped database if the history options
// allow that.
Status restore_snapshot(GraphMutations& transaction, const KeptGraph& snapshot, const Dropping& dropping);

}  // namespace graft::graph
