#pragma once

// What statements have cost on this member since it started, by database, user and text without values
// (docs/slow-statements.md).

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

namespace graft::server {

struct StatementTotals {
  // Four for each doubling of the time, from a microsecond on.
  static constexpr size_t kBuckets = 112;

  uint64_t calls = 0, errors = 0, conflicts = 0, rows = 0, total_ns = 0, max_ns = 0, max_memory_bytes = 0;
  std::array<uint64_t, kBuckets> calls_by_time{};
  std::weak_ptr<const cypher::PreparedQuery> plan;  // of the last call

  void add_call(env::Duration time);
  void add(const StatementTotals& more);  // without the plan
  uint64_t p99_ns() const;                // at most a quarter too high
};

// One statement, from RUN to its last row. The report is thread-safe; the rest belongs to its session's io role.
struct StatementRun {
  cypher::RunReport report;
  std::shared_ptr<const cypher::PreparedQuery> prepared;  // null: it has not been admitted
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
  // Each io role writes to its own, so their locks meet only those who read the statistics.
  class Shard {
   public:
    explicit Shard(size_t max_entries) : max_entries_(max_entries) {}

    // began: since 1970.
    void record(const StatementRun& run, const std::string& user, std::optional<ErrorCode> error, env::Duration began);
    void record_failed_commit(const StatementRun& last_write, const std::string& user, ErrorCode error);

   private:
    friend class StatementStatistics;
    using Key = std::tuple<graph::DatabaseNo, uint64_t, uint64_t>;  // with the hashes of the user and the shape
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

  // started: since 1970.
  StatementStatistics(size_t io_roles, env::Duration started);

  Shard& shard(size_t io_role) { return shards_[io_role]; }
  cypher::ScanTallies& scans() { return scans_; }

  // By shape.
  std::map<std::string, StatementTotals> of(graph::DatabaseNo database,
                                            absl::FunctionRef<bool(const std::string& user)> includes) const;
  cypher::ServerInformation::IndexUse index_use(graph::DatabaseNo database, graph::IndexId index) const;
  void clear(graph::DatabaseNo database);  // but for the use of indexes

 private:
  const env::Duration started_;
  std::deque<Shard> shards_;
  cypher::ScanTallies scans_;
};

}  // namespace graft::server
