#include "replication/commit/database_guard.h"

#include <algorithm>

#include <fmt/format.h>

#include "graph/access/database_records.h"
#include "graph/read/stored_size.h"
#include "replication/disk/disk_room.h"

namespace graft::replication {
namespace {

using graph::catalog_bytes;
using graph::graph_bytes;

// A removal may bring its receipt, or clients that give keys could not make room.
bool only_removes(const graph::WriteCounters& c) {
  if (c.receipts_added != 0 && !c.contains_updates()) return false;
  return c.properties_set == c.properties_removed &&
         c.nodes_created + c.relationships_created + c.labels_added + c.catalog_bytes == 0;
}

}  // namespace

void DatabaseGuard::note_growth(graph::DatabaseNo database, uint64_t bytes) {
  if (const auto bound = bounds_.find(database); bound != bounds_.end()) bound->second += bytes;
}

Status DatabaseGuard::admit(const graph::GraphView& records, const storage::Fork& fork,
                            const graph::WriteCounters& written) {
  if (written.contains_system_updates() && !written.contains_updates() && written.catalog_bytes == 0)
    return {};  // about users or databases
  const std::optional<graph::DatabaseRecord> database = graph::database_by_number(records, fork.root());
  if (!database) return graph::dropped_database();
  GRAFT_TRY(graph::check_writable(*database));
  return only_removes(written) ? Status() : check_size(*database, fork, written.catalog_bytes);
}

Status DatabaseGuard::check_size(const graph::GraphView& records, const storage::Fork& fork) {
  const std::optional<graph::DatabaseRecord> database = graph::database_by_number(records, fork.root());
  return database ? check_size(*database, fork, 0) : Status();
}

Status DatabaseGuard::check_size(const graph::DatabaseRecord& database, const storage::Fork& fork,
                                 uint64_t new_catalog_bytes) {
  const std::optional<uint64_t> limit = database.options.max_bytes;
  if (!limit) return {};
  if (const auto bound = bounds_.find(fork.root()); bound != bounds_.end() && bound->second <= *limit) return {};
  const storage::PageReader base = fork.base_version().reader_of(fork.root());
  const uint64_t grown = graph_bytes(fork.reader()) + new_catalog_bytes;  // a catalog is written at its fork's end
  const uint64_t bytes = grown + catalog_bytes(base);
  bounds_[fork.root()] = bytes;
  if (bytes <= *limit || grown < graph_bytes(base)) return {};
  return Error{ErrorCode::kDatabaseFull,
               fmt::format("The database '{0}' is full: with this transaction it would have {1}, and its maxSize is "
                           "{2}. Delete data, or raise the limit with ALTER DATABASE `{0}` SET OPTION maxSize.",
                           database.name, readable_bytes(bytes), readable_bytes(*limit))};
}

Status check_record_size(graph::GraphTransaction& transaction, uint64_t max_bytes) {
  const std::optional<graph::DatabaseRecord> database = graph::database_of(transaction.view());
  if (!database || database->copying) return {};
  const graph::HistoryOptions history = graph::history_options(database->options);
  if (history.capture == graph::Enrichment::kOff || !history.keeps_records()) return {};
  const uint64_t limit = std::min(max_bytes, database->options.query_memory_bytes.value_or(max_bytes));
  if (transaction.draft_record(history.capture, limit)) return {};
  return Error{ErrorCode::kQueryMemory,
               fmt::format("The transaction's record for change streams needs more memory than its limit of {} ({}): "
                           "with txLogEnrichment each event repeats keys, and with FULL all properties. Change fewer "
                           "nodes and relationships at once, with CALL {{ ... }} IN TRANSACTIONS.",
                           readable_bytes(limit), limit < max_bytes ? "queryMemory" : "query_memory_mb")};
}

}  // namespace graft::replication
