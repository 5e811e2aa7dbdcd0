#include "replication/recovery/history_comparison.h"

#include <algorithm>
#include <charconv>

#include <fmt/format.h>

#include "env/trace_limited.h"

namespace graft::replication {
namespace {

constexpr std::string_view kBeforeFirstEntry = "has the log entries ";

}  // namespace

std::optional<LogHistory> HistoryComparison::own() const {
  const raft::LogIndex applied = chain_.applied().index;  // before the terms, which only grow
  std::optional<LogHistory> history = LogHistory::of(chain_.terms(), applied, log_);
  // A leader sends the first entry of its term while the log role is still writing that entry.
  if (const std::optional<TermStart> led = driver_.led_term(); history && led) {
    history->terms.add(*led);
    history->leader_term = led->term;
  }
  return history;
}

void HistoryComparison::announce(std::vector<raft::OutgoingMessage>* messages) {
  const auto is_informed = [this](const raft::OutgoingMessage& message) { return informed_.contains(message.to); };
  if (std::ranges::all_of(*messages, is_informed)) return;
  const std::optional<LogHistory> history = own();
  if (!history) return;
  const std::string bytes = history->encode();
  std::vector<raft::OutgoingMessage> announcements;
  for (const raft::OutgoingMessage& message : *messages) {
    if (!informed_.insert(message.to).second) continue;
    for (const bool urgent : {false, true})
      announcements.push_back({.to = message.to, .bytes = bytes, .urgent = urgent});
  }
  messages->insert(messages->begin(), announcements.begin(), announcements.end());
}

void HistoryComparison::compare(Peer* peer) const {
  const LogHistory here = own().value_or(LogHistory());
  peer->first_contradiction = here.first_contradiction(peer->history);
  peer->first_lacking = peer->history.leader_term == 0 ? std::nullopt : here.first_entry_lacking_in(peer->history);
}

bool HistoryComparison::admits(raft::MemberId from, std::string_view message) {
  Peer& peer = peers_[from];
  if (std::optional<LogHistory> history = LogHistory::decode(message)) {
    peer.history = std::move(*history);
    const bool was_known = peer.first_contradiction.has_value();
    compare(&peer);
    if (peer.first_contradiction && !was_known) {
      env::trace_limited(env::TraceLevel::kError, "replica",
                         "node {} has another history than this node from log entry {} on, so its messages are "
                         "dropped: see the problem lost_writes",
                         from, *peer.first_contradiction);
    }
    return false;
  }
  if (peer.first_contradiction || peer.first_lacking) return admits_from_differing(from, peer, message);
  if (from == driver_.state().leader) leader_heard_at_ = clock_.monotonic();
  return true;
}

bool HistoryComparison::admits_from_differing(raft::MemberId from, const Peer& peer, std::string_view message) {
  const Result<raft::MessageInfo> info = raft::inspect_message(message);
  if (!info.ok() || !driver_.running()) return false;
  const bool sends_as_leader = peer.first_lacking && info->is_from_leader && info->term == peer.history.leader_term;
  // Any deposed leader may lack the commits of its successors. Raft tells it of the later term.
  if (!peer.first_contradiction && (!sends_as_leader || info->term < driver_.state().term)) return true;
  // The sender may have been paused, and not know yet that its majority has gone over to this member's history.
  const bool has_own_leader =
      driver_.leads() || (leader_heard_at_ && clock_.monotonic() - *leader_heard_at_ < driver_.election_timeout());
  if (sends_as_leader && !has_own_leader) stop_for(from, *peer.first_lacking);
  return false;
}

void HistoryComparison::stop_for(raft::MemberId leader, raft::LogIndex first_lacking) {
  diverged_(fmt::format("node {} {}{} to {}, which the leader, node {}, lacks", self_, kBeforeFirstEntry, first_lacking,
                        log_.last_index(), leader));
}

raft::LogIndex HistoryComparison::first_entry_named_in(std::string_view cause) {
  raft::LogIndex first = 0;
  if (const size_t at = cause.find(kBeforeFirstEntry); at != std::string_view::npos)
    std::from_chars(cause.data() + at + kBeforeFirstEntry.size(), cause.data() + cause.size(), first);
  return first;
}

std::optional<raft::LogIndex> HistoryComparison::contradiction_with(raft::MemberId id) const {
  const auto peer = peers_.find(id);
  return peer == peers_.end() ? std::nullopt : peer->second.first_contradiction;
}

// Finding no difference proves nothing, because the histories may not overlap, or may lack nonces. The commit index is
// no bound either: after a crash, this member may have forgotten that later entries are committed.
bool HistoryComparison::leads_with_whole_log(raft::MemberId id, raft::Term term) const {
  const auto peer = peers_.find(id);
  if (peer == peers_.end() || term == 0 || peer->second.history.leader_term != term) return false;
  const LogHistory here = own().value_or(LogHistory());
  const raft::LogIndex last = std::max(log_.last_index(), here.commit);
  const std::optional<TermStart> ours = here.terms.start_at(last), theirs = peer->second.history.terms.start_at(last);
  return ours && theirs && ours->nonce != 0 && ours->term == theirs->term && ours->nonce == theirs->nonce;
}

bool HistoryComparison::admits_snapshot(const storage::CheckpointMeta& snapshot) const {
  return !own().value_or(LogHistory()).contradicts({terms_of_checkpoint(snapshot), snapshot.applied_index});
}

void HistoryComparison::on_snapshot_installed() {
  for (auto& [id, peer] : peers_) compare(&peer);
}

}  // namespace graft::replication
