#include "replication/maintenance/format_upgrade_job.h"

#include <algorithm>

#include "replication/members/member_records.h"

namespace graft::replication {
namespace {

// A member that is away may return with the previous release, but with no older one. A member that has not registered
// yet is checked when it registers.
FormatVersion format_read_by_all(const std::vector<PeerProgram>& peers, FormatVersion newest) {
  for (const PeerProgram& peer : peers) {
    if (!peer.member.incarnation.empty()) newest = std::min(newest, peer.newest_format.value_or(kPreviousFormat));
  }
  return newest;
}

}  // namespace

bool is_format_upgrade_due(const ClusterView& cluster, const std::vector<PeerProgram>& peers, FormatVersion newest) {
  return !cluster.format_held && format_read_by_all(peers, newest) > cluster.format;
}

env::Duration FormatUpgradeJob::poll(const MaintenanceRound& round) {
  if (board_.format() >= newest_) return std::chrono::hours(1);  // the format never falls
  const ClusterView cluster = board_.cluster();
  if (cluster.record.id.empty() || !is_format_upgrade_due(cluster, round.peers, newest_)) return {};
  const FormatVersion format = format_read_by_all(round.peers, newest_);
  round.commit(0, [self = self_, peers = round.peers, format](graph::GraphTransaction& transaction) {
    // A member that was added in the meantime has not been checked.
    const auto was_checked = [&](const Member& member) {
      return member.id == self || std::ranges::count(peers, member, &PeerProgram::member) != 0;
    };
    const graph::GraphView& view = transaction.view();
    if (std::ranges::all_of(members_of(view), was_checked) && cluster_format(view) < format && !format_held(view))
      set_cluster_format(transaction, format);
    return Status();
  });
  return {};
}

}  // namespace graft::replication
