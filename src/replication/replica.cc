#include "replication/replica.h"

#include "replication/replica_core.h"

namespace graft::replication {
namespace {

// A halted core is kept for this long: callers may still be inside it, or wait for tasks in its queues.
constexpr env::Duration kKeepReplaced = std::chrono::seconds(60);
constexpr env::Duration kReopenAgain = std::chrono::milliseconds(100);
constexpr int kReopenAttempts = 50;  // the port may not be free at once
// A member that diverges again within this time after healing is not rebuilt again.
constexpr env::Duration kDivergedLately = std::chrono::minutes(10);

// Holds the current core. Damage that is found at run time ends a core; the next one opens the same directory and finds
// out what to do, as after a restart of the process. Callers see one replica that does not serve for a while.
class ReplicaLife : public std::enable_shared_from_this<ReplicaLife> {
 public:
  ReplicaLife(ReplicaOptions options, const Roles& roles, env::Clock& clock, env::Random& random, env::FileSystem& fs,
              env::MemberTransport& transport)
      : options_(std::move(options)), roles_(roles), clock_(clock), random_(random), fs_(fs), transport_(transport) {}

  Status start() {
    std::shared_ptr<ReplicaCore> core = make_core({});
    {
      MutexLock lock(mutex_);
      core_ = core;
    }
    return core->start();
  }
  raft::MemberId self() const { return options_.self.id; }
  std::shared_ptr<ReplicaCore> core() const {
    MutexLock lock(mutex_);
    return core_;
  }
  void stop(std::function<void()> done) {
    std::shared_ptr<ReplicaCore> core;
    {
      MutexLock lock(mutex_);
      stopping_ = true;
      core = core_;
    }
    core->stop(std::move(done));
  }

 private:
  std::shared_ptr<ReplicaCore> make_core(std::vector<std::shared_ptr<storage::Store>> stores) {
    const auto reopen = [life = weak_from_this()](bool diverged) {
      if (auto self = life.lock()) self->reopen(diverged);
    };
    const bool lately = diverged_at_ && clock_.monotonic() - *diverged_at_ < kDivergedLately;
    return std::make_shared<ReplicaCore>(options_, roles_, clock_, random_, fs_, transport_,
                                         ReplicaCore::Inheritance{reopen, lately, std::move(stores)});
  }
  env::RoleHandle raft_role() { return env::RoleHandle(roles_.raft, weak_from_this()); }
  // Raft role, called from inside the outgoing core: a separate task replaces that core.
  void reopen(bool diverged) {
    if (diverged) diverged_at_ = clock_.monotonic();
    raft_role().post([this] { replace(1); });
  }
  void replace(int attempt) {
    std::shared_ptr<ReplicaCore> old = core();
    std::shared_ptr<ReplicaCore> next = make_core(old->stores());
    {
      MutexLock lock(mutex_);
      if (stopping_) return;
    }
    Status started = next->start();
    if (!started.ok()) {
      if (started.error().code == ErrorCode::kCorruption || attempt == kReopenAttempts)
        return old->give_up(started.error());
      raft_role().post_after(kReopenAgain, [this, attempt] { replace(attempt + 1); });
      return;
    }
    {
      MutexLock lock(mutex_);
      core_ = std::move(next);
      replaced_.push_back(std::move(old));
    }
    raft_role().post_after(kKeepReplaced, [this] {
      std::shared_ptr<ReplicaCore> oldest;  // destroyed outside the lock
      MutexLock lock(mutex_);
      oldest = std::move(replaced_.front());
      replaced_.erase(replaced_.begin());
    });
  }

  const ReplicaOptions options_;
  const Roles roles_;
  env::Clock& clock_;
  env::Random& random_;
  env::FileSystem& fs_;
  env::MemberTransport& transport_;
  std::optional<env::Duration> diverged_at_;  // raft role
  mutable Mutex mutex_;
  std::shared_ptr<ReplicaCore> core_ ABSL_GUARDED_BY(mutex_);
  std::vector<std::shared_ptr<ReplicaCore>> replaced_ ABSL_GUARDED_BY(mutex_);
  bool stopping_ ABSL_GUARDED_BY(mutex_) = false;
};

// Forwards each call to the component that handles it.
class ReplicaHandle final : public Replica {
 public:
  explicit ReplicaHandle(std::shared_ptr<ReplicaLife> life) : life_(std::move(life)) {}

