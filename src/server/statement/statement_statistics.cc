#include "server/statement/statement_statistics.h"

#include <algorithm>
#include <bit>

namespace graft::server {
namespace {

constexpr size_t kStatementsOfMember = 5000, kLeastStatementsOfShard = 1000;
constexpr size_t kMaxIndexesCounted = 100'000;
constexpr uint64_t kFirstBucketNs = 1024;

size_t time_bucket(uint64_t ns) {
  if (ns < kFirstBucketNs) return 0;
  const auto doublings = static_cast<size_t>(std::bit_width(ns / kFirstBucketNs)) - 1;
  const uint64_t quarter = (ns >> doublings) / (kFirstBucketNs / 4) - 4;
  return std::min<size_t>(4 * doublings + quarter, StatementTotals::kBuckets - 1);
}

uint64_t end_of_time_bucket(size_t bucket) { return (kFirstBucketNs / 4 * (5 + bucket % 4)) << (bucket / 4); }

void count_error(ErrorCode error, StatementTotals* totals) {
  ++(error == ErrorCode::kConflict ? totals->conflicts : totals->errors);
}

}  // namespace

void StatementTotals::add_call(env::Duration time) {
  const auto ns = static_cast<uint64_t>(std::max<int64_t>(time / std::chrono::nanoseconds(1), 0));
  ++calls;
  total_ns += ns;
  max_ns = std::max(max_ns, ns);
  ++calls_by_time[time_bucket(ns)];
}

void StatementTotals::add(const StatementTotals& more) {
  calls += more.calls;
  errors += more.errors;
  conflicts += more.conflicts;
  rows += more.rows;
  waits.add(more.waits);
  total_ns += more.total_ns;
  max_ns = std::max(max_ns, more.max_ns);
  max_memory_bytes = std::max(max_memory_bytes, more.max_memory_bytes);
  for (size_t i = 0; i < kBuckets; ++i) calls_by_time[i] += more.calls_by_time[i];
}

uint64_t StatementTotals::p99_ns() const {
  uint64_t faster = 0;
  for (size_t i = 0; i + 1 < kBuckets; ++i) {
    faster += calls_by_time[i];
    if (faster >= calls - calls / 100) return std::min(end_of_time_bucket(i), max_ns);
  }
  return max_ns;
}

StatementTotals& StatementStatistics::Shard::totals_of(const StatementRun& run, const std::string& user) {
  const cypher::StatementShape& shape = run.prepared->shape();
  const Key key{run.database, checksum64(user), shape.hash};
  if (const auto found = entries_.find(key); found != entries_.end()) return found->second->totals;
  if (entries_.size() >= max_entries_) drop_cheapest();
  return entries_.emplace(key, std::make_unique<Entry>(Entry{user, shape.text, {}})).first->second->totals;
}

// Evicts a tenth of the entries: the cheapest ones of the databases with the most entries. One tenant's flood of
// statements thus does not evict the entries of other tenants.
void StatementStatistics::Shard::drop_cheapest() {
  struct Ranked {
    size_t costlier;  // how many statements of the same database cost more
    uint64_t total_ns;
    Key key;
  };
  std::vector<Ranked> all;
  all.reserve(entries_.size());
  for (const auto& [key, entry] : entries_) all.push_back({0, entry->totals.total_ns, key});
  std::ranges::sort(all, std::greater(), [](const Ranked& r) { return std::pair(r.total_ns, r.key); });
  absl::flat_hash_map<graph::DatabaseNo, size_t> seen;
  for (Ranked& ranked : all) ranked.costlier = seen[std::get<0>(ranked.key)]++;
  std::ranges::stable_sort(all, {}, &Ranked::costlier);
  for (size_t i = all.size() * 9 / 10; i < all.size(); ++i) entries_.erase(all[i].key);
}

void StatementStatistics::Shard::record(const StatementRun& run, const std::string& user,
                                        std::optional<ErrorCode> error, env::Duration began) {
  const MutexLock lock(mutex_);
  StatementTotals& totals = totals_of(run, user);
  totals.add_call(run.time);
  totals.rows += run.rows;
  totals.waits.add(run.waits.take());
  totals.max_memory_bytes = std::max(totals.max_memory_bytes, run.report.memory_bytes());
  if (error) count_error(*error, &totals);
  if (totals.plan.owner_before(run.prepared) || run.prepared.owner_before(totals.plan)) totals.plan = run.prepared;
  if (index_reads_.size() >= kMaxIndexesCounted) {  // most belong to indexes and databases that are gone
    env::Duration oldest = began;
    for (const auto& [index, reads] : index_reads_) oldest = std::min(oldest, reads.last);
    absl::erase_if(index_reads_, [&](const auto& reads) { return reads.second.last <= oldest + (began - oldest) / 2; });
  }
  auto* const counted = &index_reads_;  // Clang's thread safety analysis does not see the lock inside a lambda
  run.report.each_index([&](graph::IndexId index) {
    Reads& reads = (*counted)[{run.database, index}];
    reads = {reads.statements + 1, std::max(reads.last, began)};
  });
}

void StatementStatistics::Shard::record_commit(const StatementRun& last_write, const std::string& user,
                                               std::optional<ErrorCode> error) {
  const replication::WaitTotals waits = last_write.waits.take();
  if (!error && waits.blockers.empty()) return;
  const MutexLock lock(mutex_);
  StatementTotals& totals = totals_of(last_write, user);
  totals.waits.add(waits);
  if (error) count_error(*error, &totals);
}

StatementStatistics::StatementStatistics(size_t io_roles, env::Duration started) : started_(started) {
  for (size_t i = 0; i < io_roles; ++i)
    shards_.emplace_back(std::max(kStatementsOfMember / io_roles, kLeastStatementsOfShard));
}

std::map<std::string, StatementTotals> StatementStatistics::of(
    graph::DatabaseNo database, absl::FunctionRef<bool(const std::string&)> includes) const {
  std::map<std::string, StatementTotals> by_shape;
  for (const Shard& shard : shards_) {
    std::vector<Shard::Entry> copies;  // copy first, to block the io role as briefly as possible
    {
      const MutexLock lock(shard.mutex_);
      for (const auto& [key, entry] : shard.entries_)
        if (std::get<0>(key) == database) copies.push_back(*entry);
    }
    for (Shard::Entry& entry : copies) {
      if (!includes(entry.user)) continue;
      for (replication::WaitTotals::Blocker& blocker : entry.totals.waits.blockers)
        if (!includes(std::exchange(blocker.user, {}))) blocker.shape.clear();
      StatementTotals& totals = by_shape[entry.shape];
      totals.add(entry.totals);
      if (totals.plan.expired()) totals.plan = entry.totals.plan;
    }
  }
  return by_shape;
}

cypher::ServerInformation::IndexUse StatementStatistics::index_use(graph::DatabaseNo database,
                                                                   graph::IndexId index) const {
  cypher::ServerInformation::IndexUse use{.tracked_since = started_};
  for (const Shard& shard : shards_) {
    const MutexLock lock(shard.mutex_);
    const auto found = shard.index_reads_.find({database, index});
    if (found == shard.index_reads_.end()) continue;
    use.statements += found->second.statements;
    use.last = std::max(use.last, found->second.last);
  }
  return use;
}

void StatementStatistics::clear(graph::DatabaseNo database) {
  for (Shard& shard : shards_) {
    const MutexLock lock(shard.mutex_);
    absl::erase_if(shard.entries_, [&](const auto& entry) { return std::get<0>(entry.first) == database; });
  }
  scans_.clear(database);
}

}  // namespace graft::server
