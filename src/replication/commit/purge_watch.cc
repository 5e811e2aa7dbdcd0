#include "replication/commit/purge_watch.h"

#include <algorithm>
#include <utility>

#include "env/trace.h"
#include "graph/read/stored_format.h"
#include "graph/write/kept_changes.h"
#include "replication/commit/lane_jobs.h"

namespace graft::replication {
namespace {

using graph::KeptGraph;

constexpr env::Duration kPurgeInterval = std::chrono::milliseconds(500);
constexpr size_t kPurgedAtOnce = 128;
// Of what writes need. From there on the log warns too, and freed space takes a few checkpoints to return.
constexpr uint64_t kShortRoomFactor = 4;

void purge_due(graph::GraphTransaction& transaction, uint64_t now_ms, bool for_room) {
  size_t purged = 0;
  for (const KeptGraph::Kind kind : {KeptGraph::Kind::kDropped, KeptGraph::Kind::kSnapshot}) {
    for (const KeptGraph& kept : graph::all_kept(transaction.view(), kind)) {
      const bool due = kept.expires_ms != 0 && kept.expires_ms <= now_ms;
      if (!due && (!for_room || kind != KeptGraph::Kind::kDropped)) continue;
      if (!due)
        env::trace(env::TraceLevel::kWarning, "disk", "purging the dropped database '{}' for its room", kept.name);
      graph::KeptChanges(transaction).purge(kept);
      if (++purged == kPurgedAtOnce || !due) return;
    }
  }
}

}  // namespace

void PurgeWatch::start() {
  role_.post_after(kPurgeInterval, [this] {
    look();
    start();
  });
}

void PurgeWatch::read_records(const graph::GraphView& view) {
  if (std::exchange(records_, view.system_sum()) == view.system_sum()) return;
  next_due_ms_ = UINT64_MAX;
  has_dropped_ = false;
  for (const KeptGraph::Kind kind : {KeptGraph::Kind::kDropped, KeptGraph::Kind::kSnapshot}) {
    for (const KeptGraph& kept : graph::all_kept(view, kind)) {
      if (kept.expires_ms != 0) next_due_ms_ = std::min(next_due_ms_, kept.expires_ms);
      has_dropped_ = has_dropped_ || kind == KeptGraph::Kind::kDropped;
    }
  }
}

bool PurgeWatch::room_is_short() const {
  const std::optional<DiskRoom::Level> level = room_.level();
  return !board_.check_room().ok() || (level && level->free / kShortRoomFactor < level->needed);
}

void PurgeWatch::look() {
  GRAFT_CHECK(role_.is_current());
  if (in_flight_ || chain_.leadership() == nullptr || board_.format() < graph::kFormatWithKeptGraphs) return;
  read_records(graph::GraphView(chain_.applied().version));
  const auto now_ms =
      static_cast<uint64_t>(board_.cluster_time().value_or(env::Duration(0)) / std::chrono::milliseconds(1));
  const bool for_room = has_dropped_ && room_is_short();
  if (now_ms < next_due_ms_ && !for_room) return;

  auto work = [now_ms, for_room](graph::GraphTransaction& transaction) {
    purge_due(transaction, now_ms, for_room);
    return Status();
  };
  auto done = [this, role = role_](const Result<raft::LogIndex>&) { role.post([this] { in_flight_ = false; }); };
  in_flight_ = true;
  lane_.submit(std::make_shared<SystemJob>(std::move(work), std::nullopt, std::move(done)));
}

}  // namespace graft::replication
