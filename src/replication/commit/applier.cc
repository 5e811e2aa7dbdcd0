#include "replication/commit/applier.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/newer_format.h"
#include "replication/commit/write_limits.h"

namespace graft::replication {
namespace {

constexpr env::Duration kReplayPause = std::chrono::milliseconds(10);
// About a second of random reads. The first pages of a much larger batch could be evicted before its replay.
constexpr uint64_t kColdBatchBytes = 32 << 10;

uint64_t queued_bytes(const raft::LogEntry& entry) { return sizeof(entry) + entry.data.size() + entry.context.size(); }

}  // namespace

Applier::Applier(Chain& chain, ApplierHost& host, env::RoleHandle role, FormatVersion newest_format,
                 env::MemoryPool* backlog)
    : chain_(chain), host_(host), role_(std::move(role)), newest_format_(newest_format), memory_(backlog) {}
Applier::~Applier() = default;

void Applier::enqueue(std::vector<raft::LogEntry> entries) {
  {
    MutexLock lock(mutex_);
    uint64_t bytes = memory_.bytes();
    for (raft::LogEntry& entry : entries) {
      if (first_in_log_ == 0 && (queue_.empty() || bytes + queued_bytes(entry) <= memory_.limit())) {
        bytes += queued_bytes(entry);
        queue_.push_back(std::move(entry));
      } else {  // Raft hands over only what the log has
        if (first_in_log_ == 0) first_in_log_ = entry.index;
        last_in_log_ = entry.index;
        GRAFT_CHECK(first_in_log_ <= last_in_log_);
      }
    }
    memory_.force(bytes);
  }
  if (scheduled_.exchange(true)) return;
  const auto task = [this] { run(); };
  chain_.advances_quickly() ? role_.dispatch(task) : role_.post(task);
}

void Applier::run_after(env::Duration delay) {
  if (scheduled_.exchange(true)) return;
  const auto task = [this] { run(); };
  if (delay == env::Duration(0)) role_.post(task);
  else role_.post_after(delay, task);
}

// A batch may change many times its size in pages, so it is a small part of the backlog's limit.
std::vector<raft::LogEntry> Applier::take_batch(bool is_cold) {
  std::vector<raft::LogEntry> batch;
  raft::LogIndex first = 0, last = 0;
  uint64_t max_bytes = 0;
  {
    MutexLock lock(mutex_);
    max_bytes = std::min(memory_.limit() / 8, is_cold ? kColdBatchBytes : UINT64_MAX);
    uint64_t bytes = 0;
    for (; !queue_.empty() && bytes <= max_bytes; queue_.pop_front()) {
      bytes += queued_bytes(queue_.front());
      batch.push_back(std::move(queue_.front()));
    }
    memory_.force(memory_.bytes() - bytes);
    if (!batch.empty() || first_in_log_ == 0) return batch;
    first = first_in_log_;
    last = last_in_log_;
  }
  batch = host_.read_backlog(first, last, max_bytes);
  stopped_ = batch.empty();
  if (stopped_) return batch;
  MutexLock lock(mutex_);
  first_in_log_ = batch.back().index == last_in_log_ ? 0 : batch.back().index + 1;
  return batch;
}

bool Applier::has_backlog() {
  MutexLock lock(mutex_);
  return !queue_.empty() || first_in_log_ != 0;
}

void Applier::drop_backlog() {
  rest_of_batch_.clear();
  MutexLock lock(mutex_);
  queue_.clear();
  memory_.force(0);
  first_in_log_ = 0;
}

void Applier::clear() {
  GRAFT_CHECK(role_.is_current());
  stopped_ = false;
  prefetching_ = nullptr;
  drop_replay();
  drop_backlog();
}

void Applier::poke() {
  GRAFT_CHECK(role_.is_current());
  if (chain_.try_open()) host_.on_applied(chain_.applied(), {});
}

void Applier::run() {
  GRAFT_CHECK(role_.is_current());
  scheduled_ = false;
  if (prefetching_ != nullptr) return;
  if (stopped_) return drop_backlog();  // the log keeps them
  if (paused_ < kLongestPauseForMemory && host_.replay_should_wait()) {
    paused_ += kReplayPause;
    return run_after(kReplayPause);
  }
  paused_ = {};
  if (!rest_of_batch_.empty()) return apply_batch(std::exchange(rest_of_batch_, {}));
  const bool is_cold = chain_.store()->is_cold() && chain_.leadership() == nullptr;
  std::vector<raft::LogEntry> batch = take_batch(is_cold);
  if (!is_cold || batch.empty()) return apply_batch(batch);
  prefetching_ = std::make_shared<const std::vector<raft::LogEntry>>(std::move(batch));
  host_.prefetch(prefetching_, [this, fetched = prefetching_] {
    role_.post([this, fetched] {
      if (prefetching_ == fetched) apply_batch(*std::exchange(prefetching_, nullptr));  // unless clear() came between
    });
  });
}

void Applier::apply_batch(const std::vector<raft::LogEntry>& batch) {
  if (has_backlog()) run_after({});
  // Damage may have ended the previous batch in the middle of an entry. The node stops serving only a moment later.
  if (!chain_.store()->health().ok()) return;
  // A failed replay shares its fork with the entries before it, so those are replayed once more without it.
  size_t end = batch.size();
  std::optional<std::pair<size_t, Error>> failure;
  sealed_page_bytes_ = 0;
  while (auto failed = apply_first(batch, &end)) {
    // Damaged pages read as absent, so nothing may be concluded from them. The node stops serving on its own.
    if (!chain_.store()->health().ok()) return;
    drop_replay();
    end = failed->first;
    failure = std::move(failed);
  }
  const bool stops = failure && failure->first == end;
  if (!stops && end < batch.size()) {
    rest_of_batch_.assign(batch.begin() + static_cast<ptrdiff_t>(end), batch.end());
    run_after({});
  }
  if (end > 0) finish(batch[end - 1]);
  if (!stops) return;
  stopped_ = true;
  host_.on_apply_stopped(batch[end].index, std::move(failure->second));
}

std::optional<std::pair<size_t, Error>> Applier::apply_first(const std::vector<raft::LogEntry>& batch, size_t* end) {
  // A short entry, such as a slice of an index build or of a repacking, can change many pages. Checkpoints and
  // back-pressure act only between batches.
  constexpr uint64_t kMaxPageBytesOfBatch = 16 << 20;
  for (size_t i = 0; i < *end; ++i) {
    if (batch[i].index <= chain_.applied().index)
      continue;  // a snapshot holds it, or it was applied before another failed
    if (Status applied = apply(batch[i]); !applied.ok()) return std::pair(i, std::move(applied).error());
    if (sealed_page_bytes_ + (replay_ ? replay_->fork().bytes_made() : 0) >= kMaxPageBytesOfBatch) *end = i + 1;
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
  if (bytes.empty()) chain_.begin_term(TermStart::of(entry));
  else GRAFT_TRY(apply_envelope(entry, bytes, &took_effect));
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
  sealed_page_bytes_ += replay_->fork().bytes_made();
  chain_.seal_replay(replay_->release_fork(), replay_index_, replay_term_);
  replay_.reset();
  replay_bytes_ = 0;
}

}  // namespace graft::replication
