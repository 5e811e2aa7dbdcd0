#include "cypher/runtime/scan_tallies.h"

#include <algorithm>

namespace graft::cypher {

std::shared_ptr<ScanTallies::Counts> ScanTallies::counts_for(graph::DatabaseNo database,
                                                             const IndexCandidate& candidate, std::string_view user,
                                                             std::string_view shape) {
  const MutexLock lock(mutex_);
  if (entries_.size() >= kMaxTallies) drop_smallest();
  Entry& entry = entries_[{database, candidate}];
  if (entry.statements.size() < kMaxStatements) entry.statements.emplace(user, shape);
  return entry.counts;
}

void ScanTallies::drop_smallest() {
  std::vector<uint64_t> scanned;
  scanned.reserve(entries_.size());
  for (const auto& [key, entry] : entries_) scanned.push_back(entry.counts->scanned);
  const auto quarter = scanned.begin() + std::ssize(scanned) / 4;
  std::ranges::nth_element(scanned, quarter);
  std::erase_if(entries_, [&](const auto& entry) { return entry.second.counts->scanned <= *quarter; });
}

std::vector<ScanTallies::Tally> ScanTallies::of(graph::DatabaseNo database) const {
  std::vector<Tally> tallies;
  const MutexLock lock(mutex_);
  for (const auto& [key, entry] : entries_) {
    if (key.first == database)
      tallies.push_back({key.second, entry.counts->scanned, entry.counts->kept, entry.statements});
  }
  return tallies;
}

void ScanTallies::clear(graph::DatabaseNo database) {
  const MutexLock lock(mutex_);
  std::erase_if(entries_, [&](const auto& entry) { return entry.first.first == database; });
}

}  // namespace graft::cypher
