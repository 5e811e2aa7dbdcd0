// Takes a client's write along the routes of write_route.h.

#include <utility>

#include "replication/commit/client_work.h"
#include "replication/commit/commit_errors.h"
#include "replication/commit/interruptible_checks.h"
#include "replication/commit/large_commit.h"
#include "replication/commit/rerun_policy.h"
#include "replication/commit/stepped/graph_rewrite.h"
#include "replication/commit/stepped/shadow_commit.h"
#include "replication/commit/write_limits.h"

namespace graft::replication {
namespace {

// A large transaction's number: the term, and a count within the process.
constexpr uint32_t kLargeCountBits = 20;
// More pages might leave the cache again before they are used. HugeCommit prefetches piece by piece in any case.
constexpr uint64_t kMostPrefetchedBytes = uint64_t{256} << 20;

Error kept_conflicting(const std::string& last_reason) {
  return Error{ErrorCode::kConflict,
               "the transaction ran several times, and met a conflict each time, the last time because " + last_reason};
}

Error terms_used_up() {
  return {ErrorCode::kTransactionTooLarge,
          "This cluster has had too many elections to number a large transaction. Use smaller transactions, or "
          "restore a backup into a new cluster."};
}

// Reruns a transaction's statements after a conflict. Created entities get the same ids as before, since the client may
// know them. Those ids are reserved only while the leadership lasts.
class Repetition final : public ClientWrite {
 public:
  Repetition(std::shared_ptr<ClientWrite> write, ForkTransaction& first)
      : write_(std::move(write)),
        ids_(first.graph().given_ids()),
        author_(first.author),
        leadership_(first.leadership()),
        requester_(first.requester) {}

  Result<Outcome> run(graph::GraphTransaction& transaction, Budget budget) override {
    if (!leadership_->alive) return leadership_lost_in_transaction();
    transaction.repeat_ids(ids_);
    Result<Outcome> outcome = write_->run(transaction, budget);
    transaction.repeat_ids(nullptr);
    return outcome;
  }
  Author author() const override { return author_; }
  graph::DatabaseNo database() const override { return write_->database(); }
  Requester requester() const override { return requester_; }
  void post_run(env::TaskRunner& workers, env::Task run) override { write_->post_run(workers, std::move(run)); }

 private:
  const std::shared_ptr<ClientWrite> write_;
  const std::shared_ptr<const graph::GivenIds> ids_;
  const Author author_;
  const std::shared_ptr<Leadership> leadership_;
  const Requester requester_;
};

}  // namespace

// The state of one write. Used by one role at a time: each step hands the object to the next.
class ClientWork::RoutedWrite : public std::enable_shared_from_this<RoutedWrite> {
 public:
  // write: null for a transaction that cannot be repeated.
  RoutedWrite(ClientWork& work, graph::DatabaseNo database, std::optional<uint64_t> undrops,
              std::shared_ptr<ClientWrite> write, CommitCallback done)
      : work_(work), database_(database), undrops_(undrops), write_(std::move(write)), done_(std::move(done)) {}
  // A member that stops or heals drops its calls to other members.
  ~RoutedWrite() {
    if (is_prefetching_) done_(leadership_lost_in_transaction());
  }

  void start() { run(expects_faults_ && !write_->is_administrative() ? WriteRoute::kWorker : WriteRoute::kLane); }

  // `route` is kLane or kWorker.
  void run(WriteRoute route) {
    enter(route);
    if (route == WriteRoute::kWorker) return run_on_worker();
    progress_.has_one_run = false;
    auto job = std::make_shared<RunJob>(
        write_, work_.limits_.large_bytes, [self = shared_from_this()] { self->run(WriteRoute::kWorker); }, on_end());
    job->reservation = reservation_;
    job->undrops = undrops_;
    job->hook = work_.hook_.get();
    work_.lane_.submit(std::move(job));
  }

