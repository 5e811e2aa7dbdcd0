#include "tools/follow/streaming.h"

#include "env/duration_text.h"
#include "tables/progress.h"
#include "tools/follow/apply.h"
#include "tools/follow/change_stream.h"
#include "tools/follow/messages.h"

namespace graft::tools::follow {
namespace {

using namespace std::chrono_literals;

// A commit in the graph costs far more than a row, so a batch collects transactions until the stream pauses or one of
// these limits is reached. A follower that is behind anyway collects for longer.
constexpr size_t kBatchChanges = 5000;
constexpr env::Duration kPause = 4ms, kBatchAge = 30ms, kBacklogBatchAge = 500ms;
constexpr env::Duration kIdleCheckpointInterval = 3s, kCatalogInterval = 1s, kReportInterval = 10s;

Result<Slot> find_slot(Source& source, const std::string& name) {
  GRAFT_TRY_ASSIGN(const auto slots, source.slots());
  const auto slot = std::ranges::find(slots, name, &Slot::name);
  if (slot == slots.end()) return try_again("the slot is missing");
  return *slot;
}

class Streamer {
 public:
  Streamer(Session& session, Position start, RefreshModel refresh)
      : session_(session), start_(std::move(start)), refresh_(std::move(refresh)) {}

  Status run() {
    GRAFT_TRY(open());
    while (!interrupted_) {
      GRAFT_TRY_ASSIGN(const StreamMessage* message, stream_.next(batch_->changes == 0 ? 200ms : kPause));
      if (message != nullptr) GRAFT_TRY(take(*message));
      if (!in_transaction_ && !interrupted_) GRAFT_TRY(do_due_work(message == nullptr));
    }
    return {};
  }

  // The stream will later continue at *reached, which lies before the first transaction that the snapshot lacks.
  Result<bool> collect(const Snapshot& snapshot, Batch* batch, Checkpoint* reached) {
    batch_ = batch;
    GRAFT_TRY(open());
    for (bool has_all = true; !interrupted_ && received_.lsn < snapshot.end;) {
      GRAFT_TRY_ASSIGN(const StreamMessage* message, stream_.next(20ms));
      GRAFT_TRY(message == nullptr ? stream_.request_keepalive() : take(*message));
      if (message != nullptr && message->kind == StreamMessage::Kind::kBegin && !snapshot.sees(*message)) {
        skips_ = true;
        has_all = false;
      }
      if (has_all) *reached = received_;
    }
    return !interrupted_;
  }

 private:
  Status open() {
    GRAFT_TRY(source_.release_slot(start_.slot));
    GRAFT_TRY(stream_.open(source_.login(), start_.slot, source_.name(), received_.lsn));
    // PostgreSQL would silently start later if another client had advanced the slot. The slot is now held.
    GRAFT_TRY_ASSIGN(const Slot slot, find_slot(source_, start_.slot));
    return slot.confirmed > received_.lsn ? try_again("the slot has advanced") : stream_.confirm(received_.lsn);
  }

  Status take_change(const StreamMessage& change) {
    const FollowedTable* misfit = decoder_.find_misfit(change, *batch_);
    if (misfit != nullptr && refresh_) {  // the row may just have a new column
      GRAFT_TRY(check_stamp());
      GRAFT_TRY(check_catalog());
      if (interrupted_) return {};
      misfit = decoder_.find_misfit(change, *batch_);
    }
    if (misfit == nullptr) {
      GRAFT_TRY_ASSIGN(misfit, decoder_.add(change, batch_));
    }
    interrupted_ = misfit != nullptr;
    if (interrupted_) session_.misfits.insert(misfit->oid);
    return {};
  }

  Status take(const StreamMessage& message) {
    using enum StreamMessage::Kind;
    switch (message.kind) {
      case kBegin:
        if (message.commit.lsn < received_.lsn) return try_again("PostgreSQL has sent a transaction twice");
        in_transaction_ = true;
        skips_ = start_.snapshot.sees(message);
        ++batch_->transactions;
        batch_->xids.push_back(message.xid);
        if (batch_->changes != 0) break;
        batch_begun_ = clock_.monotonic();
        clock_offset_ = std::min(clock_offset_, batch_begun_ - std::chrono::microseconds(message.sent_us));
        delay_ =
            std::max(batch_begun_ - clock_offset_ - std::chrono::microseconds(message.commit.time_us), env::Duration());
        break;
      case kCommit:
        in_transaction_ = false;
        received_ = {message.end, message.commit};
        break;
      case kKeepalive:
        if (!in_transaction_) received_.lsn = std::max(received_.lsn, message.end);
        break;
      case kRelation:
        doubts_catalog_ = true;
        decoder_.describe(message.described);
        break;
      case kTruncate:
      case kInsert:
      case kUpdate:
      case kDelete: return skips_ ? Status() : take_change(message);
      default: break;
    }
    return {};
  }

  bool is_batch_due(env::Duration now, bool paused) const {
    // Storing an empty batch lets PostgreSQL discard the log of other tables and databases.
    if (batch_->changes == 0)
      return received_.lsn > store_.position().checkpoint.lsn && now - stored_at_ > kIdleCheckpointInterval;
    if (batch_->changes >= kBatchChanges || batch_->values.has_spilled()) return true;
    if (now < next_stamp_) return false;
    return paused || now - batch_begun_ > (delay_ > kBacklogBatchAge ? kBacklogBatchAge : kBatchAge);
  }