  raft::MemberId self() const override { return life_->self(); }
  ReplicaStatus status() const override { return life_->core()->status(); }
  std::vector<MemberHealth> health() const override { return life_->core()->monitor().health(); }
  std::vector<ClusterEvent> events() const override { return life_->core()->monitor().events(); }
  ClusterProblems problems() const override { return life_->core()->monitor().problems(); }
  raft::MemberId leader_hint() const override { return life_->core()->board().leader_hint(); }
  bool leads_alone() const override {
    const Running running(*life_);
    return running && running->clients().leads_alone();
  }
  bool routes_may_be_stale() const override { return life_->core()->board().routes_may_be_stale(); }
  QuorumLatency latency() const override { return life_->core()->board().latency(); }
  std::optional<env::Duration> cluster_time() const override { return life_->core()->board().cluster_time(); }
  void wait_for_leader(env::Duration timeout, std::function<void(Status)> done) override {
    life_->core()->board().wait_for_leader(timeout, std::move(done));
  }
  ReadVersion applied() const override {
    const Running running(*life_);
    return running ? running->clients().applied() : ReadVersion{};
  }
  Result<AppliedState> applied_state() const override {
    const Running running(*life_);
    if (!running) return running.error();
    return running->applied_state();
  }
  Result<std::vector<raft::LogEntry>> applied_entries(raft::LogIndex first, raft::LogIndex last,
                                                      uint64_t max_bytes) const override {
    const Running running(*life_);
    if (!running) return running.error();
    return running->applied_entries(first, last, max_bytes);
  }
  void set_archived(raft::LogIndex index) override { life_->core()->board().set_archived(index); }
  void read(ReadRequest request, std::function<void(Result<ReadVersion>)> done) override {
    const Running running(*life_);
    if (!running) return done(running.error());
    running->clients().read(std::move(request), std::move(done));
  }
  std::optional<WorkTicket> issue_ticket(Work work) override {
    const Running running(*life_);
    if (!running) return WorkTicket();
    return running->transfer().work().issue(work);
  }
  void autocommit(std::shared_ptr<ClientWrite> write, CommitCallback done) override {
    const Running running(*life_);
    if (!running) return done(running.error());
    running->clients().autocommit(std::move(write), std::move(done));
  }
  void begin(std::vector<std::string> bookmarks,
             std::function<void(Result<std::unique_ptr<ForkTransaction>>)> done) override {
    const Running running(*life_);
    if (!running) return done(running.error());
    running->clients().begin(std::move(bookmarks), std::move(done));
  }
  void confirm(const ForkTransaction& transaction, std::function<void(Result<Position>)> done) override {
    const Running running(*life_);
    if (!running) return done(running.error());
    running->clients().confirm(transaction, std::move(done));
  }
  Result<std::shared_ptr<CommitPipeline>> begin_pipeline() override {
    const Running running(*life_);
    if (!running) return running.error();
    return running->clients().begin_pipeline(running.owner());
  }
  void renew(ForkTransaction& transaction,
             std::function<void(Result<std::unique_ptr<ForkTransaction>>)> done) override {
    const Running running(*life_);
    if (!running) return done(running.error());
    running->clients().renew(transaction, std::move(done));
  }
  void commit(std::unique_ptr<ForkTransaction> transaction, std::shared_ptr<ClientWrite> again,
              CommitCallback done) override {
    const Running running(*life_);
    if (!running) return done(running.error());
    running->clients().commit(std::move(transaction), std::move(again), std::move(done));
  }
  std::vector<WriteWait> write_waits() const override {
    const Running running(*life_);
    return running ? running->clients().write_waits() : std::vector<WriteWait>();
  }
  void await_schema(std::vector<graph::SchemaTask> tasks, env::Duration timeout,
                    std::function<void(Status)> done) override {
    const Running running(*life_);
    if (!running) return done(running.error());
    running->clients().await_schema(std::move(tasks), timeout, std::move(done));
  }
  void reach_member(raft::MemberId id, std::string client, bool use_spare, env::TaskRunner& io,
                    std::shared_ptr<env::ConnectionHandler> handler,
                    std::function<void(Result<std::shared_ptr<env::Connection>>)> done) override {
    life_->core()->reach_member(id, std::move(client), use_spare, io, std::move(handler), std::move(done));
  }
  void add_member(Member member, std::function<void(Status)> done) override {
    const Running running(*life_);
    if (!running) return done(running.error());
    running->membership().add(std::move(member), std::move(done));
  }
  void remove_member(raft::MemberId id, bool force, Requester::Interruption interruption,
                     std::function<void(Status)> done) override {
    const Running running(*life_);
    if (!running) return done(running.error());
    running->membership().remove({id, force, std::move(interruption)}, std::move(done));
  }
  void change_address(Member member, std::function<void(Status)> done) override {
    const Running running(*life_);
    if (!running) return done(running.error());
    running->membership().change_address(std::move(member), std::move(done));
  }
  void hold_format(bool held, std::function<void(Status)> done) override {
    const Running running(*life_);
    if (!running) return done(running.error());
    running->membership().hold_format(held, std::move(done));
  }
  void transfer_leadership(raft::MemberId to, std::function<void(Status)> done) override {
    const Running running(*life_);
    if (!running) return done(running.error());
    running->transfer().request(to, "an administrator has asked for a transfer", std::move(done));
  }
  void erase_deleted(std::unique_ptr<ForkTransaction> transaction, bool confirmed,
                     std::function<void(Status)> done) override {
    const Running running(*life_);
    if (!running) return done(running.error());
    running->clients().erase_deleted(std::move(transaction), confirmed, std::move(done));
  }
  void hand_over_because(std::string reason) override {
    const Running running(*life_);
    if (running) running->transfer().hand_over_because(std::move(reason));
  }
  void leave(std::function<void()> done) override {
    life_->core()->board().set_leaving();
    const Running running(*life_);
    if (!running) return done();
    running->transfer().leave(std::move(done));
  }
  bool is_leaving() const override { return life_->core()->board().is_leaving(); }
  void stop(std::function<void()> done) override { life_->stop(std::move(done)); }