  void commit(std::unique_ptr<ForkTransaction> fork) {
    reservation_ = fork->reservation();
    reservation_->set_idle(false);
    fork->begin_commit();
    if (write_ == nullptr) interruption_ = fork->requester.interruption;
    if (fork->pipeline) pipeline_ = fork->pipeline;
    if (work_.hook_ == nullptr || !fork->graph().awaits_triggers()) return choose_commit_route(std::move(fork));
    work_.hook_->post(database_, work_.worker_.guarded([self = shared_from_this(), fork = std::move(fork)]() mutable {
      self->run_triggers(std::move(fork));
    }));
  }

 private:
  using Remedy = RerunPolicy::Remedy;

  static Status check_constraints(ForkTransaction& fork) {
    graph::GraphTransaction& graph = fork.graph();
    return check_interruptibly(graph, fork.requester.interruption, [&] { return graph.check_constraints(); });
  }

  void run_triggers(std::unique_ptr<ForkTransaction> fork) {
    const auto ran =
        work_.hook_->before_commit(fork->graph(), ClientWrite::Budget::kWorker, fork->author, fork->requester);
    const Status checked = ran.ok() ? check_constraints(*fork) : Status(ran.error());
    checked.ok() ? choose_commit_route(std::move(fork)) : finish_without_commit(*fork, checked);
  }

  // The outcome depends on the data that the fork has read, and a deposed leader's data may be stale.
  void finish_without_commit(ForkTransaction& fork, const Status& outcome) {
    fork.withdraw();
    work_.confirm(fork, [self = shared_from_this(), outcome](const Result<Position>& position) {
      if (!position.ok()) return self->finish(leadership_lost_in_statement());
      outcome.ok() ? self->finish(CommitOutcome{*position, {}}) : self->finish(outcome.error());
    });
  }

  void choose_commit_route(std::unique_ptr<ForkTransaction> fork) {
    if (fork->outlived_term()) return finish(leadership_lost_in_transaction());
    if (const Status checked = fork->graph().awaits_costly_checks() ? check_constraints(*fork) : Status();
        !checked.ok())
      return finish(checked.error());
    Result<std::string> change_set = work_.lane_.admission().admit_fork(
        fork->graph(), work_.chain_.standing_at_head().applied.version.in(database_), work_.limits_.large_bytes);
    if (!change_set.ok()) return finish(change_set.error());
    progress_.route = WriteRoute::kWorker;
    progress_.change_bytes = change_set->size();
    progress_.replay_cost = fork->graph().replay_cost();
    progress_.writes_records = fork->graph().write_set().has_written_system_records();
    progress_.huge = fork->graph().is_huge();
    enter(next());
    // Only a replay on the lane adds to the newest numbers, and its new index entries would pass the reservations. Any
    // other commit holds its counters, and corrects them by a refresh.
    if (progress_.route != WriteRoute::kFork || fork->graph().has_indexed_counter())
      fork->graph().read_set()->read_counters();
    fork_ = std::move(fork);
    change_set_ = std::move(change_set).value();
    // A rerun finds the pages of the first run in memory.
    const bool may_be_cold =
        expects_faults_ || (progress_.replay_cost > kSmallWriteCost && work_.prefetch_.is_store_cold());
    const bool is_too_large = progress_.huge && (fork_->graph().change_bytes() > kMaxBatchBytes ||
                                                 fork_->graph().fork().bytes_made() > kMostPrefetchedBytes);
    if (!may_be_cold || is_too_large || std::exchange(has_prefetched_, true)) return claim();
    if (progress_.huge) change_set_ = fork_->graph().change_set();
    is_prefetching_ = true;
    if (work_.worker_.is_current()) return prefetch();
    work_.worker_.post([self = shared_from_this()] { self->prefetch(); });
  }

  // Comes before the claim, so that conflicting writers do not wait for the disk too.
  void prefetch() {
    const auto interruption = [leadership = fork_->leadership(),
                               asks = fork_->requester.interruption]() -> std::optional<Error> {
      if (!leadership->alive) return leadership_lost_in_transaction();
      return asks ? asks() : std::nullopt;
    };
    const auto fetched = [self = shared_from_this(), interruption] {
      self->is_prefetching_ = false;
      const std::optional<Error> why = interruption();
      why ? self->finish(*why) : self->claim();
    };
    work_.prefetch_.before_commit(
        database_, change_set_, [interruption] { return interruption().has_value(); }, fetched);
  }

