#include "replication/recovery/log_history.h"

#include <algorithm>

namespace graft::replication {
namespace {

constexpr uint8_t kHistoryMessageMark = 0;  // no protocol buffer begins with this byte

// The first index in (after, last] whose term is later than `term`. The entry `last` has such a term.
Result<raft::LogIndex> find_next_term(const raft::LogFile& log, raft::Term term, raft::LogIndex after,
                                      raft::LogIndex last) {
  while (after + 1 < last) {
    const raft::LogIndex middle = after + (last - after) / 2;
    GRAFT_TRY_ASSIGN(const raft::Term found, log.term(middle));
    (found > term ? last : after) = middle;
  }
  return last;
}

Status add_terms_of_log(const raft::LogFile& log, raft::LogIndex after, TermHistory* terms) {
  const raft::LogIndex last = log.last_index();
  if (last <= after) return {};
  GRAFT_TRY_ASSIGN(const raft::Term last_term, log.term(last));
  while (terms->last_term() < last_term && after < last) {
    GRAFT_TRY_ASSIGN(after, find_next_term(log, terms->last_term(), after, last));
    GRAFT_TRY_ASSIGN(const raft::Term term, log.term(after));
    // A damaged entry only hides its nonce. The member heals when Raft or the applier reads that entry.
    const Result<std::vector<raft::LogEntry>> first = log.entries(after, after + 1, 1);
    terms->add(first.ok() ? TermStart::of(first->front()) : TermStart{term, after});
  }
  return {};
}

}  // namespace

std::optional<LogHistory> LogHistory::of(TermHistory applied_terms, raft::LogIndex applied, const raft::LogFile& log) {
  // The log's own commit index is read first, because the log role may replace any later entry meanwhile.
  LogHistory history{std::move(applied_terms), std::max(applied, log.hard_state().commit)};
  if (const raft::LogIndex before_log = log.first_index() - 1; applied < before_log) {  // the pages are lost
    const Result<raft::Term> term = log.term(before_log);
    if (!term.ok()) return std::nullopt;
    history.terms = {};
    history.terms.add({*term, before_log});
    applied = before_log;
  }
  if (!add_terms_of_log(log, applied, &history.terms).ok()) return std::nullopt;
  return history;
}

std::optional<raft::LogIndex> LogHistory::first_contradiction(const LogHistory& other) const {
  const std::optional<raft::LogIndex> first = terms.first_difference(other.terms);
  return first && *first <= std::min(commit, other.commit) ? first : std::nullopt;
}

// Raft would take the entries of a reused term for the leader's, whether they are committed or not.
std::optional<raft::LogIndex> LogHistory::first_entry_lacking_in(const LogHistory& leader) const {
  const std::optional<raft::LogIndex> first = terms.first_difference(leader.terms);
  return first && *first <= commit ? first : terms.first_reused_term(leader.terms);
}

std::string LogHistory::encode() const {
  std::string bytes;
  ByteWriter out(&bytes);
  out.u8(kHistoryMessageMark);
  out.varint(commit);
  out.varint(leader_term);
  terms.write(&out);
  return bytes;
}

std::optional<LogHistory> LogHistory::decode(std::string_view bytes) {
  ByteReader in(bytes);
  if (in.u8() != kHistoryMessageMark) return std::nullopt;
  LogHistory history;
  history.commit = in.varint();
  history.leader_term = in.varint();
  history.terms = TermHistory::read(&in);
  return in.ok() ? std::optional(std::move(history)) : std::nullopt;
}

}  // namespace graft::replication
