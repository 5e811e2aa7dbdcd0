#include "replication/commit/lane_jobs.h"

#include "replication/commit/commit_errors.h"
#include "replication/commit/write_route.h"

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
  GRAFT_TRY(write_->run(*transaction_, ClientWrite::Budget::kNone));
  author = write_->author();
  return transaction_->check_constraints();
}

Status ForkTransaction::repair(graph::GraphTransaction& on_head, graph::WriteCounters* counters) const {
  if (write_ == nullptr) return {};
  const graph::WriteCounters before = on_head.counters();
  if (Status repaired = write_->repair(on_head, base_.version); !repaired.ok())
    return Error{ErrorCode::kConflict, std::move(repaired).error().message};
  *counters += on_head.counters() - before;
  return {};
}

Result<LaneJob::Next> AutocommitJob::run(graph::GraphTransaction& transaction, const Chain::Batch&,
                                         const RecentWrites&) {
  const auto budget = beside_ != nullptr ? ClientWrite::Budget::kShort : ClientWrite::Budget::kLong;
  GRAFT_TRY_ASSIGN(ClientWrite::Outcome outcome, write_->run(transaction, budget));
  author = write_->author();
  bool too_large = beside_ != nullptr && transaction.change_bytes() > max_bytes_;
  if (outcome == ClientWrite::Outcome::kDone && !too_large) return Next::kFinish;
  if (beside_ == nullptr) return kept_conflicting("it takes too long to run while other writes wait");
  beside_();
  return Next::kHandedOn;
}

Error kept_conflicting(const std::string& last_reason) {
  return Error{ErrorCode::kConflict,
               "the statement ran several times, and each time others changed data that it had read; match less, or "
               "split it with CALL { ... } IN TRANSACTIONS (" +
                   last_reason + ")"};
}

Error commit_error(Error error) {
  if (error.code == ErrorCode::kConstraintViolation || error.code == ErrorCode::kCorruption) return error;
  return Error{ErrorCode::kConflict, "another transaction has changed the same data: " + error.message};
}

Result<LaneJob::Next> CommitJob::run(graph::GraphTransaction& transaction, const Chain::Batch& batch,
                                     const RecentWrites& recent_writes) {
  if (transaction_->leadership() != batch.leadership) {
    return leadership_lost_in_transaction();
  }
  Status replayed = replay(transaction, recent_writes);
  if (replayed.ok()) return Next::kFinish;
  if (replayed.error().code != ErrorCode::kConflict || again_ == nullptr) return std::move(replayed).error();
  Result<ClientWrite::Outcome> outcome = again_->run(transaction, ClientWrite::Budget::kShort);
  note_route(outcome.ok() ? WriteRoute::kRepeated : WriteRoute::kRepetitionRefused);
  if (!outcome.ok()) return std::move(replayed).error();  // the client already saw a different result
  repeated_ = true;
  if (*outcome == ClientWrite::Outcome::kDone) return Next::kFinish;
  beside_();
  return Next::kHandedOn;
}

Status CommitJob::replay(graph::GraphTransaction& transaction, const RecentWrites& recent_writes) {
  GRAFT_TRY(recent_writes.validate(transaction_->read_set(), transaction_->base(), database));
  const graph::AccessScope scope(transaction, transaction_->graph().view().access());  // for error messages
  Status replayed = transaction.replay(change_set_, true);
  if (!replayed.ok()) return commit_error(std::move(replayed).error());
  note_route(WriteRoute::kReplayed);
  return transaction_->repair(transaction, &written_);
}

Result<ClientWrite::Outcome> Repetition::run(graph::GraphTransaction& transaction, Budget budget) {
  transaction.repeat_ids(ids_);
  Result<Outcome> outcome = write_->run(transaction, budget);
  transaction.repeat_ids(nullptr);
  return outcome;
}

// There is nothing to validate: nobody has written since, and no head was dropped, as the leadership is still the same.
std::optional<LaneJob::Ready> CommitJob::ready(const Chain::Batch& batch, const RecentWrites&, bool others_wait,
                                               Header header) {
  if (written_.contains_system_updates()) return std::nullopt;  // the lane may have to act on new options
  if (others_wait && change_set_.size() < kReadyBytes) return std::nullopt;
  if (transaction_->leadership() != batch.leadership || transaction_->base() != batch.head.number())
    return std::nullopt;
  note_route(WriteRoute::kSealed);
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