  Status do_due_work(bool paused) {
    const env::Duration now = clock_.monotonic();
    const bool due = is_batch_due(now, paused);
    if (due && batch_->changes != 0) GRAFT_TRY(check_stamp());
    if ((due && doubts_catalog_) || now >= next_catalog_check_) GRAFT_TRY(check_catalog());
    if (due && !interrupted_) GRAFT_TRY(store_batch());
    return now >= next_report_ ? report_lag() : Status();
  }

  // The stream lacks the rows of a table that is not published yet, so the batch might hold only a part of a
  // transaction.
  Status check_stamp() {
    const env::Duration begun = clock_.monotonic();
    GRAFT_TRY_ASSIGN(const std::string stamp, read_catalog_stamp(source_.connection(), batch_->xids));
    if (std::exchange(stamp_, stamp) != stamp) doubts_catalog_ = true;
    fastest_stamp_ = std::min(fastest_stamp_, clock_.monotonic() - begun);
    // A large catalog makes the batches larger instead of keeping PostgreSQL busy.
    next_stamp_ = clock_.monotonic() + std::min<env::Duration>(3 * fastest_stamp_, kBacklogBatchAge);
    return {};
  }

  Status check_catalog() {
    constexpr int kRestPerWork = 50;  // a large catalog must not keep PostgreSQL busy
    const env::Duration begun = clock_.monotonic();
    GRAFT_TRY_ASSIGN(const Fingerprints now, read_fingerprints(source_.connection(), source_.name()));
    doubts_catalog_ = false;
    fastest_check_ = std::min(fastest_check_, clock_.monotonic() - begun);
    next_catalog_check_ = clock_.monotonic() + std::clamp<env::Duration>(kRestPerWork * fastest_check_,
                                                                         kCatalogInterval, 5 * kCatalogInterval);
    if (now == session_.model.catalog.fingerprints) return {};
    GRAFT_TRY_ASSIGN(const bool continues, refresh_());
    interrupted_ = !continues;
    return {};
  }

  Status store_batch() {
    GRAFT_CHECK(!in_transaction_);
    GRAFT_TRY(commit_despite_swaps(session_.graph, [&](const ApplyOptions& options) {
      return store_.advance(
          received_, [&](const RunStatement& run) { return apply_batch(session_.model, *batch_, run, options); });
    }));
    stored_at_ = clock_.monotonic();
    if (batch_->changes != 0) {
      applied_ += batch_->transactions;
      lag_ = std::max(lag_, delay_ + stored_at_ - batch_begun_);
    }
    batch_ = &own_batch_.emplace(session_.scratch);
    return stream_.confirm(received_.lsn);
  }

  Status report_lag() {
    next_report_ = clock_.monotonic() + kReportInterval;
    const Lsn lsn = store_.position().checkpoint.lsn;
    if (std::exchange(reported_, lsn) == lsn) return {};
    GRAFT_TRY_ASSIGN(const Slot slot, find_slot(source_, start_.slot));
    report(fmt::format("Following at {}: applied {}, with a lag of up to {}. The slot retains {} of log.",
                       lsn_text(lsn), counted(std::exchange(applied_, 0), "transaction"),
                       env::duration_text(std::exchange(lag_, {})), slot.retained));
    return {};
  }

  Session& session_;
  Source& source_ = session_.source;
  PositionStore& store_ = session_.store;
  const Position start_;
  const RefreshModel refresh_;  // empty for collect()
  const env::PosixClock clock_{};
  ChangeStream stream_;
  RowDecoder decoder_{session_.model, session_.graph};
  bool interrupted_ = false;

  std::optional<Batch> own_batch_;
  Batch* batch_ = &own_batch_.emplace(session_.scratch);
  Checkpoint received_ = start_.checkpoint;
  bool in_transaction_ = false, skips_ = false;
  env::Duration batch_begun_{}, stored_at_ = clock_.monotonic();
  env::Duration delay_{};  // the age of the batch's first transaction when that transaction arrived
  env::Duration clock_offset_ = env::Duration::max();  // to the server's clock, as the fastest message has shown

  bool doubts_catalog_ = false;  // the batch may depend on a change of the schema
  env::Duration next_catalog_check_{}, fastest_check_ = env::Duration::max();
  std::string stamp_;
  env::Duration next_stamp_{}, fastest_stamp_ = env::Duration::max();

  env::Duration next_report_{}, lag_{};
  uint64_t applied_ = 0;
  Lsn reported_ = 0;
};

}  // namespace

Status stream_changes(Session& session, const RefreshModel& refresh) {
  return Streamer(session, session.store.position(), refresh).run();
}

Result<bool> read_up_to(Session& session, const Snapshot& snapshot, Position* position, Batch* batch) {
  Streamer streamer(session, *position, {});
  position->snapshot = snapshot;
  return streamer.collect(snapshot, batch, &position->checkpoint);
}

}  // namespace graft::tools::follow
