#include "replication/commit/database_guard.h"

#include <fmt/format.h>

#include "graph/access/database_records.h"
#include "replication/disk/disk_room.h"

namespace graft::replication {
namespace {

uint64_t database_bytes(const storage::PageReader& pages) {
  uint64_t bytes = 0;
  for (const storage::TableId table : pages.tables()) {
    if (table >> graph::kGenerationShift != 0) bytes += pages.table_bytes(table);  // not its history, nor staged parts
  }
  return bytes;
}

bool only_removes(const graph::WriteCounters& c) {
  return c.nodes_created + c.relationships_created + c.properties_set + c.labels_added + c.indexes_added +
             c.constraints_added ==
         0;
}

}  // namespace

void DatabaseGuard::note_growth(graph::DatabaseNo database, uint64_t bytes) {
  if (const auto bound = bounds_.find(database); bound != bounds_.end()) bound->second += bytes;
}

Status DatabaseGuard::admit(const graph::GraphView& records, const storage::Fork& fork,
                            const graph::WriteCounters& written) {
  if (written.contains_system_updates() && !written.contains_updates()) return {};  // about users or databases
  const std::optional<graph::DatabaseRecord> database = graph::database_by_number(records, fork.root());
  if (!database) return graph::dropped_database();
  GRAFT_TRY(graph::check_writable(*database));
  const std::optional<uint64_t> limit = database->options.max_bytes;
  if (!limit || only_removes(written)) return {};
  if (const auto bound = bounds_.find(fork.root()); bound != bounds_.end() && bound->second <= *limit) return {};
  const uint64_t bytes = database_bytes(fork.reader());
  bounds_[fork.root()] = bytes;
  if (bytes <= *limit || bytes < database_bytes(fork.base_version().reader_of(fork.root()))) return {};
  return Error{ErrorCode::kDatabaseFull,
               fmt::format("The database '{0}' is full: with this transaction it would have {1}, and its maxSize is "
                           "{2}. Delete data, or raise the limit with ALTER DATABASE `{0}` SET OPTION maxSize.",
                           database->name, readable_bytes(bytes), readable_bytes(*limit))};
}

}  // namespace graft::replication
