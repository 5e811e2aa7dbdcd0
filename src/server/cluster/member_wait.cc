#include "server/cluster/member_wait.h"

#include <map>

#include "server/cluster/member_clients.h"

namespace graft::server {
namespace {

class MemberWait : public std::enable_shared_from_this<MemberWait> {
 public:
  MemberWait(const StatementSetting& setting, std::string bookmark, env::Duration time,
             std::function<void(cypher::RowBatch)> done)
      : services_(setting.services),
        clients_(setting.members),
        status_(services_->replica.status()),
        bookmark_(std::move(bookmark)),
        deadline_(services_->clock.monotonic() + time),
        done_(std::move(done)) {}

  void start() {
    if (status_.members.empty()) return done_({});
    for (const replication::Member& member : status_.members) ask(member.id);
  }

 private:
  static constexpr env::Duration kPause = std::chrono::milliseconds(200);

  void ask(raft::MemberId member) {
    const std::shared_ptr<MemberClients> clients = clients_.lock();
    if (clients == nullptr) return note(member, "the client has left");
    if (services_->replica.status().absence(member) != nullptr) return note(member, "it is away");
    auto answered = [self = shared_from_this(), member](const Result<MemberClients::Rows>& rows) {
      if (rows.ok()) return self->note(member, "");
      if (rows.error().code != ErrorCode::kUnavailable || self->services_->clock.monotonic() >= self->deadline_)
        return self->note(member, rows.error().message);
      self->services_->io.post_after(kPause, [self, member] { self->ask(member); });
    };
    clients->collect(member, "SHOW CURRENT USER", {}, std::move(answered), bookmark_);
  }

  // `failure` is empty if the member has caught up.
  void note(raft::MemberId member, std::string failure) {
    using graph::Value;
    failures_[member] = std::move(failure);
    if (failures_.size() < status_.members.size()) return;
    cypher::RowBatch rows;
    rows.columns = 4;
    for (const replication::Member& each : status_.members) {
      const std::string& why = failures_[each.id];
      rows.values.insert(rows.values.end(),
                         {Value::string(advertised_address(each, status_.advertised)),
                          Value::string(why.empty() ? "CaughtUp" : "Incomplete"),
                          Value::string(why.empty() ? "caught up" : why), Value::boolean(why.empty())});
    }
    done_(std::move(rows));
  }

  const std::shared_ptr<const StatementServices> services_;
  const std::weak_ptr<MemberClients> clients_;
  const replication::ReplicaStatus status_;
  const std::string bookmark_;
  const env::Duration deadline_;
  const std::function<void(cypher::RowBatch)> done_;
  std::map<raft::MemberId, std::string> failures_;
};

}  // namespace

void wait_for_members(const StatementSetting& setting, std::string bookmark, env::Duration time,
                      std::function<void(cypher::RowBatch)> done) {
  std::make_shared<MemberWait>(setting, std::move(bookmark), time, std::move(done))->start();
}

}  // namespace graft::server