  WriteRoute next() const { return next_route(progress_, work_.limits_.large_bytes); }

  void enter(WriteRoute route) {
    progress_.route = route;
    job_reports_fate_ = false;
    work_.routes_.add(route);
  }

  void finish(Result<CommitOutcome> outcome) {
    if (reservation_ != nullptr) {
      if (!outcome.ok() && outcome.error().code == ErrorCode::kConflict) {
        reservation_->remember_failure();
        outcome = reservation_->explain(outcome.error());
      }
      reservation_->release();
    }
    done_(std::move(outcome));
  }

  // A fork goes to the lane only with a firm reservation, so the lane need not check other reservations.
  void claim() {
    GRAFT_CHECK(fork_ != nullptr && reservation_ == fork_->reservation());
    const Claim claim = fork_->claim_for_commit();
    if (claim == Claim::kBlocked) {
      return reservation_->wait([self = shared_from_this()](const Status& status) {
        if (!status.ok()) return self->finish(status.error());
        self->work_.worker_.post([self] { self->claim(); });
      });
    }
    if (claim == Claim::kStale) return remedy(fork_->can_be_refreshed()) == Remedy::kRefresh ? refresh() : drop_fork();
    std::unique_ptr<ForkTransaction> fork = std::move(fork_);
    std::string change_set = std::move(change_set_);
    if (progress_.route == WriteRoute::kShadow)
      return std::make_shared<HugeCommit>(work_.for_steps(), std::move(fork), on_end())->start();
    if (progress_.route == WriteRoute::kParts) return commit_in_parts(std::move(fork), std::move(change_set));
    // The head already contains the conflicting write, so a rerun on the lane need not wait for that write's commit.
    auto on_conflict = [self = shared_from_this()](Error why) {
      if (self->next() != WriteRoute::kLane || self->remedy() != Remedy::kRepeat) return Status(std::move(why));
      return self->repeat(why);
    };
    auto job = std::make_shared<CommitJob>(std::move(fork), std::move(change_set), work_.routes_,
                                           std::move(on_conflict), on_end());
    job_reports_fate_ = job->pipelined;
    work_.lane_.submit(std::move(job));
  }

  Remedy remedy(bool can_refresh = false) const {
    return reruns_.choose({.can_refresh = can_refresh, .can_repeat = write_ != nullptr});
  }

  // Only the triggers or the deferred checks have read stale data, so only those run again.
  void refresh() {
    work_.renew(*fork_, [self = shared_from_this()](Result<std::unique_ptr<ForkTransaction>> renewed) {
      if (!renewed.ok()) return self->finish(renewed.error());
      self->work_.worker_.post([self, fork = std::move(renewed).value()]() mutable {
        if (!fork->refresh(*self->fork_)) return self->drop_fork();
        self->reruns_.count_rerun();
        self->fork_ = nullptr;
        self->commit(std::move(fork));
      });
    });
  }

  // The fork has read stale data, and is not refreshed.
  void drop_fork() {
    GRAFT_CHECK(fork_ != nullptr);
    fork_ = nullptr;
    std::string().swap(change_set_);
    if (const Status repeated = repeat(conflict_error()); !repeated.ok()) fail_when_visible(repeated.error());
  }

  // Delays the error until the conflicting write is applied, so that the client's retry sees that write.
  void fail_when_visible(const Error& error) {
    reservation_->release();
    // An empty job ends after all jobs before it.
    work_.lane_.submit(std::make_shared<SystemJob>(
        [](graph::GraphTransaction&) { return Status(); }, std::nullopt,
        [self = shared_from_this(), error](const Result<raft::LogIndex>&) { self->finish(error); }));
  }

  // Runs the write again on the next route after a conflict, or returns the client's error.
  Status repeat(const Error& why) {
    if (remedy() == Remedy::kGiveUp) return reruns_.is_exhausted() ? kept_conflicting(why.message) : why;
    reruns_.count_rerun();
    const WriteRoute route = next();
    if (route == WriteRoute::kLane) first_conflict_ = why;
    progress_.has_one_run = false;
    run(route);
    return {};
  }

