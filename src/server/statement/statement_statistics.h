#pragma once

// Cumulative statistics of the statements on this member since it started, grouped by database, user and shape. A shape
// is a statement's text without its literals (docs/operate/slow-statements.md).
// Users are given by their identities (graph::Owner).

#include <array>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <tuple>

#include <absl/container/flat_hash_map.h>
#include <absl/functional/function_ref.h>

#include "base/mutex.h"
#include "cypher/query.h"
#include "replication/commit/wait_report.h"

namespace graft::server {

struct StatementTotals {
  // The latency histogram has four buckets for each power of two, starting at one microsecond.
  static constexpr size_t kBuckets = 112;

  uint64_t calls = 0, errors = 0, conflicts = 0, rows = 0, total_ns = 0, max_ns = 0, max_memory_bytes = 0;
  std::array<uint64_t, kBuckets> calls_by_time{};
  std::weak_ptr<const cypher::PreparedQuery> plan;  // the plan of the last call
  replication::WaitTotals waits;

  void add_call(env::Duration time);
  void add(const StatementTotals& more);  // leaves `plan` unchanged
  uint64_t p99_ns() const;                // overestimates by at most 25%
};

// One statement, from RUN to its last row. The reports are thread-safe; the rest belongs to its session's io role.
struct StatementRun {
  cypher::RunReport report;
  mutable replication::WaitReport waits;                  // those that the statistics do not have yet
  std::shared_ptr<const cypher::PreparedQuery> prepared;  // null until the statement is admitted
  graph::DatabaseNo database = 0;
  env::Duration time{0};  // without the pauses between the client's requests
  uint64_t rows = 0;

  void admitted(const std::shared_ptr<const cypher::PreparedQuery>& query, graph::DatabaseNo in) {
    if (prepared != query) prepared = query;
    database = in;
  }
};

// Thread-safe.
class StatementStatistics {
 public:
  // Each io role writes to its own shard, so a shard's lock is contended only by readers of the statistics.
  class Shard {
   public:
    explicit Shard(size_t max_entries) : max_entries_(max_entries) {}

    // Adds one run to the statistics. `began` is the time since 1970.
    void record(const StatementRun& run, const std::string& user, std::optional<ErrorCode> error, env::Duration began);
    void record_commit(const StatementRun& last_write, const std::string& user, std::optional<ErrorCode> error);

   private:
    friend class StatementStatistics;
    using Key = std::tuple<graph::DatabaseNo, uint64_t, uint64_t>;  // database, hash of the user, hash of the shape
    struct Entry {
      std::string user, shape;
      StatementTotals totals;
    };
    struct Reads {
      uint64_t statements = 0;
      env::Duration last{0};
    };

    StatementTotals& totals_of(const StatementRun& run, const std::string& user) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
    void drop_cheapest() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

    const size_t max_entries_;
    mutable Mutex mutex_;
    absl::flat_hash_map<Key, std::unique_ptr<Entry>> entries_ ABSL_GUARDED_BY(mutex_);
    absl::flat_hash_map<std::pair<graph::DatabaseNo, graph::IndexId>, Reads> index_reads_ ABSL_GUARDED_BY(mutex_);
  };

  // `started` is the time since 1970.
  StatementStatistics(size_t io_roles, env::Duration started);

  Shard& shard(size_t io_role) { return shards_[io_role]; }
  cypher::ScanTallies& scans() { return scans_; }

  // The database's totals by shape, summed over the users for whom `includes` returns true. The statements of
  // other users also stay anonymous as blockers.
  std::map<std::string, StatementTotals> of(graph::DatabaseNo database,
                                            absl::FunctionRef<bool(const std::string& user)> includes) const;
  cypher::ServerInformation::IndexUse index_use(graph::DatabaseNo database, graph::IndexId index) const;
  void clear(graph::DatabaseNo database);  // keeps the counts of index use

 private:
  const env::Duration started_;
  std::deque<Shard> shards_;
  cypher::ScanTallies scans_;
};

}  // namespace graft::server
