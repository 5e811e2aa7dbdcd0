#include "replication/commit/applier.h"

#include <fmt/format.h>

#include "base/newer_format.h"

namespace graft::replication {

Applier::Applier(Chain& chain, ApplierHost& host, env::RoleHandle role, FormatVersion newest_format)
    : chain_(chain), host_(host), role_(std::move(role)), newest_format_(newest_format) {}
Applier::~Applier() = default;

void Applier::enqueue(std::vector<raft::LogEntry> entries) {
  {
    MutexLock lock(mutex_);
    for (raft::LogEntry& entry : entries) queue_.push_back(std::move(entry));
  }
  if (scheduled_.exchange(true)) return;
  const auto task = [this] {
    scheduled_ = false;
    run();
  };
  chain_.advances_quickly() ? role_.dispatch(task) : role_.post(task);
}

void Applier::clear() {
  GRAFT_CHECK(role_.is_current());
  stopped_ = false;
  drop_replay();
  MutexLock lock(mutex_);
  queue_.clear();
}

void Applier::poke() {
  GRAFT_CHECK(role_.is_current());
  if (chain_.try_open()) host_.on_applied(chain_.applied(), {});
}

void Applier::run() {
  GRAFT_CHECK(role_.is_current());
  std::vector<raft::LogEntry> batch;
  {
    MutexLock lock(mutex_);
    batch.swap(queue_);
  }
  if (stopped_) return;  // the log keeps them
  // A failed replay shares its fork with the entries before it, so those are replayed once more without it.
  size_t end = batch.size();
  std::optional<std::pair<size_t, Error>> failure;
  while (auto failed = apply_first(batch, end)) {
    // Damaged pages read as absent, so nothing may be concluded from them. The node stops serving on its own.
    if (!chain_.store()->health().ok()) return;
    drop_replay();
    end = failed->first;
    failure = std::move(failed);
  }
  if (end > 0) finish(batch[end - 1]);
  if (!failure) return;
  stopped_ = true;
  host_.on_apply_stopped(batch[end].index, std::move(failure->second));
}

std::optional<std::pair<size_t, Error>> Applier::apply_first(const std::vector<raft::LogEntry>& batch, size_t end) {
  for (size_t i = 0; i < end; ++i) {
    if (batch[i].index <= chain_.applied().index)
      continue;  // a snapshot holds it, or it was applied before another failed
    if (Status applied = apply(batch[i]); !applied.ok()) return std::pair(i, std::move(applied).error());
  }
  return std::nullopt;
}

void Applier::finish(const raft::LogEntry& last) {
  if (last.index < chain_.applied().index || !chain_.store()->health().ok()) return;
  seal();
  chain_.advance_to(last.index, last.term);
  chain_.try_open();
  host_.on_applied(chain_.applied(), std::exchange(changes_, {}));
}

void Applier::drop_replay() {
  replay_.reset();
  replay_bytes_ = 0;
  chain_.drop_replay();
  std::erase_if(changes_, [applied = chain_.applied().index](const AppliedChange& change) {
    return change.entry.index > applied;
  });
}

Status Applier::apply(const raft::LogEntry& entry) {
  bool is_change = entry.kind == raft::EntryKind::kConfigurationChange;
  const std::string& bytes = is_change ? entry.context : entry.data;
  bool took_effect = false;
  if (!bytes.empty()) GRAFT_TRY(apply_envelope(entry, bytes, &took_effect));
  if (is_change) changes_.push_back(AppliedChange{entry, !took_effect});
  return {};
}

Status Applier::apply_envelope(const raft::LogEntry& entry, std::string_view bytes, bool* took_effect) {
  if (const FormatVersion format = format_of_envelope(bytes); format > newest_format_)
    return newer_format("it", format, newest_format_);
  GRAFT_TRY_ASSIGN(Envelope envelope, decode_envelope(bytes));
  if (envelope.kind == PayloadKind::kSums) {
    seal();
    compare_sums(entry, envelope);
    return {};
  }
  switch (chain_.judge(entry.index, entry.term, envelope)) {
    case Chain::Verdict::kNoOp: return {};
    case Chain::Verdict::kAdvanced: *took_effect = true; return {};
    case Chain::Verdict::kReplay: *took_effect = true; return replay(entry, envelope);
  }
  return {};
}

Status Applier::replay(const raft::LogEntry& entry, const Envelope& envelope) {
  if (!replay_) replay_ = std::make_unique<ForkWriter>(chain_.store()->fork(chain_.applied().version));
  GRAFT_TRY(replay_->replay(envelope));
  for (const std::string& change_set : envelope.change_sets) replay_bytes_ += change_set.size();
  replay_index_ = entry.index;
  replay_term_ = entry.term;
  if (replay_bytes_ >= kMaxBatchBytes) seal();
  return {};
}

void Applier::compare_sums(const raft::LogEntry& entry, const Envelope& envelope) {
  if (!chain_.sums_apply(entry.term, envelope)) return;
  std::string own = graph::state_sums(graph::GraphView(chain_.applied().version)).to_string();
  if (!chain_.store()->health().ok()) return;
  if (own == envelope.sums) return host_.on_sums_compared(entry.index, {});
  host_.on_sums_compared(
      entry.index,
      Error{ErrorCode::kCorruption, fmt::format("this member's state differs from the leader's before log entry {}: "
                                                "here {}, there {}",
                                                entry.index, own, envelope.sums)});
}

void Applier::seal() {
  if (!replay_) return;
  chain_.seal_replay(replay_->release_fork(), replay_index_, replay_term_);
  replay_.reset();
  replay_bytes_ = 0;
}

}  // namespace graft::replication
