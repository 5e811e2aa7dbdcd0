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

class Streamer {
 public:
  Streamer(Source& source, const Model& model, PositionStore& store, const std::string& scratch,
           const ReadModel& read_model)
      : source_(source), model_(model), store_(store), scratch_(scratch), read_model_(read_model) {}

  Result<Interruption> run() {
    GRAFT_TRY(source_.release_slot(store_.position().slot));
    GRAFT_TRY(stream_.open(source_.login(), store_.position().slot, source_.name(), received_.lsn));
    // PostgreSQL would silently start later if another client had advanced the slot. The slot is now held.
    GRAFT_TRY_ASSIGN(const Slot slot, own_slot());
    if (slot.confirmed > received_.lsn) return try_again("the slot has advanced");
    GRAFT_TRY(stream_.confirm(received_.lsn));
    while (!interruption_) {
      GRAFT_TRY_ASSIGN(const StreamMessage* message, stream_.next(batch_->changes == 0 ? 200ms : kPause));
      if (message != nullptr) GRAFT_TRY(take(*message));
      if (!in_transaction_ && !interruption_) GRAFT_TRY(do_due_work(message == nullptr));
    }
    return *interruption_;
  }

 private:
  Status take(const StreamMessage& message) {
    using enum StreamMessage::Kind;
    switch (message.kind) {
      case kBegin:
        if (message.commit.lsn < received_.lsn) return try_again("PostgreSQL has sent a transaction twice");
        in_transaction_ = true;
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
        if (!decoder_.describe(message)) interruption_ = Interruption::kNeedsComparison;
        break;
      case kTruncate:
        for (const uint32_t relation : message.truncated)
          if (decoder_.follows(relation)) interruption_ = Interruption::kNeedsComparison;
        break;
      case kInsert:
      case kUpdate:
      case kDelete: return decoder_.add_change(message, batch_.get());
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
    if (due && !interruption_) GRAFT_TRY(store_batch());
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
    if (now == fingerprints_) return {};
    // Restarting the stream for each change of another table could keep a large transaction from ever arriving.
    GRAFT_TRY_ASSIGN(const Model current, read_model_());
    fingerprints_ = current.catalog.fingerprints;
    const auto columns = [](const FollowedTable& table) { return std::tie(table.query.select, table.identity); };
    if (current.signature() != model_.signature() ||
        !std::ranges::equal(current.tables, model_.tables, {}, columns, columns))
      interruption_ = Interruption::kCatalogChanged;
    return {};
  }

  Status store_batch() {
    GRAFT_CHECK(!in_transaction_);
    const Status stored =
        store_.advance(received_, [&](const RunStatement& run) { return apply_batch(model_, *batch_, run); });
    if (!stored.ok() && stored.error().code == ErrorCode::kConstraintViolation)
      return gap("the graph refuses a row: " + stored.error().message +
                 " If a user has added that constraint, drop it");
    GRAFT_TRY(stored);
    stored_at_ = clock_.monotonic();
    if (batch_->changes != 0) {
      applied_ += batch_->transactions;
      lag_ = std::max(lag_, delay_ + stored_at_ - batch_begun_);
    }
    batch_ = std::make_unique<Batch>(scratch_);
    return stream_.confirm(received_.lsn);
  }

  Result<Slot> own_slot() {
    GRAFT_TRY_ASSIGN(const auto slots, source_.slots());
    const auto slot = std::ranges::find(slots, store_.position().slot, &Slot::name);
    if (slot == slots.end()) return try_again("the slot is missing");
    return *slot;
  }

  Status report_lag() {
    next_report_ = clock_.monotonic() + kReportInterval;
    const Lsn lsn = store_.position().checkpoint.lsn;
    if (std::exchange(reported_, lsn) == lsn) return {};
    GRAFT_TRY_ASSIGN(const Slot slot, own_slot());
    report(fmt::format("Following at {}: applied {}, with a lag of up to {}. The slot retains {} of log.",
                       lsn_text(lsn), counted(std::exchange(applied_, 0), "transaction"),
                       env::duration_text(std::exchange(lag_, {})), slot.retained));
    return {};
  }

  Source& source_;
  const Model& model_;
  PositionStore& store_;
  const std::string& scratch_;
  const ReadModel& read_model_;
  const env::PosixClock clock_{};
  ChangeStream stream_;
  RowDecoder decoder_{model_};
  std::optional<Interruption> interruption_;

  std::unique_ptr<Batch> batch_ = std::make_unique<Batch>(scratch_);
  Checkpoint received_ = store_.position().checkpoint;
  bool in_transaction_ = false;
  env::Duration batch_begun_{}, stored_at_ = clock_.monotonic();
  env::Duration delay_{};  // the age of the batch's first transaction when that transaction arrived
  env::Duration clock_offset_ = env::Duration::max();  // to the server's clock, as the fastest message has shown

  Fingerprints fingerprints_ = model_.catalog.fingerprints;
  bool doubts_catalog_ = false;  // the batch may depend on a change of the schema
  env::Duration next_catalog_check_{}, fastest_check_ = env::Duration::max();
  std::string stamp_;
  env::Duration next_stamp_{}, fastest_stamp_ = env::Duration::max();

  env::Duration next_report_{}, lag_{};
  uint64_t applied_ = 0;
  Lsn reported_ = 0;
};

}  // namespace

Result<Interruption> stream_changes(Source& source, const Model& model, PositionStore& store,
                                    const std::string& scratch, const ReadModel& read_model) {
  return Streamer(source, model, store, scratch, read_model).run();
}

}  // namespace graft::tools::follow
