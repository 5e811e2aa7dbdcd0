#include "replication/commit/lane_jobs.h"

#include "replication/commit/commit_errors.h"
#include "replication/commit/write_limits.h"

namespace graft::replication {

ForkTransaction::ForkTransaction(std::shared_ptr<storage::Store> store, std::shared_ptr<Leadership> leadership,
                                 AppliedPoint base, Position position, std::shared_ptr<Turn> turn, uint64_t began)
    : turn_(std::move(turn)),
      began_(began),
      store_(std::move(store)),
      leadership_(std::move(leadership)),
      base_(std::move(base)),
      position_(std::move(position)),
      read_set_(std::make_shared<graph::ReadSet>()),
      transaction_(std::make_unique<graph::GraphTransaction>(store_->fork(base_.version),
                                                             leadership_->ids.of(base_.version), read_set_)) {
  leadership_->forks.add(this->base());
}

ForkTransaction::~ForkTransaction() { leadership_->forks.remove(base()); }

void ForkTransaction::use(graph::DatabaseNo database) {
  if (database == this->database()) return;
  base_.version = base_.version.in(database);
  read_set_ = std::make_shared<graph::ReadSet>();
  transaction_ = std::make_unique<graph::GraphTransaction>(store_->fork(base_.version),
                                                           leadership_->ids.of(base_.version), read_set_);
  if (turn_ != nullptr) turn_->use(database);
}

bool ForkTransaction::take_turn(std::string_view statement, bool shown) {
  std::vector<graph::Use> uses = read_set_->take_uses();
  return turn_ == nullptr ||
         turn_->take(statement, shown, std::move(uses), transaction_->write_set(), began_) == Turns::Answer::kFree;
}

Status ForkTransaction::run(std::shared_ptr<ClientWrite> write) {
  write_ = std::move(write);
  GRAFT_TRY(write_->run(*transaction_, ClientWrite::Budget::kWorker));
  author = write_->author();
  return transaction_->check_constraints();
}

Status ForkTransaction::repair(graph::GraphTransaction& on_head, graph::WriteCounters* counters,
                               RouteCounters& routes) const {
  if (write_ == nullptr) return {};
  const graph::WriteCounters before = on_head.counters();
  if (Status repaired = write_->repair(on_head, base_.version); !repaired.ok())
    return Error{ErrorCode::kConflict, std::move(repaired).error().message};
  if (on_head.counters() != before) routes.add(WriteRoute::kRepaired);
  *counters += on_head.counters() - before;
  return {};
}

Result<LaneJob::Next> RunJob::run(graph::GraphTransaction& transaction, const Chain::Batch&, const RecentWrites&) {
  GRAFT_TRY_ASSIGN(const ClientWrite::Outcome outcome, write_->run(transaction, budget_));
  author = write_->author();
  if (outcome == ClientWrite::Outcome::kDone && transaction.change_bytes() <= max_bytes_) return Next::kFinish;
  GRAFT_TRY(reroute_({ErrorCode::kConflict, "it takes too long to run while other writes wait"}));
  return Next::kHandedOn;
}

Error commit_error(Error error) {
  if (error.code == ErrorCode::kConstraintViolation || error.code == ErrorCode::kCorruption) return error;
  return Error{ErrorCode::kConflict, "another transaction has changed the same data: " + error.message};
}

CommitJob::CommitJob(std::unique_ptr<ForkTransaction> transaction, std::string change_set, RouteCounters& routes,
                     Reroute reroute, JobCallback done)
    : transaction_(std::move(transaction)),
      change_set_(std::move(change_set)),
      written_(transaction_->graph().counters()),
      short_(change_set_.size() <= kInlineBytes && transaction_->graph().replay_cost() <= kLaneCost &&
             !transaction_->may_need_repair()),
      routes_(routes),
      reroute_(std::move(reroute)),
      done_(std::move(done)) {
  author = transaction_->author;
  database = transaction_->database();
  for_client = true;
}

Result<LaneJob::Next> CommitJob::run(graph::GraphTransaction& transaction, const Chain::Batch& batch,
                                     const RecentWrites& recent_writes) {
  if (transaction_->leadership() != batch.leadership) {
    return leadership_lost_in_transaction();
  }
  Status replayed = replay(transaction, recent_writes);
  if (replayed.ok()) return Next::kFinish;
  if (replayed.error().code != ErrorCode::kConflict) return std::move(replayed).error();
  GRAFT_TRY(reroute_(std::move(replayed).error()));
  return Next::kHandedOn;
}

Status CommitJob::replay(graph::GraphTransaction& transaction, const RecentWrites& recent_writes) {
  GRAFT_TRY(recent_writes.validate(transaction_->read_set(), transaction_->base(), database));
  const graph::AccessScope scope(transaction, transaction_->graph().view().access());  // for error messages
  Status replayed = transaction.replay(change_set_, true);
  if (!replayed.ok()) return commit_error(std::move(replayed).error());
  return transaction_->repair(transaction, &written_, routes_);
}

// There is nothing to validate: nobody has written since, and no head was dropped, as the leadership is still the same.
std::optional<LaneJob::Ready> CommitJob::ready(const Chain::Batch& batch, const RecentWrites&, bool others_wait,
                                               Header header) {
  if (written_.contains_system_updates()) return std::nullopt;  // the lane may have to act on new options
  if (others_wait && change_set_.size() < kSealBytes) return std::nullopt;
  if (transaction_->leadership() != batch.leadership || transaction_->base() != batch.head.number())
    return std::nullopt;
  routes_.add(WriteRoute::kSealed);
  Ready ready;
  ready.counters = written_;
  ready.change_set = transaction_->graph().take_change_set(header());
  ready.write_sets.push_back(transaction_->graph().take_write_set());
  ready.fork = transaction_->graph().release_fork();
  return ready;
}

Result<LaneJob::Next> SystemJob::run(graph::GraphTransaction& transaction, const Chain::Batch&, const RecentWrites&) {
  GRAFT_TRY(work_(transaction));
  return Next::kFinish;
}

}  // namespace graft::replication
