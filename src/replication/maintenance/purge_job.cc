#include "replication/maintenance/purge_job.h"

#include <algorithm>
#include <map>
#include <utility>

#include "env/trace.h"
#include "graph/write/databases/kept_changes.h"

namespace graft::replication {
namespace {

using graph::KeptGraph;

constexpr env::Duration kPurgeInterval = std::chrono::milliseconds(500);
constexpr size_t kPurgedAtOnce = 128;
constexpr env::Duration kRefusalBeforeRescue = std::chrono::seconds(5);
constexpr env::Duration kUntilSpaceReturns = std::chrono::seconds(60);  // freeing space takes a few checkpoints

void purge_due(graph::GraphTransaction& transaction, uint64_t now_ms, const std::vector<graph::DatabaseNo>& for_room) {
  size_t purged = 0;
  for (const KeptGraph::Kind kind : {KeptGraph::Kind::kDropped, KeptGraph::Kind::kSnapshot}) {
    for (const KeptGraph& kept : graph::all_kept(transaction.view(), kind)) {
      const bool due = kept.expires_ms != 0 && kept.expires_ms <= now_ms;
      if (!due && std::ranges::find(for_room, kept.number) == for_room.end()) continue;
      if (!due)
        env::trace(env::TraceLevel::kWarning, "disk", "purging the dropped database '{}' for its room", kept.name);
      graph::KeptChanges(transaction).purge(kept);
      if (++purged == kPurgedAtOnce) return;
    }
  }
}

}  // namespace

void PurgeJob::read_records(const graph::GraphView& view) {
  if (std::exchange(records_, view.system_sum()) == view.system_sum()) return;
  // An operator may just have freed space.
  if (rescue_at_) rescue_at_ = std::max(*rescue_at_, clock_.monotonic() + 3 * kRefusalBeforeRescue);
  next_due_ms_ = UINT64_MAX;
  has_dropped_ = false;
  for (const KeptGraph::Kind kind : {KeptGraph::Kind::kDropped, KeptGraph::Kind::kSnapshot}) {
    for (const KeptGraph& kept : graph::all_kept(view, kind)) {
      if (kept.expires_ms != 0) next_due_ms_ = std::min(next_due_ms_, kept.expires_ms);
      has_dropped_ = has_dropped_ || kind == KeptGraph::Kind::kDropped;
    }
  }
}

// Chooses dropped databases to purge early. The database name whose dropped graphs use the most space goes first, so
// that one tenant's drops do not cost another tenant the chance to undrop.
std::vector<graph::DatabaseNo> PurgeJob::choose_for_room(const storage::VersionRef& version) {
  const env::Duration now = clock_.monotonic();
  const std::optional<DiskRoom::Level> level = room_.level();
  if (!has_dropped_ || !level || board_.check_room().ok()) {
    rescue_at_.reset();
    return {};
  }
  if (!rescue_at_) rescue_at_ = now + kRefusalBeforeRescue;
  if (now < *rescue_at_) return {};
  std::vector<KeptGraph> dropped = graph::all_kept(graph::GraphView(version), KeptGraph::Kind::kDropped);
  std::map<graph::DatabaseNo, uint64_t> bytes;
  std::map<std::string, uint64_t> bytes_of_name;
  for (const KeptGraph& kept : dropped)
    bytes_of_name[kept.name] += bytes[kept.number] = version.in(kept.number).exclusive_bytes();
  std::ranges::stable_sort(dropped, std::greater(), [&](const KeptGraph& kept) { return bytes_of_name[kept.name]; });
  // Writes resume when free space is 25% above the minimum. If only the followers' disks are full, the 25% is a guess.
  const uint64_t lacking = level->needed / 4 + level->needed - std::min(level->needed, level->free);
  std::vector<graph::DatabaseNo> chosen;
  uint64_t freed = 0;
  for (auto kept = dropped.begin(); kept != dropped.end() && freed < lacking; ++kept) {
    if (bytes[kept->number] < lacking / kPurgedAtOnce) continue;
    chosen.push_back(kept->number);
    freed += bytes[kept->number];
  }
  if (freed < lacking) chosen.clear();
  rescue_at_ = now + (chosen.empty() ? kRefusalBeforeRescue : kUntilSpaceReturns);
  return chosen;
}

env::Duration PurgeJob::poll(const MaintenanceRound& round) {
  read_records(graph::GraphView(round.version));
  const std::vector<graph::DatabaseNo> for_room = choose_for_room(round.version);
  if (round.now_ms() < next_due_ms_ && for_room.empty()) return kPurgeInterval;
  round.commit(0, [now_ms = round.now_ms(), for_room](graph::GraphTransaction& transaction) {
    purge_due(transaction, now_ms, for_room);
    return Status();
  });
  return kPurgeInterval;
}

}  // namespace graft::replication