 private:
  // The current running member, kept alive during a call; or why there is none.
  class Running {
   public:
    explicit Running(const ReplicaLife& life) : core_(life.core()), member_(core_->running()) {}
    explicit operator bool() const { return member_ != nullptr; }
    RunningMember* operator->() const { return member_; }
    std::weak_ptr<void> owner() const { return core_; }
    Error error() const { return core_->board().starting_error(); }

   private:
    const std::shared_ptr<ReplicaCore> core_;
    RunningMember* const member_;
  };

  const std::shared_ptr<ReplicaLife> life_;
};

}  // namespace

Result<std::unique_ptr<Replica>> Replica::start(const ReplicaOptions& options, const Roles& roles, env::Clock& clock,
                                                env::Random& random, env::FileSystem& fs,
                                                env::MemberTransport& transport) {
  ReplicaOptions lasting = options;  // the problems outlive a core that heals
  if (lasting.problems == nullptr) lasting.problems = std::make_shared<Problems>(options.self.id, clock);
  auto life = std::make_shared<ReplicaLife>(std::move(lasting), roles, clock, random, fs, transport);
  if (Status started = life->start(); !started.ok()) {
    roles.raft.post([life = std::move(life)] {});  // its connections end on the raft role
    return started.error();
  }
  return std::unique_ptr<Replica>(std::make_unique<ReplicaHandle>(std::move(life)));
}

}  // namespace graft::replication
