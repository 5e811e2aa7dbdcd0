#include "replication/recovery/divergence_watch.h"

#include <algorithm>
#include <utility>

#include "replication/commit/envelope.h"

namespace graft::replication {

// Only the last step of a commit in steps names a user, so such a commit counts once.
DivergenceWatch::Count DivergenceWatch::count_up_to(const raft::LogFile& log, raft::LogIndex last, Count count) {
  constexpr uint64_t kBatchBytes = 4 << 20;
  while (count.next <= last) {
    const Result<std::vector<raft::LogEntry>> entries = log.entries(count.next, last + 1, kBatchBytes);
    if (!entries.ok() || entries->empty()) {
      count.is_exact = false;
      count.next = count.next < log.first_index() ? log.first_index() : last + 1;
      continue;
    }
    for (const raft::LogEntry& entry : *entries) {
      if (entry.kind != raft::EntryKind::kNormal || entry.data.empty()) continue;
      const Result<Envelope> envelope = decode_envelope(entry.data);
      if (!envelope.ok() || envelope->origins.size() != envelope->change_sets.size()) {
        count.is_exact = false;
        continue;
      }
      for (const CommitOrigin& origin : envelope->origins) count.commits += origin.user.empty() ? 0 : 1;
    }
    count.next += entries->size();
  }
  return count;
}

std::optional<raft::LogIndex> DivergenceWatch::own_finding(const std::vector<MemberHealth>& members) const {
  if (stopped_at_) return stopped_at_;
  std::optional<raft::LogIndex> first;
  for (const MemberHealth& member : members) {
    const std::optional<raft::LogIndex> found = histories_.contradiction_with(member.member.id);
    if (found && (!first || *found < *first)) first = found;
  }
  return first;
}

// A former leader that was only paused has this member's log too, but no majority follows it.
bool DivergenceWatch::has_agreeing_leader(const std::vector<MemberHealth>& members) const {
  const auto votes = [](const MemberHealth& member) { return member.member.has_vote(); };
  return std::ranges::any_of(members, [&](const MemberHealth& leader) {
    const auto follows = [&](const MemberHealth& member) {
      return votes(member) && member.health != Health::kAway && member.leader == leader.member.id &&
             member.term == leader.term;
    };
    return 2 * std::ranges::count_if(members, follows) > std::ranges::count_if(members, votes) &&
           histories_.leads_with_whole_log(leader.member.id, leader.term);
  });
}

std::optional<Branch> DivergenceWatch::review(const std::vector<MemberHealth>& members) {
  if (stopped_at_ && has_agreeing_leader(members)) {
    stopped_at_.reset();
    role_.post(std::exchange(ended_, nullptr));
  }
  const std::optional<raft::LogIndex> found = own_finding(members);
  const std::optional<raft::LogIndex> first = first_divergence(members, found);
  // A member that has halted for another reason may be about to close its log.
  if (!first || (board_.halted() && !stopped_at_)) {
    branch_.reset();
    return std::nullopt;
  }
  if (!is_measuring_) measure(*first);
  if (branch_) branch_->found = found;
  return branch_;
}

void DivergenceWatch::measure(raft::LogIndex first) {
  const std::optional<LogHistory> history = histories_.own();
  if (!history) return;
  Branch branch{.first = first,
                .is_committed = first != 0 && first <= history->commit,
                .last_term = history->terms.last_term(),
                .last_index = log_.last_index(),
                .since = branch_ ? branch_->since : clock_.wall()};
  if (const std::optional<TermStart> start = history->terms.start_at(first); start && first <= branch.last_index) {
    branch.term = start->term;
    branch.nonce = start->nonce;
    branch.begins_term = start->index == first;
  }
  if (first == 0) {
    branch_ = branch;
    return;
  }
  if (committed_.first != first) committed_ = {.first = first, .next = first};
  const raft::LogIndex commit = std::min(history->commit, branch.last_index);
  if (branch_ && branch_->first == first && branch_->last_index == branch.last_index &&
      branch_->last_term == branch.last_term && committed_.next > commit)
    return;
  is_measuring_ = true;
  background_.post([this, branch, commit, before = committed_]() mutable {
    const Count committed = count_up_to(log_, commit, before), all = count_up_to(log_, branch.last_index, committed);
    branch.commits = all.commits;
    branch.unconfirmed = all.commits - committed.commits;
    branch.has_exact_count = all.is_exact;
    role_.post([this, branch, committed] {
      is_measuring_ = false;
      committed_ = committed;
      branch_ = branch;
    });
  });
}

}  // namespace graft::replication
