#include "replication/maintenance/repack_job.h"

#include <utility>

#include "env/trace_limited.h"
#include "graph/access/database_records.h"
#include "graph/write/maintenance/repack.h"

namespace graft::replication {
namespace {

// Old pages stay until a checkpoint, and as long as a snapshot or a copy has them. So a repacking can fill a disk, and
// has to pause well before the clients' writes would be refused.
bool have_room_for_repack(const StatusBoard& board) {
  constexpr uint64_t kLeastSpareBytes = 128 << 20;
  const ReplicaStatus status = board.status();
  for (const MemberSpeed& member : status.speeds) {
    if (member.profile.spare_bytes >= kLeastSpareBytes || status.absence(member.id) != nullptr) continue;
    env::trace_limited(
        env::TraceLevel::kWarning, "disk",
        "repacking is paused, because node {} can spare less than {} MiB of disk space. Free some space, "
        "or call db.repack.stop()",
        member.id, kLeastSpareBytes >> 20);
    return false;
  }
  return board.check_room().ok();
}

// The slices have the cluster's own origin, so that a database at its maxSize can shrink too.
class Repacking final : public SlicedWork {
 public:
  explicit Repacking(const StatusBoard& board) : board_(board) { yields = false; }

  Step prepare(const graph::GraphView&, const Status& last) override {
    const bool goes_on = last.ok() && has_more_ && board_.check_not_fenced().ok() && have_room_for_repack(board_);
    return goes_on ? Step::kSlice : Step::kEnd;
  }

  void prefetch(graph::GraphTransaction& head, uint64_t) override {
    storage::PageBatch batch(head.view().reader());
    if (const auto slice = graph::next_repack_slice(head.view())) prefetch_repack_slice(head.view(), *slice, batch);
  }

  Result<bool> run(graph::GraphTransaction& transaction, uint64_t) override {
    GRAFT_TRY_ASSIGN(has_more_, graph::repack_next_slice(transaction));
    return has_more_;
  }

 private:
  const StatusBoard& board_;
  bool has_more_ = true;
};

}  // namespace

env::Duration RepackJob::poll(const MaintenanceRound& round) {
  constexpr env::Duration kInterval = std::chrono::milliseconds(250);
  const graph::GraphView view(round.version);
  if (std::exchange(records_, view.system_sum()) != view.system_sum()) databases_ = databases_being_repacked(view);
  if (databases_.empty()) return kInterval;
  const graph::DatabaseNo database = databases_.front();
  if (graph::database_by_number(view, database)) {
    if (!slices_.is_running(SlicedWork::Kind::kRepack, database))
      slices_.start(SlicedWork::Kind::kRepack, database, std::make_shared<Repacking>(board_));
  } else {
    round.commit(0, [database](graph::GraphTransaction& transaction) {
      graph::stop_repack(transaction, database);
      return Status();
    });
  }
  return kInterval;
}

}  // namespace graft::replication
