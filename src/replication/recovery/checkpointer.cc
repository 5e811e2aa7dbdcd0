#include "replication/recovery/checkpointer.h"

#include <algorithm>

#include "env/trace.h"
#include "graph/read/stored_format.h"
#include "replication/members/member_records.h"

namespace graft::replication {
namespace {

// Until the cluster's format has risen, the member may still return to a program that cannot read tight extents.
void follow_format(storage::Store& store, const storage::VersionRef& version) {
  if (cluster_format(version) >= graph::kFormatWithTightExtents) store.allow_tight_extents();
}

}  // namespace

Checkpointer::Checkpointer(CheckpointOptions options, Chain& chain, raft::LogFile& log, DiskRoom& room,
                           env::RoleHandle role, const env::Clock& clock, std::function<void(raft::LogIndex)> durable,
                           std::function<void()> released, std::function<void(Error)> failed)
    : options_(options),
      chain_(chain),
      log_(log),
      room_(room),
      role_(std::move(role)),
      clock_(clock),
      durable_(std::move(durable)),
      released_(std::move(released)),
      failed_(std::move(failed)),
      log_bytes_at_last_(log.bytes()),
      last_at_(clock.monotonic()) {}

void Checkpointer::poll() {
  role_.post([this] { check(); });
}

void Checkpointer::check() {
  GRAFT_CHECK(role_.is_current());
  if (checkpoint_ || has_stopped()) return;
  Chain::Standing now = chain_.standing();
  if (store_ != now.store) store_ = nullptr;  // the files of a replaced store stay for as long as it is referenced
  if (!collecting_) collect_garbage();
  if (due(now)) begin(std::move(now));
}

// Frees the pages of dropped tables, a slice at a time.
void Checkpointer::collect_garbage() {
  const env::Duration begun = clock_.monotonic();
  collecting_ = !has_stopped() && chain_.store()->collect_garbage(kCollectPages);
  if (collecting_) role_.post_after(pause_after(clock_.monotonic() - begun), [this] { collect_garbage(); });
}

bool Checkpointer::due(const Chain::Standing& now) {
  const env::Duration time = clock_.monotonic();
  if (std::exchange(idle_index_, now.applied.index) != now.applied.index) idle_since_ = time;
  const uint64_t log_bytes = log_.bytes();
  log_bytes_at_last_ = std::min(log_bytes_at_last_, log_bytes);
  if (time < not_before_) return false;
  if (requested_) return true;
  // While writes are refused, the space that a deletion has freed is urgent, and commits are few.
  const bool is_short = room_.shortage().has_value() && time - last_at_ >= kAgainWithoutRoom / 2;
  const bool idle = is_short || time - idle_since_ >= options_.interval / kIdleShare;
  if (!releasing_ && (moved_ || (idle && now.store->checkpoint_frees_space()))) return true;
  if (now.applied.index <= now.store->durable_meta().applied_index) return false;
  if (hurries()) return !releasing_;  // a checkpoint would interrupt what frees the memory
  const uint64_t dirty = now.store->stats().dirty_bytes;
  // The space that is held back for the checkpoint is an upper bound, so writing the checkpoint may end the shortage.
  const std::optional<DiskRoom::Level> level = room_.level();
  if (is_short && level && level->free > dirty && level->free + dirty > level->needed) return true;
  const uint64_t factor = room_.tight() ? kTightFactor : 1;
  return log_bytes - log_bytes_at_last_ >= options_.log_bytes / factor || dirty >= options_.dirty_bytes / factor ||
         time - last_at_ >= options_.interval;
}

// Runs are padded to whole blocks and fill no gaps, so they are only for a disk with plenty of room.
storage::Placement Checkpointer::placement() const {
  const uint64_t dirty = store_->stats().dirty_bytes;
  const bool has_room = !room_.tight() && !room_.shortage() && !room_.lacks(2 * dirty);
  return dirty >= options_.in_runs_bytes && has_room ? storage::Placement::kRuns : storage::Placement::kGaps;
}

void Checkpointer::begin(Chain::Standing now) {
  const AppliedPoint& point = now.applied;
  store_ = std::move(now.store);
  follow_format(*store_, point.version);
  auto checkpoint = store_->begin_checkpoint(point.version, chain_.checkpoint_meta(point), placement());
  last_at_ = clock_.monotonic();
  log_bytes_at_last_ = log_.bytes();
  moved_ = false;
  serves_request_ = requested_ != nullptr;
  if (!checkpoint.ok()) {
    not_before_ = last_at_ + kAgainWithoutRoom;
    // Nothing is lost: the log still holds everything.
    env::trace(env::TraceLevel::kWarning, "checkpoint", "cannot begin: {}", checkpoint.error().message);
    return;
  }
  version_ = point.version;
  checkpoint_ = std::move(*checkpoint);
  role_.post([this] { step(); });
}

// The log needs the reserve for the commands that free space. The checkpoint goes on if it may fit into the file's
// gaps.
bool Checkpointer::would_exhaust_reserve() {
  const storage::StoreStats stats = store_->stats();
  return room_.would_exhaust_reserve(stats.dirty_bytes - std::min(stats.dirty_bytes, stats.spare_file_bytes));
}

void Checkpointer::give_up(const std::string& why) {
  env::trace(env::TraceLevel::kWarning, "checkpoint", "given up, and tried again soon: {}", why);
  checkpoint_.reset();
  version_ = {};
  not_before_ = clock_.monotonic() + kAgainWithoutRoom;
  // After a start, the gaps are unknown until this call. The store reports any damage itself.
  static_cast<void>(store_->prepare_checkpoints());
}

void Checkpointer::step() {
  GRAFT_CHECK(role_.is_current());
  if (!checkpoint_) return;
  if (stopping_) {
    checkpoint_.reset();
    version_ = {};
    std::exchange(stopping_, nullptr)();
    return;
  }
  if (would_exhaust_reserve()) return give_up("the disk has no space for the changed pages");
  env::Duration begun = clock_.monotonic();
  const uint64_t written_before = checkpoint_->bytes_written();
  Result<bool> done = checkpoint_->step(kStepBytes);
  options_.metrics->checkpoint_bytes.Increment(static_cast<double>(checkpoint_->bytes_written() - written_before));
  room_.checkpoint_wrote(checkpoint_->bytes_written() - written_before);
  if (env::lacks_room(done.ok() ? Status() : Status(done.error()))) return give_up(done.error().message);
  if (!done.ok()) {
    checkpoint_.reset();
    failed_once_ = true;
    failed_(done.error());
    return;
  }
  if (*done) return finish();
  if (hurries()) return role_.post([this] { step(); });
  role_.post_after(pause_after(clock_.monotonic() - begun), [this] { step(); });
}

void Checkpointer::finish() {
  raft::LogIndex index = checkpoint_->meta().applied_index;
  env::trace(env::TraceLevel::kDebug, "checkpoint", "at log index {}, {} bytes", index, checkpoint_->bytes_written());
  checkpoint_.reset();
  version_ = {};
  options_.metrics->checkpoint.Observe(std::chrono::duration<double>(clock_.monotonic() - last_at_).count());
  durable_(index);
  if (serves_request_) role_.post(std::exchange(requested_, nullptr));
  if (!releasing_) {
    releasing_ = true;
    role_.post([this] { release(); });
  }
}

bool Checkpointer::interrupted() {
  GRAFT_CHECK(role_.is_current());
  if (!checkpoint_ && !stopping_ && !failed_once_) return false;
  releasing_ = false;
  chain_.cancel_release();
  released_();
  return true;
}

void Checkpointer::release() {
  if (interrupted()) return;
  std::optional<bool> more = chain_.release_clean_pages(kReleasePages);
  if (more) released_();
  if (more && !*more) return compact();
  role_.post_after(std::chrono::milliseconds(more && !hurries() ? 5 : 1), [this] { release(); });
}

void Checkpointer::compact() {
  using enum storage::Store::Compacted;
  if (interrupted()) return;
  const env::Duration begun = clock_.monotonic();
  const std::shared_ptr<storage::Store> store = chain_.store();
  const Result<storage::Store::Compacted> next = store->compact();
  if (!next.ok()) env::trace(env::TraceLevel::kWarning, "checkpoint", "cannot compact: {}", next.error().message);
  bool done = !next.ok() || *next == kDone;
  if (!done && *next == kMovePages) {
    if (!chain_.move_pages()) {
      role_.post_after(std::chrono::milliseconds(1), [this] { compact(); });
      return;
    }
    if (!std::exchange(moved_, true)) env::trace(env::TraceLevel::kDebug, "checkpoint", "moving pages together");
    // The moved pages have to fit on the disk before their former extents become free.
    const uint64_t free = room_.level().value_or(DiskRoom::Level{.free = UINT64_MAX}).free;
    done = store->stats().dirty_bytes >= std::min(options_.dirty_bytes, free) / 4;
  }
  chain_.cancel_release();
  released_();
  if (done || hurries()) releasing_ = false;
  else role_.post_after(pause_after(clock_.monotonic() - begun), [this] { compact(); });
}

void Checkpointer::stop(uint64_t finish_within_bytes, std::function<void()> done) {
  role_.post([this, finish_within_bytes, done = std::move(done)]() mutable {
    stopped_ = true;
    if (checkpoint_) {
      stopping_ = std::move(done);
      return;
    }
    const auto [store, point, leadership, is_ahead] = chain_.standing();
    bool wanted = !failed_once_ && finish_within_bytes != 0 && point.index > store->durable_meta().applied_index &&
                  store->stats().dirty_bytes <= finish_within_bytes &&
                  !room_.would_exhaust_reserve(store->stats().dirty_bytes);
    failed_once_ = true;  // none after this one
    if (wanted) {
      follow_format(*store, point.version);
      auto checkpoint = store->begin_checkpoint(point.version, chain_.checkpoint_meta(point));
      while (checkpoint.ok()) {
        Result<bool> finished = (*checkpoint)->step(kStepBytes);
        if (!finished.ok() || *finished) break;
      }
    }
    done();
  });
}

}  // namespace graft::replication
