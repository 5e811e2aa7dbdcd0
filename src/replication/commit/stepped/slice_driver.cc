#include "replication/commit/stepped/slice_driver.h"

#include <algorithm>
#include <utility>

#include "graph/access/database_records.h"

namespace graft::replication {
namespace {

constexpr env::Duration kLeastSlicePause = std::chrono::microseconds(500);
constexpr env::Duration kPauseBesideLane = std::chrono::microseconds(100);
constexpr env::Duration kSliceRetryPause = std::chrono::milliseconds(50);

}  // namespace

class SliceDriver::SliceJob final : public LaneJob {
 public:
  SliceJob(SliceDriver& driver, Key key, const Turn& turn)
      : driver_(driver), role_(driver.role_), key_(key), work_(turn.work), size_(turn.size) {
    database = key.second;
    origin = work_->origin;
    author = work_->author;
    yields = work_->yields;
    bulk = work_->bulk;
    prefetch = [this](graph::GraphTransaction& head) { work_->prefetch(head, size_); };
  }

  Result<Next> run(graph::GraphTransaction& transaction, const Chain::Batch&, const RecentWrites&) override {
    if (!graph::database_of(transaction.view())) return graph::dropped_database();
    const env::Duration begun = driver_.clock_.monotonic();
    const Result<bool> may_overlap = work_->run(transaction, size_);
    took_ = driver_.clock_.monotonic() - begun;
    pass_turn_on();
    if (!may_overlap.ok()) return may_overlap.error();
    pipelined = *may_overlap;
    return Next::kFinish;
  }

  void on_back_pressure() override { pass_turn_on(); }

  void finish(const Result<raft::LogIndex>& result) override {
    pass_turn_on();
    if (result.ok()) work_->on_success();
    role_.post([&driver = driver_, key = key_, outcome = result.ok() ? Status() : Status(result.error()),
                took = took_] { driver.end_slice(key, outcome, took); });
  }

 private:
  // Other work goes on while this slice waits for its commit, for a reservation or for the disks.
  void pass_turn_on() {
    if (!std::exchange(has_turn_, false)) return;
    role_.post([&driver = driver_, pause = std::max(2 * took_, kLeastSlicePause)] { driver.drive_after(pause); });
  }

  SliceDriver& driver_;
  const env::RoleHandle role_;
  const Key key_;
  const std::shared_ptr<SlicedWork> work_;
  const uint64_t size_;
  env::Duration took_{0};
  bool has_turn_ = true;
};

void SliceDriver::start(SlicedWork::Kind kind, graph::DatabaseNo database, std::shared_ptr<SlicedWork> work) {
  GRAFT_CHECK(role_.is_current() && !is_running(kind, database));
  turns_[{kind, database}] = {.work = std::move(work), .leadership = chain_.leadership()};
  enqueue({kind, database});
}

void SliceDriver::enqueue(Key key) {
  ready_.push_back(key);
  drive();
}

SlicedWork::Step SliceDriver::prepare(graph::DatabaseNo database, Turn& turn) const {
  const Chain::Standing now = chain_.standing();
  if (now.leadership == nullptr || now.leadership != turn.leadership.lock()) return SlicedWork::Step::kEnd;
  const graph::GraphView applied(now.applied.version.in(database));
  // A restore compares the state sums after each of its steps, so nothing else may change an unfinished database.
  const std::optional<graph::DatabaseRecord> record = graph::database_of(applied);
  if (!record || record->copying) return SlicedWork::Step::kEnd;
  return turn.work->prepare(applied, std::exchange(turn.last, {}));
}

void SliceDriver::drive() {
  while (!is_busy_ && !ready_.empty()) {
    const Key key = ready_.front();
    ready_.pop_front();
    Turn& turn = turns_.at(key);
    const SlicedWork::Step step = prepare(key.second, turn);
    is_busy_ = step != SlicedWork::Step::kEnd;
    switch (step) {
      case SlicedWork::Step::kSlice: lane_.submit(std::make_shared<SliceJob>(*this, key, turn)); break;
      case SlicedWork::Step::kPrepareAgain:
        ready_.push_back(key);
        drive_after(kPauseBesideLane);
        break;
      case SlicedWork::Step::kEnd: turns_.erase(key); break;
    }
  }
}

void SliceDriver::drive_after(env::Duration pause) {
  GRAFT_CHECK(is_busy_);
  role_.post_after(pause, [this] {
    is_busy_ = false;
    drive();
  });
}

void SliceDriver::end_slice(Key key, Status outcome, env::Duration took) {
  Turn& turn = turns_.at(key);
  turn.last = std::move(outcome);
  if (!turn.last.ok()) {
    role_.post_after(kSliceRetryPause, [this, key] { enqueue(key); });
    return;
  }
  if (took < kSliceTime / 2) turn.size = std::min(turn.size * 2, kMaxSize);
  else if (took > kSliceTime * 3 / 2) turn.size = std::max(turn.size / 2, kMinSize);
  enqueue(key);
}

}  // namespace graft::replication
