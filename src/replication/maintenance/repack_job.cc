#include "replication/maintenance/repack_job.h"

#include <algorithm>
#include <utility>

#include "env/trace_limited.h"
#include "graph/access/database_records.h"
#include "graph/write/repack.h"

namespace graft::replication {

// The job has the cluster's own origin, so that a database at its maxSize can shrink too.
class RepackJob::SliceJob final : public LaneJob {
 public:
  SliceJob(RepackJob& owner, graph::DatabaseNo of) : owner_(owner), role_(owner.role_) {
    database = of;
    bulk = true;
    prefetch = [](graph::GraphTransaction& head) {
      storage::PageBatch batch(head.view().reader());
      if (const auto slice = graph::next_repack_slice(head.view())) prefetch_repack_slice(head.view(), *slice, batch);
    };
  }

  Result<Next> run(graph::GraphTransaction& transaction, const Chain::Batch&, const RecentWrites&) override {
    if (!graph::database_of(transaction.view())) return graph::dropped_database();
    const env::Duration begun = owner_.clock_.monotonic();
    GRAFT_TRY_ASSIGN(pipelined, graph::repack_next_slice(transaction));
    took_ = owner_.clock_.monotonic() - begun;
    return Next::kFinish;
  }

  void finish(const Result<raft::LogIndex>& result) override {
    // Clients have the lane for at least two thirds of the time.
    const env::Duration pause = std::max<env::Duration>(2 * took_, std::chrono::microseconds(500));
    role_.post_after(pause, [&owner = owner_, of = database, goes_on = result.ok() && pipelined] {
      owner.is_slicing_ = false;
      if (goes_on) owner.submit(of);
    });
  }

 private:
  RepackJob& owner_;
  const env::RoleHandle role_;
  env::Duration took_{0};
};

// Old pages stay until a checkpoint, and as long as a snapshot or a copy has them. So a repacking can fill a disk, and
// has to pause well before the clients' writes would be refused.
bool RepackJob::members_have_room() const {
  constexpr uint64_t kLeastSpareBytes = 128 << 20;
  const ReplicaStatus status = board_.status();
  for (const MemberSpeed& member : status.speeds) {
    if (member.profile.spare_bytes >= kLeastSpareBytes || status.absence(member.id) != nullptr) continue;
    env::trace_limited(
        env::TraceLevel::kWarning, "disk",
        "repacking is paused, because node {} can spare less than {} MiB of disk space. Free some space, "
        "or call db.repack.stop()",
        member.id, kLeastSpareBytes >> 20);
    return false;
  }
  return board_.check_room().ok();
}

void RepackJob::submit(graph::DatabaseNo database) {
  GRAFT_CHECK(role_.is_current());
  if (is_slicing_ || !board_.check_not_fenced().ok() || !members_have_room()) return;
  is_slicing_ = true;
  lane_.submit(std::make_shared<SliceJob>(*this, database));
}

env::Duration RepackJob::poll(const MaintenanceRound& round) {
  constexpr env::Duration kInterval = std::chrono::milliseconds(250);
  const graph::GraphView view(round.version);
  if (std::exchange(records_, view.system_sum()) != view.system_sum()) databases_ = databases_being_repacked(view);
  if (databases_.empty()) return kInterval;
  const graph::DatabaseNo database = databases_.front();
  if (graph::database_by_number(view, database)) {
    submit(database);
  } else {
    round.commit(0, [database](graph::GraphTransaction& transaction) {
      graph::stop_repack(transaction, database);
      return Status();
    });
  }
  return kInterval;
}

}  // namespace graft::replication
