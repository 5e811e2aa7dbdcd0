#pragma once

// A kept graph is a root that belongs to no live database (ADR 0028). These system records describe kept graphs; N is
// the root's number:
//
//   database-dropped/NAME/N       a dropped database, or a graph that was replaced; NAME is in lower case
//   database-snapshot/OWNER/NAME  a named snapshot of database number OWNER
//   database-shadow/N             a shadow, in which a huge commit or an erasure builds the next state
//   database-kept/N               the key of root N's record among the three kinds above
//
// A root's pages are freed once the root has neither one of these records nor a database record.

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "graph/access/database_records.h"

namespace graft::graph {

inline constexpr uint64_t kUsualMaxSnapshots = 100;
// The most dropped graphs that are kept under one name. The limit is high because a test suite may empty its database
// thousands of times within the retention time.
inline constexpr size_t kDroppedPerName = 1000, kDroppedPerNameInFormat4 = 3;
// The most copies, snapshots and dropped databases that may share pages. Releasing a shared page checks each of them.
inline constexpr size_t kMaxFamily = 10'000;

struct KeptGraph {
  enum class Kind : uint8_t { kDropped, kSnapshot, kShadow };
  Kind kind = Kind::kDropped;
  DatabaseNo number = 0;                 // the root's number
  DatabaseNo owner = 0;                  // for a snapshot or shadow: its database
  std::string name;                      // the name of the snapshot or of the dropped database
  std::string user;                      // the user who created the snapshot or dropped the database
  uint64_t made_ms = 0, expires_ms = 0;  // since 1970; 0: never
  uint64_t tx = 0;                       // the last commit in a snapshot
  DatabaseRecord database;               // for a dropped database: the record that UNDROP restores
};

bool is_kept(const GraphView& view, DatabaseNo number);
std::optional<KeptGraph> kept_graph(const GraphView& view, DatabaseNo number);
std::optional<KeptGraph> find_snapshot(const GraphView& view, DatabaseNo owner, std::string_view name);
// The following functions return the oldest graph first.
std::vector<KeptGraph> snapshots_of(const GraphView& view, DatabaseNo owner);
std::vector<KeptGraph> dropped_databases(const GraphView& view, std::string_view name);
std::vector<KeptGraph> all_kept(const GraphView& view, KeptGraph::Kind kind);

// ---- encoding of keys and values
std::string kept_key(const KeptGraph& kept);
std::string kept_number_key(DatabaseNo number);
// The inverse of kept_number_key(). Returns nullopt for any other key.
std::optional<DatabaseNo> number_in_kept_key(std::string_view key);
std::string encode_kept(const KeptGraph& kept);

}  // namespace graft::graph
