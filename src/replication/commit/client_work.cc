#include "replication/commit/client_work.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "replication/commit/commit_errors.h"
#include "replication/commit/large_commit.h"
#include "replication/commit/write_route.h"

namespace graft::replication {
namespace {

constexpr int kAttemptsBesideLane = 3;
// A large transaction's number: the term, and a count within the process.
constexpr uint32_t kLargeCountBits = 20;
// The caller may be the io role, which has no time to check more than this.
constexpr size_t kCommitAtOnceBytes = 64 << 10;
// Creating or deleting an entity takes few bytes but much work. More of them make a transaction large.
constexpr uint64_t kMaxEntitiesOnLane = 20'000;
// So does other costly work, as on wide entities or with many indexes.
constexpr env::Duration kMaxProcessorTimeOnLane = std::chrono::milliseconds(250);
// The parts in large_bytes. Other commits wait for one part, so parts are small.
constexpr uint64_t kPartsAtThreshold = 8;
// Upper bounds, even on a busy machine.
constexpr env::Duration kApplyTimePerByte = std::chrono::nanoseconds(200);
constexpr env::Duration kApplyTimePerChange = std::chrono::microseconds(20);
constexpr env::Duration kApplyTimePerTextByte = std::chrono::microseconds(4);
constexpr int kApplyTimePerProcessorTime = 4;
constexpr env::Duration kLookWhoLeads = std::chrono::milliseconds(250);

uint64_t entities_changed(const graph::WriteCounters& c) {
  return c.nodes_created + c.nodes_deleted + c.relationships_created + c.relationships_deleted;
}

// How long a follower may need to apply a transaction.
env::Duration apply_time(size_t change_bytes, const graph::GraphTransaction& work, const graph::WriteCounters& c) {
  const uint64_t bytes = change_bytes + work.replaced_bytes();
  const uint64_t changes = entities_changed(c) + c.properties_set + c.labels_added + c.labels_removed;
  return std::max<env::Duration>(bytes * kApplyTimePerByte, changes * kApplyTimePerChange) +
         work.indexed_text_bytes() * kApplyTimePerTextByte;
}

// The version on which a client's transaction is to begin. Waiting for it ends when another member leads: the disk of
// the old leader may hang, and then no version ever comes.
class LeadersVersion {
 public:
  explicit LeadersVersion(std::function<void(Result<ReadVersion>)> done) : done_(std::move(done)) {}
  void end(Result<ReadVersion> version) {
    if (!over_.exchange(true)) std::exchange(done_, nullptr)(std::move(version));
  }
  // leads: whether this member is still the leader.
  static void watch(const std::shared_ptr<LeadersVersion>& self, const env::RoleHandle& role,
                    const std::function<bool()>& leads) {
    if (self->over_) return;
    role.post_after(kLookWhoLeads, [self, role, leads] {
      if (!self->over_ && !leads())
        self->end(
            Error{ErrorCode::kLeadershipLost, "leadership moved before the transaction began; it may be begun again"});
      watch(self, role, leads);
    });
  }

