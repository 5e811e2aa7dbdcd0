#include "replication/maintenance/history_trim_job.h"

#include <utility>

#include "graph/access/database_records.h"
#include "graph/history/time_limit.h"

namespace graft::replication {
namespace {

constexpr env::Duration kHistoryRoundInterval = std::chrono::seconds(1);
// A grace period, in which a busy database trims its history through its own commits.
constexpr uint64_t kHistoryGraceMicros = 1'000'000;
// The limit for one poll, since examining a history may read a page from disk.
constexpr size_t kMaxHistoriesExamined = 64;

}  // namespace

void HistoryTrimJob::read_limits(const storage::VersionRef& version) {
  const graph::GraphView view(version);
  if (std::exchange(records_, view.system_sum()) == view.system_sum()) return;
  limited_.clear();
  for (const graph::DatabaseRecord& database : graph::all_databases(view))
    if (const std::optional<uint64_t> seconds = database.options.history.seconds; seconds && *seconds != 0)
      limited_.push_back({database.number, *seconds});
  if (view.pin_cancelled()) records_.reset();  // damaged pages read as absent
}

env::Duration HistoryTrimJob::poll(const MaintenanceRound& round) {
  if (next_ == 0) read_limits(round.version);
  // A commit trims as of its own timestamp, and would have no effect if that timestamp is still too early.
  const auto now_us = static_cast<uint64_t>(std::min(round.now, lane_.wall()) / std::chrono::microseconds(1));
  for (size_t examined = 0; next_ < limited_.size(); ++next_) {
    Limited& limited = limited_[next_];
    if (now_us < limited.due_us) continue;
    if (++examined > kMaxHistoriesExamined) return {};
    limited.due_us = graph::next_expiry_us(round.version.reader_of(limited.database), limited.keep_seconds, now_us) +
                     kHistoryGraceMicros;
    if (now_us < limited.due_us) continue;
    round.commit(limited.database, [](graph::GraphTransaction& transaction) {
      transaction.trim_history(false);
      return Status();
    });
  }
  next_ = 0;
  return kHistoryRoundInterval;
}

}  // namespace graft::replication
