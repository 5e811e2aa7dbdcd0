#include "replication/commit/apply_lag.h"

#include <algorithm>
#include <functional>

namespace graft::replication {

env::Duration ApplyLag::observe(env::Duration now, raft::LogIndex own,
                                const std::map<raft::MemberId, raft::LogIndex>& applied,
                                const std::vector<raft::MemberId>& voters) {
  if (voters.empty()) return env::Duration{0};
  if (history_.empty() || history_.back().second != own) history_.emplace_back(now, own);
  std::vector<raft::LogIndex> indexes;
  for (raft::MemberId id : voters) {
    auto it = applied.find(id);
    indexes.push_back(it == applied.end() ? 0 : it->second);
  }
  std::sort(indexes.begin(), indexes.end(), std::greater<>());
  raft::LogIndex majority = indexes[voters.size() / 2];
  // The oldest entry that the majority lacks shows how long it has been behind.
  while (!history_.empty() && history_.front().second <= majority) history_.pop_front();
  env::Duration lag = history_.empty() ? env::Duration{0} : now - history_.front().first;
  // Entries that have queued up behind a large one are drained first.
  if (lag < kResumeAt) expected_.erase(expected_.begin(), expected_.upper_bound(majority));
  for (const auto& [index, time] : expected_) lag -= time;
  return std::max(lag, env::Duration{0});
}

}  // namespace graft::replication