 private:
  std::atomic<bool> over_{false};
  std::function<void(Result<ReadVersion>)> done_;
};

}  // namespace

ClientWork::ClientWork(Limits limits, const StatusBoard& board, const DiskRoom& room, Chain& chain, Lane& lane,
                       AppliedWaiters& waiters, SchemaBuilder& schema_builder, Consensus& consensus, FlowControl& flow,
                       const raft::LogFile& log, const env::Clock& clock, env::RoleHandle worker)
    : limits_(limits),
      board_(board),
      room_(room),
      chain_(chain),
      lane_(lane),
      waiters_(waiters),
      schema_builder_(schema_builder),
      consensus_(consensus),
      flow_(flow),
      log_(log),
      clock_(clock),
      worker_(std::move(worker)),
      turns_(std::make_shared<Turns>(clock)) {}

// ---- reads

Position ClientWork::position_at(raft::LogIndex index) const {
  ClusterRecord record = board_.cluster_record();
  return Position{std::move(record.id), record.epoch, index};
}

ReadVersion ClientWork::version_of(const AppliedPoint& point) const {
  return ReadVersion{point.version, position_at(point.index)};
}

ReadVersion ClientWork::applied() const {
  ReadVersion read = version_of(chain_.applied());
  read.doubtful = board_.doubtful();
  return read;
}

void ClientWork::wait_applied(raft::LogIndex index, env::Duration deadline, bool for_bookmark,
                              std::function<void(Result<ReadVersion>)> done) {
  Error late{for_bookmark ? ErrorCode::kBookmarkTimeout : ErrorCode::kUnavailable,
             fmt::format("this member has not applied log index {} in time", index)};
  waiters_.wait(index, deadline, std::move(late), [this, done = std::move(done)](Status status) {
    if (!status.ok()) return done(status.error());
    done(version_of(chain_.applied()));
  });
}

void ClientWork::read(ReadRequest request, std::function<void(Result<ReadVersion>)> done) {
  Status serving = board_.check_serving();
  if (!serving.ok()) return done(serving.error());
  if (board_.doubtful()) return done(Error{ErrorCode::kUnavailable, board_.status().reason});
  Result<raft::LogIndex> bookmark = newest_bookmark(request.bookmarks, position_at(0));
  if (!bookmark.ok()) return done(bookmark.error());
  env::Duration deadline = clock_.monotonic() + request.timeout;
  if (!request.linearizable) return wait_applied(*bookmark, deadline, true, std::move(done));
  consensus_.read_index(
      deadline, [this, bookmark = *bookmark, deadline, done = std::move(done)](Result<ReadPoint> point) mutable {
        if (!point.ok()) return done(point.error());
        wait_applied(std::max(bookmark, point->index), deadline, bookmark > point->index, std::move(done));
      });
}

// ---- writes

// bytes: the size of a change set.
Status ClientWork::check_room(size_t bytes) const {
  GRAFT_TRY(board_.check_room());
  // A large change set has to fit twice: into the log, and into the page file.
  if (bytes <= limits_.large_bytes / 2) return {};
  const std::optional<std::string> lack = room_.lacks(2 * bytes);
  return lack ? Status(no_room_error(*lack)) : Status();
}

// Converts a lane job's result into the client's response.
JobCallback ClientWork::deliver(graph::DatabaseNo database, std::shared_ptr<ClientWrite> write, CommitCallback done) {
  return [this, database, write = std::move(write), done = std::move(done)](const Result<raft::LogIndex>& index,
                                                                            const graph::WriteCounters& counters) {
    if (!index.ok()) return done(index.error());
    if (counters.unfinished.empty()) return done(CommitOutcome{position_at(*index), counters});
    std::function<bool()> given_up;
    if (write) given_up = [write] { return write->cancelled(); };
    const auto finished = [this, done, counters](const Status& status) {
      if (!status.ok()) return done(status.error());
      done(CommitOutcome{position_at(chain_.applied().index), counters});
    };
    // A former leader may know of the commit before it has applied it, and would take the work for done.
    if (*index > chain_.applied().index) {
      return finished(
          Error{ErrorCode::kUnknownOutcome,
                "leadership moved while existing data was being checked; that goes on under the next leader"});
    }
    std::vector<graph::SchemaTask> tasks = counters.unfinished;
    for (graph::SchemaTask& task : tasks) task.database = database;
    schema_builder_.await(std::move(tasks), SchemaBuilder::kForever, std::move(given_up), finished);
  };
}

void ClientWork::await_schema(std::vector<graph::SchemaTask> tasks, env::Duration timeout,
                              std::function<void(Status)> done) {
  Status serving = board_.check_serving();
  if (!serving.ok()) return done(serving);
  schema_builder_.await(std::move(tasks), clock_.monotonic() + timeout, nullptr, std::move(done));
}

void ClientWork::autocommit(std::shared_ptr<ClientWrite> write, CommitCallback done) {
  Status serving = board_.check_serving();
  if (!serving.ok()) return done(serving.error());
  if (chain_.leadership() == nullptr && !board_.leads()) return done(board_.not_leader_error());
  if (Status applying = waiters_.check_barrier(); !applying.ok()) return done(applying.error());
  if (Status room = check_room(); !room.ok()) return done(room.error());
  auto beside = [this, write, done] { worker_.post([this, write, done] { run_beside_lane(write, done, 1); }); };
  lane_.submit(std::make_shared<AutocommitJob>(write, std::move(beside), limits_.large_bytes,
                                               deliver(write->database(), write, std::move(done))));
}

Result<std::unique_ptr<ForkTransaction>> ClientWork::fork_transaction(graph::DatabaseNo database,
                                                                      std::shared_ptr<Turn> turn) {
  const uint64_t began = turns_->ended();
  Chain::Standing now = chain_.standing();
  if (!now.leadership) return board_.not_leader_error();
  now.applied.version = now.applied.version.in(database);
  return std::make_unique<ForkTransaction>(std::move(now.store), std::move(now.leadership), now.applied,
                                           position_at(now.applied.index), std::move(turn), began);
}

// A large statement runs on a fork on a worker, and its commit is validated like an explicit transaction's. If it keeps
// conflicting and is quick enough, it falls back to the lane, where it cannot conflict. The fork is of a version that
// holds everything committed: another member may have applied and shown more than this one, and a statement that writes
// nothing must not read stale data.
void ClientWork::run_beside_lane(std::shared_ptr<ClientWrite> write, CommitCallback done, int attempt) {
  ReadRequest request;
  request.linearizable = true;
  read(std::move(request),
       [this, write = std::move(write), done = std::move(done), attempt](const Result<ReadVersion>& version) {
         if (!version.ok()) return done(version.error());
         worker_.post([this, write, done, attempt] { run_on_fork(write, done, attempt); });
       });
}

void ClientWork::run_on_fork(std::shared_ptr<ClientWrite> write, CommitCallback done, int attempt) {
  auto transaction = fork_transaction(write->database());
  if (!transaction.ok()) return done(transaction.error());
  note_route(WriteRoute::kBesideLane);
  env::Duration begun = clock_.monotonic();
  raft::Term term = (*transaction)->leadership()->term;
  const env::Duration used = clock_.processor_time();
  const Status failed = (*transaction)->run(write);
  (*transaction)->processor_time = clock_.processor_time() - used;
  if (!failed.ok() || !(*transaction)->graph().has_changes()) {
    CommitOutcome nothing{(*transaction)->read_position(), {}};
    consensus_.confirm_leadership(term, [done, failed, nothing](Status confirmed) {
      if (!confirmed.ok()) return done(confirmed.error());
      if (!failed.ok()) return done(failed.error());
      done(nothing);
    });
    return;
  }
  bool quick = clock_.monotonic() - begun < std::chrono::seconds(1) &&
               (*transaction)->graph().change_bytes() <= limits_.large_bytes;
  submit_commit(
      std::move(*transaction), write, nullptr,
      [this, write, done, attempt, quick](const Result<CommitOutcome>& result) {
        if (result.ok() || result.error().code != ErrorCode::kConflict) return done(result);
        if (attempt < kAttemptsBesideLane) {
          worker_.post([this, write, done, attempt] { run_beside_lane(write, done, attempt + 1); });
        } else if (quick) {
          note_route(WriteRoute::kLaneAfterConflicts);
          lane_.submit(std::make_shared<AutocommitJob>(write, nullptr, 0, deliver(write->database(), write, done)));
        } else {
          done(kept_conflicting(result.error().message));
        }
      });
}

void ClientWork::begin(std::vector<std::string> bookmarks, TransactionCallback done) {
  const auto leads = [this] { return chain_.leadership() != nullptr || board_.leads(); };
  if (!leads()) return done(board_.not_leader_error());
  auto version = std::make_shared<LeadersVersion>([this, done = std::move(done)](Result<ReadVersion> read) {
    if (!read.ok()) return done(read.error());
    auto transaction = fork_transaction(0, std::make_shared<Turn>(turns_));
    if (!transaction.ok()) return done(transaction.error());
    done(std::unique_ptr<ExplicitTransaction>(std::move(*transaction)));
  });
  // ReadIndex keeps a deposed leader from serving stale data.
  ReadRequest request;
  request.bookmarks = std::move(bookmarks);
  request.linearizable = true;
  read(std::move(request), [version](Result<ReadVersion> read) { version->end(std::move(read)); });
  LeadersVersion::watch(version, worker_, leads);
}

Result<std::unique_ptr<ExplicitTransaction>> ClientWork::begin_at_applied() {
  GRAFT_TRY(board_.check_serving());
  GRAFT_TRY_ASSIGN(std::unique_ptr<ForkTransaction> transaction, fork_transaction(0));
  return std::unique_ptr<ExplicitTransaction>(std::move(transaction));
}

void ClientWork::renew(const ExplicitTransaction& transaction, TransactionCallback done) {
  std::shared_ptr<Turn> turn = static_cast<const ForkTransaction&>(transaction).turn();
  GRAFT_CHECK(turn != nullptr);
  note_route(WriteRoute::kRenewed);
  const uint64_t number = turn->number();
  const graph::DatabaseNo database = static_cast<const ForkTransaction&>(transaction).database();
  const uint64_t wait =
      turns_->wait(number, [this, database, worker = worker_, weak = std::weak_ptr(turn), done = std::move(done)] {
        worker.post([this, database, weak, done] {
          std::shared_ptr<Turn> turn = weak.lock();
          if (!turn) return done(Error{ErrorCode::kTransactionTerminated, "the transaction ended while it waited"});
          auto renewed = fork_transaction(database, std::move(turn));
          if (!renewed.ok()) return done(renewed.error());
          done(std::unique_ptr<ExplicitTransaction>(std::move(*renewed)));
        });
      });
  if (wait != 0) worker_.post_after(Turns::kLongest, [this, wait] { turns_->stop_waiting(wait); });
}

void ClientWork::commit(std::unique_ptr<ExplicitTransaction> transaction, std::shared_ptr<ClientWrite> again,
                        CommitCallback done) {
  std::unique_ptr<ForkTransaction> fork(static_cast<ForkTransaction*>(transaction.release()));
  if (!fork->graph().has_changes()) {
    done(CommitOutcome{fork->read_position(), fork->graph().counters()});
    return;
  }
  if (fork->graph().change_bytes() <= kCommitAtOnceBytes)
    return check_and_submit(std::move(fork), std::move(again), std::move(done));
  worker_.post([this, fork = std::move(fork), again = std::move(again), done = std::move(done)]() mutable {
    check_and_submit(std::move(fork), std::move(again), std::move(done));
  });
}

void ClientWork::check_and_submit(std::unique_ptr<ForkTransaction> fork, std::shared_ptr<ClientWrite> again,
                                  CommitCallback done) {
  Status checked = fork->graph().check_constraints();
  if (checked.ok()) checked = check_room();
  if (!checked.ok()) return done(checked.error());
  submit_commit(std::move(fork), nullptr, std::move(again), std::move(done));
}

void ClientWork::submit_commit(std::unique_ptr<ForkTransaction> transaction, std::shared_ptr<ClientWrite> write,
                               std::shared_ptr<ClientWrite> again, CommitCallback done) {
  if (transaction->outlived_term()) {
    return done(leadership_lost_in_transaction());
  }
  graph::WriteCounters counters = transaction->graph().counters();
  std::string change_set = transaction->graph().change_set();
  if (change_set.size() > limits_.max_transaction_bytes) {
    return done(change_too_large("transaction", change_set.size(), limits_.max_transaction_bytes));
  }
  if (Status room = check_room(change_set.size()); !room.ok()) return done(room.error());
  std::function<void()> beside;
  if (again != nullptr) {
    again = std::make_shared<Repetition>(std::move(again), transaction->graph().given_ids(), transaction->author);
    beside = [this, again, done] { worker_.post([this, again, done] { run_beside_lane(again, done, 1); }); };
  }
  JobCallback deliver_to = deliver(transaction->database(), std::move(write), std::move(done));
  const bool large = change_set.size() > limits_.large_bytes || entities_changed(counters) > kMaxEntitiesOnLane ||
                     transaction->processor_time > kMaxProcessorTimeOnLane ||
                     transaction->graph().replaced_bytes() > graph::GraphTransaction::kBriefReplacedBytes ||
                     transaction->graph().indexed_text_bytes() > graph::GraphTransaction::kBriefTextBytes;
  if (large && board_.format() >= kFormatWithParts) {
    graph::ChangeTargets targets(change_set);
    auto deliver_large = [beside, deliver_to](const Result<raft::LogIndex>& result,
                                              const graph::WriteCounters& counters) {
      if (beside != nullptr && !result.ok() && result.error().code == ErrorCode::kConflict) return beside();
      deliver_to(result, counters);
    };
    return commit_large(std::move(transaction), std::move(change_set), std::move(targets), std::move(counters),
                        std::move(deliver_large));
  }
  lane_.submit(std::make_shared<CommitJob>(std::move(transaction), std::move(change_set), std::move(counters),
                                           std::move(again), std::move(beside), std::move(deliver_to)));
}

void ClientWork::commit_large(std::unique_ptr<ForkTransaction> transaction, std::string change_set,
                              graph::ChangeTargets targets, graph::WriteCounters counters, JobCallback done) {
  graph::StagedId id =
      transaction->leadership()->term << kLargeCountBits | (large_commits_++ & ((1u << kLargeCountBits) - 1));
  const env::Duration time = std::max(apply_time(change_set.size(), transaction->graph(), counters),
                                      transaction->processor_time * kApplyTimePerProcessorTime);
  auto tell = [this, time, done = std::move(done)](const Result<raft::LogIndex>& result,
                                                   const graph::WriteCounters& counters) {
    if (result.ok()) flow_.expect(*result, time);
    done(result, counters);
  };
  LargeCommit::Surroundings around{lane_, chain_, log_, worker_, limits_.large_bytes / kPartsAtThreshold};
  std::make_shared<LargeCommit>(std::move(around), id, std::move(transaction), std::move(change_set),
                                std::move(targets), std::move(counters), std::move(tell))
      ->start();
}

void ClientWork::drop_unfinished(const AppliedPoint& point, raft::Term term) {
  graph::StagedId first = term << kLargeCountBits;
  auto drop = [first](graph::GraphTransaction& transaction) {
    return transaction.replay(graph::drop_staged(0, first), true);
  };
  for (const graph::DatabaseNo database : graph::databases_with_staged(point.version, first))
    lane_.submit(std::make_shared<SystemJob>(drop, std::nullopt, [](const Result<raft::LogIndex>&) {}, database), true);
}

}  // namespace graft::replication
