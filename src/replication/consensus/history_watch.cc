#include "replication/consensus/history_watch.h"

#include <utility>

#include "graph/history/time_limit.h"
#include "replication/commit/lane_jobs.h"

namespace graft::replication {
namespace {

constexpr env::Duration kHistoryRoundInterval = std::chrono::seconds(1);
// A grace period, in which a busy database trims its history through its own commits.
constexpr uint64_t kHistoryGraceMicros = 1'000'000;
// The limit for one tick, since examining a history may read a page from disk.
constexpr size_t kMaxHistoriesExamined = 64;

}  // namespace

void HistoryWatch::read_limits(const storage::VersionRef& version) {
  const graph::GraphView view(version);
  if (std::exchange(records_, view.system_sum()) == view.system_sum()) return;
  limited_.clear();
  for (const graph::DatabaseRecord& database : graph::all_databases(view))
    if (const std::optional<uint64_t> seconds = database.options.history.seconds; seconds && *seconds != 0)
      limited_.push_back({database.number, *seconds});
  if (view.pin_cancelled()) records_.reset();  // damaged pages read as absent
}

void HistoryWatch::on_tick(const raft::RaftStatus& status) {
  GRAFT_CHECK(role_.is_current());
  if (status.role != raft::Role::kLeader || in_flight_ != 0 || clock_.monotonic() < next_round_) return;
  const storage::VersionRef version = chain_.applied().version;
  if (next_ == 0) read_limits(version);
  const auto now_us = static_cast<uint64_t>(lane_.wall() / std::chrono::microseconds(1));
  for (size_t examined = 0; next_ < limited_.size(); ++next_) {
    Limited& limited = limited_[next_];
    if (now_us < limited.due_us) continue;
    if (++examined > kMaxHistoriesExamined) return;  // the next tick goes on
    limited.due_us =
        graph::next_expiry_us(version.reader_of(limited.database), limited.keep_seconds, now_us) + kHistoryGraceMicros;
    if (now_us >= limited.due_us) trim(limited.database);
  }
  next_ = 0;
  next_round_ = clock_.monotonic() + kHistoryRoundInterval;
}

// One commit trims a limited amount, so after a successful commit the next round starts at once.
void HistoryWatch::trim(graph::DatabaseNo database) {
  auto work = [](graph::GraphTransaction& transaction) {
    transaction.trim_history(false);
    return Status();
  };
  auto done = [this, role = role_](const Result<raft::LogIndex>& result) {
    role.post([this, ok = result.ok()] {
      --in_flight_;
      next_round_ = clock_.monotonic() + (ok ? env::Duration(0) : kHistoryRoundInterval);
    });
  };
  ++in_flight_;
  lane_.submit(std::make_shared<SystemJob>(std::move(work), std::nullopt, std::move(done), database));
}

}  // namespace graft::replication