  // Forks a version that contains all committed writes. Another member may already have served a newer version than
  // this member has applied, and a statement that ends up writing nothing must not return stale data.
  void run_on_worker() {
    GRAFT_CHECK(write_ != nullptr && fork_ == nullptr);
    auto ready = [self = shared_from_this()](const Status& status) {
      if (!status.ok()) return self->finish(status.error());
      const env::RoleHandle& worker = self->work_.worker_;
      self->write_->post_run(worker.runner(), worker.guarded([self] { self->run_on_fork(); }));
    };
    if (reservation_ != nullptr) return work_.await_turn(*reservation_, std::move(ready));
    work_.await_leaders_version({}, [ready = std::move(ready)](const Result<ReadVersion>& version) {
      ready(version.ok() ? Status() : Status(version.error()));
    });
  }

  void run_on_fork() {
    Result<std::unique_ptr<ForkTransaction>> forked = work_.fork_transaction(
        reservation_ != nullptr ? work_.chain_.standing_at_head() : work_.chain_.standing(), database_, reservation_);
    if (!forked.ok()) return finish(forked.error());
    ForkTransaction& fork = **forked;
    if (undrops_ && fork.undrops() != undrops_) return finish(graph::dropped_database());
    fork.requester = write_->requester();
    const WarmWrites::FaultWatch watch(work_.lane_.warm_writes(), database_);
    const Status ran = fork.run(*write_);
    if (ran.ok() && fork.graph().has_changes()) return commit(std::move(forked).value());
    finish_without_commit(fork, ran);
  }

  void commit_in_parts(std::unique_ptr<ForkTransaction> fork, std::string change_set) {
    const graph::StagedId id =
        fork->leadership()->term << kLargeCountBits | (work_.large_commits_++ & ((1u << kLargeCountBits) - 1));
    if (id >= graph::kMaxStagedId) return finish(terms_used_up());
    std::make_shared<LargeCommit>(work_.for_steps(), id, std::move(fork), std::move(change_set), on_end())->start();
  }

  JobCallback on_end() {
    return [self = shared_from_this()](const Result<raft::LogIndex>& index, const graph::WriteCounters& counters) {
      if (!index.ok()) return self->failed(index.error());
      self->committed(*index, counters.before_triggers != nullptr ? *counters.before_triggers : counters);
    };
  }

  void failed(const Error& error) {
    if (error.code != ErrorCode::kConflict) return finish(error);
    // Report the original conflict, because the error of a rerun with different results does not name the cause.
    if (progress_.route == WriteRoute::kLane) return finish(first_conflict_.value_or(error));
    reservation_->lose();
    if (const Status repeated = repeat(error); !repeated.ok()) finish(repeated.error());
  }

  void committed(raft::LogIndex index, const graph::WriteCounters& counters) {
    if (progress_.route == WriteRoute::kParts)
      work_.flow_.expect(index, std::chrono::duration_cast<env::Duration>(progress_.replay_cost));
    if (pipeline_ && !job_reports_fate_) pipeline_(index);
    if (counters.unfinished.empty()) return done_(CommitOutcome{work_.position_at(index), counters});
    // A former leader may learn of the commit before applying it, and would mistake the schema tasks for finished.
    if (index > work_.chain_.applied().index) {
      return done_(Error{ErrorCode::kUnknownOutcome,
                         "leadership moved while existing data was being checked; that goes on under the next leader"});
    }
    std::vector<graph::SchemaTask> tasks = counters.unfinished;
    for (graph::SchemaTask& task : tasks) task.database = database_;
    work_.schema_builder_.await(std::move(tasks), SchemaBuilder::kForever,
                                write_ != nullptr ? write_->requester().interruption : interruption_,
                                [&work = work_, done = done_, counters](const Status& status) {
                                  if (!status.ok()) return done(after_commit(status.error(), counters));
                                  done(CommitOutcome{work.position_at(work.chain_.applied().index), counters});
                                });
  }

