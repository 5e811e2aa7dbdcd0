#include "server/statement/change_wait.h"

#include <algorithm>

#include "graph/history/history_table.h"

namespace graft::server {
namespace {

// A partitioned member cannot distinguish missing commits from an idle database. The member therefore confirms with the
// leader after this long without a commit, and at the deadline.
constexpr env::Duration kSilenceToConfirm = std::chrono::seconds(1);
constexpr env::Duration kTimeToConfirm = std::chrono::seconds(2);  // longer than an election
// A member that is stopping ends all waits. A new wait still takes a moment, so that its consumer does not spin.
constexpr env::Duration kChangeWaitAtStop = std::chrono::milliseconds(250);

class CommitWait : public std::enable_shared_from_this<CommitWait> {
 public:
  CommitWait(RequestFlow& flow, StatementSetting setting, std::shared_ptr<cypher::ChangeWait> wait,
             std::function<void(Status)> done)
      : flow_(flow), setting_(std::move(setting)), wait_(std::move(wait)), done_(std::move(done)) {}

  // confirmed: this member has just caught up with the leader.
  void look(bool confirmed) {
    const StatementServices& services = *setting_.services;
    const replication::ReadVersion applied = services.replica.applied();
    if (wait_->deadline && services.replica.is_leaving())
      wait_->deadline =
          std::min(*wait_->deadline, services.clock.monotonic() + (confirmed ? env::Duration(0) : kChangeWaitAtStop));
    const env::Duration left = wait_->deadline.value_or(env::Duration(0)) - services.clock.monotonic();
    if (!applied.version || has_news(applied.version)) return done_({});
    if (left <= env::Duration(0)) return confirmed ? done_({}) : confirm();
    replication::Position next = applied.position;
    ++next.index;
    read({.bookmarks = {next.bookmark()}, .timeout = std::min(left, kSilenceToConfirm)},
         [](CommitWait& self, const Status& status) {
           if (status.ok()) return self.look(false);
           status.error().code == ErrorCode::kBookmarkTimeout ? self.confirm() : self.done_(status);
         });
  }

 private:
  bool has_news(const storage::VersionRef& version) const {
    return wait_->seen != std::pair(graph::read_history_state(version.reader_of(setting_.database->number())).last_tx,
                                    graph::read_meta(version.reader_of(0)).sums.system);
  }

  void confirm() {
    read({.linearizable = true, .timeout = kTimeToConfirm}, [](CommitWait& self, const Status& status) {
      if (status.ok()) return self.look(true);
      self.done_(Error{ErrorCode::kUnavailable,
                       "This member cannot tell whether there are changes, since it does not keep up with a leader: "
                       "ask another one. The cause: " +
                           status.error().message});
    });
  }

  void read(replication::ReadRequest request, void (*then)(CommitWait&, const Status&)) {
    auto answered = [self = shared_from_this(), then](const Result<replication::ReadVersion>& version) {
      then(*self, version.ok() ? Status() : Status(version.error()));
    };
    setting_.services->replica.read(
        std::move(request), flow_.callback<replication::ReadVersion>(RequestFlow::Wait::kVersion, std::move(answered)));
  }

  RequestFlow& flow_;
  const StatementSetting setting_;
  const std::shared_ptr<cypher::ChangeWait> wait_;
  const std::function<void(Status)> done_;
};

}  // namespace

void await_commit(RequestFlow& flow, const StatementSetting& setting, std::shared_ptr<cypher::ChangeWait> wait,
                  std::function<void(Status)> done) {
  std::make_shared<CommitWait>(flow, setting, std::move(wait), std::move(done))->look(false);
}

}  // namespace graft::server
