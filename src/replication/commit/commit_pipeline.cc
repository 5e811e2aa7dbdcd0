// The transactions of a CommitPipeline fork the head. All belong to one leadership, within which no proposed entry is
// ever dropped.

#include <atomic>
#include <utility>

#include "replication/commit/client_work.h"
#include "replication/commit/commit_errors.h"

namespace graft::replication {

class ClientWork::Pipeline final : public CommitPipeline {
 public:
  Pipeline(ClientWork& work, std::weak_ptr<void> owner, std::shared_ptr<Leadership> leadership)
      : work_(work), owner_(std::move(owner)), leadership_(std::move(leadership)) {}

  Result<std::unique_ptr<ForkTransaction>> begin() override {
    const std::shared_ptr<void> alive = owner_.lock();
    GRAFT_TRY_ASSIGN(Chain::Standing now, read_head());
    const std::shared_ptr<Reservation> reserved = std::exchange(for_next_, nullptr);
    GRAFT_TRY_ASSIGN(std::unique_ptr<ForkTransaction> fork,
                     work_.fork_transaction(std::move(now), reserved ? reserved->database() : 0, reserved));
    fork->pipeline = [durable = durable_](const Result<raft::LogIndex>& index) {
      if (!index.ok()) return;
      raft::LogIndex known = durable->last_index;
      while (known < *index && !durable->last_index.compare_exchange_weak(known, *index)) {
      }
      ++durable->commits;
    };
    return fork;
  }

  Result<storage::VersionRef> after_commit() override {
    ++commits_;
    GRAFT_TRY_ASSIGN(const Chain::Standing now, read_head());
    return now.applied.version;
  }

  uint64_t durable_commits() const override { return durable_->commits; }

  void reserve_database(ForkTransaction& like, std::function<void(Status)> done) override {
    const std::shared_ptr<void> alive = owner_.lock();
    if (alive == nullptr) return done(leadership_lost_in_transaction());
    last_reserved_ = for_next_ = like.reservation();
    for_next_->reserve_database();
    work_.await_turn(*for_next_, std::move(done));
  }

  void set_idle(bool idle) override {
    if (const std::shared_ptr<Reservation> reserved = last_reserved_.lock()) reserved->set_idle(idle);
  }

  void flush(std::function<void(Result<Position>)> done) override {
    const std::shared_ptr<void> alive = owner_.lock();
    const Result<Chain::Standing> now = read_head();
    if (!now.ok()) return done(now.error());
    // A bookmark can identify a point in history. Prefer the last commit's log index to the head's, provided that all
    // commits have reported their indexes.
    auto flushed = [&work = work_, durable = durable_, commits = commits_,
                    done = std::move(done)](const Result<raft::LogIndex>& head) {
      if (!head.ok()) return done(head.error());
      done(work.position_at(commits != 0 && durable->commits == commits ? durable->last_index.load() : *head));
    };
    work_.chain_.when_applied(*leadership_, now->applied.mark, std::move(flushed));
  }

 private:
  struct Durable {
    std::atomic<uint64_t> commits{0};
    std::atomic<raft::LogIndex> last_index{0};
  };

  Result<Chain::Standing> read_head() const {
    const std::shared_ptr<void> alive = owner_.lock();
    if (alive == nullptr) return leadership_lost_in_transaction();
    Chain::Standing now = work_.chain_.standing_at_head();
    if (now.leadership != leadership_) return leadership_lost_in_transaction();
    return now;
  }

  ClientWork& work_;
  const std::weak_ptr<void> owner_;  // owns work_, which a member replaces when it heals
  const std::shared_ptr<Leadership> leadership_;
  uint64_t commits_ = 0;
  const std::shared_ptr<Durable> durable_ = std::make_shared<Durable>();
  std::shared_ptr<Reservation> for_next_;
  std::weak_ptr<Reservation> last_reserved_;
};

Result<std::shared_ptr<CommitPipeline>> ClientWork::begin_pipeline(std::weak_ptr<void> owner) {
  GRAFT_TRY(board_.check_serving());
  std::shared_ptr<Leadership> leadership = chain_.leadership();
  if (leadership == nullptr) return board_.not_leader_error();
  return std::shared_ptr<CommitPipeline>(std::make_shared<Pipeline>(*this, std::move(owner), std::move(leadership)));
}

}  // namespace graft::replication