  // Another client can write a duplicate until the index of a uniqueness constraint is complete.
  static Error after_commit(Error error, const graph::WriteCounters& counters) {
    if (error.code != ErrorCode::kConstraintCreationFailed ||
        std::ranges::none_of(counters.unfinished, &graph::SchemaTask::is_prechecked))
      return error;
    error.message +=
        "\nThat data was written after this transaction had committed, so its other changes have taken effect.";
    return error;
  }

  ClientWork& work_;
  const graph::DatabaseNo database_;
  const std::optional<uint64_t> undrops_;  // see LaneJob
  const std::shared_ptr<ClientWrite> write_;
  const CommitCallback done_;
  const bool expects_faults_ = work_.prefetch_.expects_faults(database_);
  bool is_prefetching_ = false, has_prefetched_ = false;
  RerunPolicy reruns_;
  WriteProgress progress_{.has_one_run = true};
  std::optional<Error> first_conflict_;
  Requester::Interruption interruption_;  // only without write_
  FateCallback pipeline_;                 // see ForkTransaction
  bool job_reports_fate_ = false;
  std::shared_ptr<Reservation> reservation_;  // null until the write runs on a fork
  std::unique_ptr<ForkTransaction> fork_;     // fork_ and change_set_ are held here until the claim is decided
  std::string change_set_;
};

SteppedCommit::Dependencies ClientWork::for_steps() {
  return {lane_, chain_, log_, board_, prefetch_, worker_, routes_, limits_.large_bytes / kPartsAtThreshold};
}

void ClientWork::erase_deleted(std::unique_ptr<ForkTransaction> fork, bool confirmed,
                               std::function<void(Status)> done) {
  auto ended = [done = std::move(done)](const Result<raft::LogIndex>& index, const graph::WriteCounters&) {
    done(index.ok() ? Status() : Status(index.error()));
  };
  std::make_shared<GraphRewrite>(for_steps(), std::move(fork), confirmed, std::move(ended))->start();
}

void ClientWork::autocommit(std::shared_ptr<ClientWrite> write, CommitCallback done) {
  Status serving = board_.check_serving();
  if (!serving.ok()) return done(serving.error());
  if (chain_.leadership() == nullptr && !board_.leads()) return done(board_.not_leader_error());
  if (Status applying = waiters_.check_barrier(); !applying.ok()) return done(applying.error());
  const graph::DatabaseNo database = write->database();
  const std::optional<uint64_t> undrops = database == 0 ? std::nullopt : undrops_of(chain_.applied().version, database);
  std::make_shared<RoutedWrite>(*this, database, undrops, std::move(write), std::move(done))->start();
}

void ClientWork::commit(std::unique_ptr<ForkTransaction> fork, std::shared_ptr<ClientWrite> again,
                        CommitCallback done) {
  if (!fork->graph().has_changes()) {
    fork->withdraw();
    return done(CommitOutcome{fork->read_position(), fork->graph().counters()});
  }
  fork->set_idle(false);
  if (again != nullptr) again = std::make_shared<Repetition>(std::move(again), *fork);
  auto write =
      std::make_shared<RoutedWrite>(*this, fork->database(), fork->undrops(), std::move(again), std::move(done));
  if (fork->is_small() && !fork->graph().awaits_costly_checks()) return write->commit(std::move(fork));
  worker_.post([write, fork = std::move(fork)]() mutable { write->commit(std::move(fork)); });
}

void ClientWork::drop_unfinished(const AppliedPoint& point, raft::Term term) {
  ShadowCommit::drop_unfinished(lane_, point.version);
  graph::StagedId first = term << kLargeCountBits;
  auto drop = [first](graph::GraphTransaction& transaction) {
    return transaction.replay(graph::drop_staged(0, first), true);
  };
  for (const graph::DatabaseNo database : graph::databases_with_staged(point.version, first))
    lane_.submit(std::make_shared<SystemJob>(drop, std::nullopt, [](const Result<raft::LogIndex>&) {}, database), true);
}

}  // namespace graft::replication
