#include "replication/commit/commit_admission.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/readable_bytes.h"
#include "graph/access/database_records.h"
#include "graph/catalog/stored_statement.h"
#include "graph/read/read_set.h"
#include "graph/read/stored_size.h"
#include "replication/disk/disk_room.h"
#include "storage/sizes.h"

namespace graft::replication {
namespace {

using graph::catalog_bytes;

constexpr uint64_t kLogOfHugeCommit = 64 << 20;

// A deletion with a receipt still counts, or clients that use idempotency keys could not free space.
bool only_removes(const CommitAdmission::Write& write) {
  const graph::WriteCounters& c = write.counters;
  if (write.origin != CommitAdmission::Origin::kClient) return false;
  if (c.receipts_added != 0 && !c.contains_updates()) return false;
  return c.properties_set == c.properties_removed &&
         c.nodes_created + c.relationships_created + c.labels_added + c.catalog_bytes + c.graphs_replaced == 0;
}

// A client that only deletes would be puzzled by the advice to delete data.
Status blame_triggers(const CommitAdmission::Write& write, Status verdict) {
  const auto& own = write.counters.before_triggers;
  if (verdict.ok() || own == nullptr || !only_removes({write.origin, write.database, *own})) return verdict;
  std::string titles;
  const graph::GraphView before(write.after->base_version().in(write.database));
  for (const graph::StoredStatementPtr& trigger : before.catalog_data().stored_statements())
    if (trigger->guards_commits()) titles += (titles.empty() ? "the " : " or the ") + trigger->title();
  return Error{
      verdict.error().code,
      fmt::format("{} This transaction only deletes, but {} adds data to it: stop that trigger while you delete.",
                  verdict.error().message, titles.empty() ? "a trigger" : titles)};
}

Error huge_with_records() {
  return {ErrorCode::kTransactionTooLarge,
          "A transaction that has outgrown its memory cannot also change users, databases or snapshots, or call "
          "db.dropDB: do that in a transaction of its own."};
}

Error change_too_large(uint64_t bytes, uint64_t limit_bytes) {
  return {
      ErrorCode::kTransactionTooLarge,
      fmt::format("the transaction changes {} bytes, the limit is {}; split it, for instance with CALL {{ ... }} IN "
                  "TRANSACTIONS",
                  bytes, limit_bytes)};
}

}  // namespace

Status CommitAdmission::admit(const graph::GraphView& records, const Write& write, uint64_t checkpoint_bytes) {
  if (write.replaces_graph) bounds_.erase(write.database);
  else if (const auto bound = bounds_.find(write.database); bound != bounds_.end()) bound->second += write.growth;
  const graph::WriteCounters& counters = write.counters;
  // Changes of users, databases and snapshots are how an operator frees space or stops a tenant.
  const bool only_records = counters.contains_system_updates() && !counters.contains_updates() && only_removes(write) &&
                            !write.replaces_graph;
  if (write.origin == Origin::kCluster) return {};
  GRAFT_TRY(board_.check_not_fenced());
  const std::optional<graph::DatabaseRecord> database = graph::database_by_number(records, write.database);
  if (database && write.changes != nullptr && write.origin == Origin::kClient)
    GRAFT_TRY(check_changes(*write.changes, *database));
  if (only_records) return {};
  if (!database) return graph::dropped_database();
  if (write.origin == Origin::kClient) GRAFT_TRY(graph::check_writable(*database));
  Status verdict = check_room(write, checkpoint_bytes);
  if (write.after == nullptr || only_removes(write)) return verdict;
  if (verdict.ok()) verdict = check_size(*database, *write.after, counters.catalog_bytes);
  return blame_triggers(write, std::move(verdict));
}

Result<std::string> CommitAdmission::admit_fork(graph::GraphTransaction& fork, const storage::VersionRef& head,
                                                uint64_t large_bytes) const {
  GRAFT_TRY(fork.check_constraints());
  GRAFT_TRY(fork.memory_status());
  if (fork.is_huge() || fork.change_bytes() > large_bytes) {
    fork.view().write_pending();
    // A huge transaction is judged by its size too, since no other write can change its database before the commit.
    Write write{.origin = Origin::kClient, .database = head.root(), .counters = fork.counters()};
    if (fork.is_huge()) {
      write.after = &fork.fork();  // its first step demands the disk space, when the size of its record is known
    } else {
      write.log_bytes = fork.change_bytes();
      write.growth = fork.fork().bytes_made();
    }
    GRAFT_TRY(CommitAdmission(limits_, board_, room_)
                  .admit(graph::GraphView(head.in(0)), write, storage::checkpoint_bytes(fork.fork().base_version())));
  }
  if (fork.is_huge())
    return fork.write_set().has_written_system_records() ? Result<std::string>(huge_with_records()) : std::string();
  // The route is now fixed, so the fork must not become huge when concurrent commits are added to it.
  fork.allow_huge(0);
  GRAFT_TRY(check_changes(fork, graph::database_of(fork.view()).value_or(graph::DatabaseRecord())));
  return fork.change_set();
}

// The changes end up in pages, which may be smaller. Pages that are only rewritten need no lasting space. The
// changes and the record also pass through the log, which checkpoints cut meanwhile.
uint64_t CommitAdmission::disk_bytes_of_huge(uint64_t change_bytes, uint64_t page_bytes, uint64_t record_bytes) {
  return std::min(change_bytes, page_bytes) + record_bytes + std::min(change_bytes + record_bytes, kLogOfHugeCommit);
}

// The other half is for pieces that are on their way to the log, and keeps the disk clear of a shortage.
bool CommitAdmission::must_cut_log(uint64_t log_bytes) const {
  return log_bytes > kLogOfHugeCommit / 2 && room_.tight();
}

Status CommitAdmission::check_room(const Write& write, uint64_t checkpoint_bytes) const {
  constexpr uint64_t kCommandBytes = 1 << 10;
  const bool removes = only_removes(write);
  // Dropping a graph, an index or the history costs next to nothing. Deleting entities copies pages first.
  const graph::WriteCounters& c = write.counters;
  const bool deletes = c.nodes_deleted + c.relationships_deleted + c.properties_removed + c.labels_removed != 0;
  if (removes && write.log_bytes + write.later_bytes <= kCommandBytes && (write.replaces_graph || !deletes)) return {};
  if (!removes || !room_.level()) GRAFT_TRY(board_.check_room());
  // The changes go to the log, and into a record of the history that may not have been made yet.
  const uint64_t bytes = 2 * write.log_bytes + write.later_bytes;
  if (const auto lack = room_.lacks_for_commit(checkpoint_bytes + bytes, removes)) return no_room_error(*lack);
  // A commit that filled the followers' disks would have all other writes refused with it. Only its own pages count
  // there, because checkpoint_bytes includes those of other open transactions, which the followers may never get.
  const uint64_t own_bytes = std::min(write.growth, checkpoint_bytes) + bytes;
  const uint64_t spare = board_.spare_bytes_of_majority();
  if (removes || own_bytes <= spare) return {};
  const uint64_t added = room_.added_by_commit(own_bytes);
  if (added <= spare) return {};
  return no_room_error(fmt::format("this commit needs {}, and the disks of a majority of the voters can spare only {}",
                                   readable_bytes(added), readable_bytes(spare)));
}

Status CommitAdmission::check_size(const graph::DatabaseRecord& database, const storage::Fork& fork,
                                   uint64_t new_catalog_bytes) {
  const std::optional<uint64_t> limit = database.options.max_bytes;
  if (!limit) return {};
  if (const auto bound = bounds_.find(fork.root()); bound != bounds_.end() && bound->second <= *limit) return {};
  const storage::PageReader base = fork.base_version().reader_of(fork.root());
  const storage::TreeSize size = graph::graph_size(fork.reader(), graph::kCountOnLane);
  // The catalog's pages are written only when the fork is finished, so add their growth separately.
  const uint64_t grown = size.data_bytes + new_catalog_bytes;
  const uint64_t bytes = grown + catalog_bytes(base);
  if (size.complete) bounds_[fork.root()] = bytes;
  if (bytes <= *limit || grown < graph::graph_size(base, graph::kCountOnLane).data_bytes) return {};
  return Error{ErrorCode::kDatabaseFull,
               fmt::format("The database '{0}' is full: with this transaction it would have {1}, and its maxSize is "
                           "{2}. Delete data, or raise the limit with ALTER DATABASE `{0}` SET OPTION maxSize.",
                           database.name, readable_bytes(bytes), readable_bytes(*limit))};
}

Status CommitAdmission::check_changes(graph::GraphTransaction& changes, const graph::DatabaseRecord& database) const {
  if (changes.change_bytes() > limits_.transaction_bytes)
    return change_too_large(changes.change_bytes(), limits_.transaction_bytes);
  if (database.copying) return {};
  const uint64_t max_bytes = limits_.record_bytes;
  const graph::HistoryOptions history = graph::history_options(database.options);
  if (history.capture == graph::Enrichment::kOff || !history.keeps_records()) return {};
  const uint64_t limit = std::min(max_bytes, database.options.query_memory_bytes.value_or(max_bytes));
  if (changes.draft_record(history.capture, limit)) return {};
  return Error{ErrorCode::kQueryMemory,
               fmt::format("The transaction's record for change streams needs more memory than its limit of {} ({}): "
                           "with txLogEnrichment each event repeats keys, and with FULL all properties. Change fewer "
                           "nodes and relationships at once, with CALL {{ ... }} IN TRANSACTIONS.",
                           readable_bytes(limit), limit < max_bytes ? "queryMemory" : "query_memory_mb")};
}

}  // namespace graft::replication
