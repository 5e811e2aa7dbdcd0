#include "replication/commit/term_history.h"

#include <algorithm>

#include "base/check.h"

namespace graft::replication {
namespace {

bool have_same_leader(const TermStart& a, const TermStart& b) {
  return a.term == b.term && (a.nonce == b.nonce || a.nonce == 0 || b.nonce == 0);
}

}  // namespace

TermStart TermStart::of(const raft::LogEntry& first_entry) {
  const bool has_nonce = first_entry.kind == raft::EntryKind::kNormal && first_entry.context.size() == sizeof(nonce);
  return {first_entry.term, first_entry.index, has_nonce ? ByteReader(first_entry.context).u64() : 0};
}

void TermHistory::add(const TermStart& start) {
  if (start.term <= last_term() || (!starts_.empty() && start.index <= starts_.back().index)) return;
  if (starts_.size() == kMaxTerms) starts_.erase(starts_.begin());
  starts_.push_back(start);
}

TermHistory TermHistory::up_to(raft::LogIndex index) const {
  TermHistory prefix;
  prefix.starts_.assign(starts_.begin(), std::ranges::upper_bound(starts_, index, {}, &TermStart::index));
  return prefix;
}

const TermStart& TermHistory::at(raft::LogIndex index) const {
  const auto later = std::ranges::upper_bound(starts_, index, {}, &TermStart::index);
  GRAFT_CHECK(later != starts_.begin());
  return *std::prev(later);
}

std::optional<TermStart> TermHistory::start_at(raft::LogIndex index) const {
  return starts_.empty() || index < starts_.front().index ? std::nullopt : std::optional(at(index));
}

// A difference can only begin where a term begins in one of the histories.
std::optional<raft::LogIndex> TermHistory::first_difference(const TermHistory& other) const {
  if (starts_.empty() || other.starts_.empty()) return std::nullopt;
  const raft::LogIndex first_shared = std::max(starts_.front().index, other.starts_.front().index);
  std::optional<raft::LogIndex> first;
  for (const TermHistory* history : {this, &other}) {
    const auto differing = std::ranges::find_if(history->starts_, [&](const TermStart& start) {
      return start.index >= first_shared && !have_same_leader(at(start.index), other.at(start.index));
    });
    if (differing != history->starts_.end()) first = std::min(first.value_or(differing->index), differing->index);
  }
  return first;
}

std::optional<raft::LogIndex> TermHistory::first_reused_term(const TermHistory& other) const {
  for (const TermStart& own : starts_) {
    const auto theirs = std::ranges::lower_bound(other.starts_, own.term, {}, &TermStart::term);
    if (theirs != other.starts_.end() && theirs->term == own.term && !have_same_leader(own, *theirs)) return own.index;
  }
  return std::nullopt;
}

void TermHistory::write(ByteWriter* out) const {
  out->varint(starts_.size());
  for (const TermStart& start : starts_) {
    out->varint(start.term);
    out->varint(start.index);
    out->u64(start.nonce);
  }
}

TermHistory TermHistory::read(ByteReader* in) {
  TermHistory history;
  const uint64_t count = in->varint();
  if (count > kMaxTerms) in->fail();
  for (uint64_t i = 0; i < count && in->ok(); ++i) history.add({in->varint(), in->varint(), in->u64()});
  if (history.starts_.size() != count) in->fail();
  return in->ok() ? history : TermHistory();
}

}  // namespace graft::replication
