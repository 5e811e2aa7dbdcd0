#include "replication/commit/lane_jobs.h"

#include "replication/commit/commit_errors.h"
#include "replication/commit/write_limits.h"

namespace graft::replication {

Result<LaneJob::Next> RunJob::run(graph::GraphTransaction& transaction, const Chain::Batch&, const RecentWrites&) {
  GRAFT_TRY_ASSIGN(ClientWrite::Outcome outcome, write_->run(transaction, ClientWrite::Budget::kLane));
  author = write_->author();
  if (outcome == ClientWrite::Outcome::kDone && hook != nullptr && transaction.awaits_triggers()) {
    GRAFT_TRY_ASSIGN(outcome, hook->before_commit(transaction, ClientWrite::Budget::kLane, author, {}));
  }
  if (outcome == ClientWrite::Outcome::kDone && transaction.awaits_costly_checks()) {
    transaction.limit_cost(kLaneCost);
    const Status checked = transaction.check_constraints();
    transaction.limit_cost(std::nullopt);
    if (!checked.ok() && checked.error().code == ErrorCode::kTimeout) outcome = ClientWrite::Outcome::kOverBudget;
    else GRAFT_TRY(checked);
  }
  if (outcome == ClientWrite::Outcome::kDone && transaction.change_bytes() <= max_bytes_) return Next::kFinish;
  hand_on_();
  return Next::kHandedOn;
}

CommitJob::CommitJob(std::unique_ptr<ForkTransaction> transaction, std::string change_set, RouteCounters& routes,
                     Reroute reroute, JobCallback done)
    : transaction_(std::move(transaction)),
      change_set_(std::move(change_set)),
      written_(transaction_->graph().counters()),
      short_(change_set_.size() <= kInlineBytes && transaction_->graph().replay_cost() <= kLaneCost),
      routes_(routes),
      reroute_(std::move(reroute)),
      done_(std::move(done)) {
  author = transaction_->author;
  database = transaction_->database();
  undrops = transaction_->undrops();
  reservation = transaction_->reservation();
  origin = Origin::kClient;
  bulk = transaction_->graph().replay_cost() > kSmallWriteCost && !written_.contains_system_updates();
  on_fate = transaction_->pipeline;
  pipelined = on_fate && written_.unfinished.empty();
}

Result<LaneJob::Next> CommitJob::run(graph::GraphTransaction& transaction, const Chain::Batch& batch,
                                     const RecentWrites& recent_writes) {
  if (transaction_->leadership() != batch.leadership) {
    return leadership_lost_in_transaction();
  }
  Status replayed = recent_writes.validate(transaction_->read_set(), transaction_->base(), database);
  if (replayed.ok()) replayed = transaction_->replay_on(transaction, change_set_, transaction_->graph().additions());
  if (replayed.ok()) return Next::kFinish;
  if (replayed.error().code != ErrorCode::kConflict) return std::move(replayed).error();
  GRAFT_TRY(reroute_(std::move(replayed).error()));
  return Next::kHandedOn;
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
  ready.cost = transaction_->graph().replay_cost();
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
