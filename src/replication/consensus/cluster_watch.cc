#include "replication/consensus/cluster_watch.h"

#include <utility>

#include <fmt/format.h>

#include "env/trace.h"
#include "graph/access/access_records.h"
#include "replication/commit/lane_jobs.h"

namespace graft::replication {

// The state sums tell cheaply whether the records have changed.
bool ClusterWatch::refresh(const AppliedPoint& point) {
  graph::GraphView view(point.version);
  const Sum128 sum = view.system_sum();
  if (last_sum_ == sum) return false;
  ClusterView cluster{cluster_record(view), cluster_format(view), members_of(view), removed_members(view),
                      format_held(view)};
  if (point.version.cancelled()) return false;  // damaged pages read as absent
  last_sum_ = sum;
  std::string remark = address_remark(cluster.members);
  const bool corrects_itself = cluster.members.size() == 1;  // see on_leadership()
  if (!remark.empty() && remark != remark_ && !corrects_itself)
    env::trace(env::TraceLevel::kWarning, "replica", "{}", remark);
  remark_ = std::move(remark);
  chain_.set_format(std::min(cluster.format, kNewestFormat));  // with a newer one, this member is about to halt
  board_.set_cluster(std::move(cluster), remark_);
  return true;
}

Member ClusterWatch::configured(const Member& recorded) const {
  Member self = recorded;
  self.bolt_port = options_.self.bolt_port;
  self.bolt_raft_port = options_.self.bolt_raft_port;
  if (options_.knows_ip) self.ip = options_.self.ip;
  return self;
}

std::string ClusterWatch::address_remark(const std::vector<Member>& members) const {
  const Member* recorded = find_member(members, options_.self.id);
  if (!recorded) return {};
  const Member self = configured(*recorded);
  if (self == *recorded) return {};
  return fmt::format(
      "the cluster knows this node as {}, and its configuration says {}: others look for it in the wrong place. "
      "Correct "
      "the configuration, or tell the leader: CALL db.bolt.updateRaftNode({}, '{}', {}, {})",
      describe(*recorded), describe(self), self.id, self.ip, self.bolt_port, self.bolt_raft_port);
}

bool has_users(const graph::GraphView& view) { return !view.system_records(graph::user_key("")).empty(); }

void ClusterWatch::on_leadership() {
  GRAFT_CHECK(role_.is_current());
  const ClusterView cluster = board_.cluster();
  if (cluster.record.id.empty()) return found_cluster();
  // A sole member is itself the leader that must record the change.
  if (cluster.members.size() == 1 && !remark_.empty())
    changes_.change_address(configured(cluster.members.front()), [](const Status&) {});
}

// Genesis, the first entry of a new cluster, records its identity and its format.
void ClusterWatch::found_cluster() {
  auto genesis = [this, id = random_hex128(random_)](graph::GraphTransaction& transaction) -> Status {
    const ClusterRecord before = cluster_record(transaction.view());
    if (!before.id.empty()) return {};
    set_cluster_record(transaction, {id, before.epoch + 1});
    // A restored cluster keeps the hold of its backup, if it can be served in that format.
    if (cluster_format(transaction.view()) < kPreviousFormat) set_format_held(transaction, false);
    if (!format_held(transaction.view())) set_cluster_format(transaction, options_.newest_format);
    for (Member member : members_of(transaction.view())) {
      const auto founder = options_.founders.find(member.id);
      if (founder == options_.founders.end()) continue;
      member.incarnation = founder->second;
      set_member(transaction, member);
    }
    if (has_users(transaction.view())) return {};
    if (!options_.default_password_record.empty())
      transaction.set_system_record(kDefaultUserKey, options_.default_password_record);
    if (options_.default_password_is_public)
      transaction.set_system_record(kUnusedPasswordKey, options_.default_password_record);
    return {};
  };
  auto done = [](const Result<raft::LogIndex>& result) {
    if (!result.ok()) env::trace(env::TraceLevel::kInfo, "replica", "founding entry: {}", result.error().message);
  };
  lane_.submit(std::make_shared<SystemJob>(std::move(genesis), std::nullopt, std::move(done)), true);
}

}  // namespace graft::replication
