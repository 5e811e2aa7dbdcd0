#pragma once

// Roots that hold a graph which is no database (ADR 0028). The system records:
//
//   database-dropped/NAME/N       a dropped database, or a graph that was replaced; NAME is in lower case
//   database-snapshot/OWNER/NAME  a named snapshot of the database with that number
//   database-shadow/N             where a huge transaction is being committed
//   database-kept/N               the key of the one of these that has root N
//
// A root's pages go when it has neither such a record nor a database's.

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "graph/access/database_records.h"

namespace graft::graph {

inline constexpr uint64_t kUsualMaxSnapshots = 100;
// A test suite may empty its database thousands of times within the retention time. Before format 5 the limit is 3.
inline constexpr size_t kDroppedPerName = 1000, kDroppedPerNameInFormat4 = 3;
// Copies, snapshots and dropped databases of one origin. Giving up a shared page takes a look at each.
inline constexpr size_t kMaxFamily = 10'000;

struct KeptGraph {
  enum class Kind : uint8_t { kDropped, kSnapshot, kShadow };
  Kind kind = Kind::kDropped;
  DatabaseNo number = 0;                 // of its root
  DatabaseNo owner = 0;                  // of a snapshot
  std::string name;                      // of the snapshot, or that the database had
  std::string user;                      // who made or dropped it
  uint64_t made_ms = 0, expires_ms = 0;  // since 1970; 0: never
  uint64_t tx = 0;                       // the last commit in a snapshot
  DatabaseRecord database;               // of a dropped one, as it comes back
};

bool is_kept(const GraphView& view, DatabaseNo number);
std::optional<KeptGraph> kept_graph(const GraphView& view, DatabaseNo number);
std::optional<KeptGraph> find_snapshot(const GraphView& view, DatabaseNo owner, std::string_view name);
// These are sorted by age, oldest first.
std::vector<KeptGraph> snapshots_of(const GraphView& view, DatabaseNo owner);
std::vector<KeptGraph> dropped_databases(const GraphView& view, std::string_view name);
std::vector<KeptGraph> all_kept(const GraphView& view, KeptGraph::Kind kind);

// ---- keys and values, for those who write them
std::string kept_key(const KeptGraph& kept);
std::string kept_number_key(DatabaseNo number);
std::optional<DatabaseNo> number_in_kept_key(std::string_view key);  // nullopt: it is no kept_number_key
std::string encode_kept(const KeptGraph& kept);

}  // namespace graft::graph
