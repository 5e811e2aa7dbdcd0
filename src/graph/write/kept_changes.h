#pragma once

// Changes of the records of kept graphs (graph/access/kept_graphs.h). The caller checks the rights and the format.

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "graph/access/kept_graphs.h"

namespace graft::graph {

class GraphMutations;

// Who drops or replaces a graph, and when.
struct Dropping {
  std::string user;
  uint64_t time_ms = 0;
  bool spares_snapshots = false;  // nobody has ordered their end, so the dropped database stays as long as they do
};

// When a graph that is dropped now is purged: after its database's history time. nullopt: it is not kept.
std::optional<uint64_t> purge_time_ms(const DatabaseRecord& database, uint64_t now_ms);

// kDatabaseFull: too many graphs share pages with it. view: any of a version or fork of that cluster.
Status check_family_size(const GraphView& view, DatabaseNo source);

class KeptChanges {
 public:
  using SetRecord = std::function<void(std::string_view key, std::string_view value)>;
  KeptChanges(GraphView records, SetRecord set) : records_(std::move(records)), set_(std::move(set)) {}
  explicit KeptChanges(GraphMutations& transaction);

  Result<DatabaseNo> new_number();  // for a root
  void put(const KeptGraph& kept);
  // Makes root `number` a dropped database, with the name and options of `database`, and purges the oldest of that name
  // beyond kDroppedPerName.
  void put_dropped(DatabaseNo number, DatabaseRecord database, const Dropping& dropping, uint64_t expires_ms);
  void forget(const KeptGraph& kept);  // its record only; the pages go with the commit, unless a database takes them
  void purge(const KeptGraph& kept);   // with its snapshots
  void purge_snapshots(DatabaseNo owner);

 private:
  const GraphView records_;
  const SetRecord set_;
};

// Puts a snapshot in the place of the transaction's graph, which becomes a dropped database.
Status restore_snapshot(GraphMutations& transaction, const KeptGraph& snapshot, const Dropping& dropping);

}  // namespace graft::graph
