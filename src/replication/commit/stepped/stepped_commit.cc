#include "replication/commit/stepped/stepped_commit.h"

#include <utility>

#include "replication/commit/commit_errors.h"

namespace graft::replication {

class SteppedCommit::StepJob final : public LaneJob {
 public:
  StepJob(std::shared_ptr<SteppedCommit> commit, Step step) : commit_(std::move(commit)), step_(std::move(step)) {
    database = step_.root;
    if (database == commit_->database_) undrops = commit_->transaction_->undrops();
    origin = commit_->origin_;
    pipelined = step_.pipelined;
    prefetch = step_.prefetch;
    bulk = true;
    if (step_.then) return;
    author = commit_->transaction_->author;
    reservation = commit_->transaction_->reservation();
  }
  bool stands_alone() const override { return step_.ready != nullptr; }

  CommitAdmission::Write for_admission(const CommitAdmission::Write& own) const override {
    if (step_.then) {
      return {.origin = origin,
              .database = commit_->database_,
              .counters = commit_->counters_,
              .log_bytes = own.log_bytes,
              .later_bytes = commit_->later_bytes()};
    }
    return {origin, database, commit_->counters_, own.log_bytes, own.replaces_graph, own.after, own.growth};
  }

  std::optional<Ready> ready(const Chain::Batch& batch, const RecentWrites& recent_writes, bool,
                             Header header) override {
    if (step_.ready == nullptr) return std::nullopt;
    status_ = commit_->validate(batch, recent_writes);
    if (!status_.ok()) return std::nullopt;
    Result<std::optional<Ready>> made = step_.ready(batch, header);
    if (made.ok()) return std::move(made).value();
    status_ = made.error();
    return std::nullopt;
  }

  Result<Next> run(graph::GraphTransaction& transaction, const Chain::Batch& batch,
                   const RecentWrites& recent_writes) override {
    GRAFT_TRY(status_);
    GRAFT_TRY(commit_->validate(batch, recent_writes));
    return step_.run(transaction);
  }

  void finish(const Result<raft::LogIndex>& result) override {
    // Prefer the error from ready(), since the lane would report a shadow as a dropped database.
    if (!status_.ok()) return commit_->finish(status_.error());
    if (!step_.then) return commit_->finish(result);
    if (result.ok()) return step_.then();
    // Even if this step's entry commits, the final entry will never follow, so a retry is safe.
    const bool is_unknown = result.error().code == ErrorCode::kUnknownOutcome;
    commit_->finish(is_unknown ? leadership_lost_in_transaction() : result.error());
  }

 private:
  const std::shared_ptr<SteppedCommit> commit_;
  const Step step_;
  Status status_;  // the error from ready(), if any
};

SteppedCommit::SteppedCommit(Dependencies dependencies, std::unique_ptr<ForkTransaction> transaction, JobCallback done)
    : deps_(std::move(dependencies)),
      transaction_(std::move(transaction)),
      database_(transaction_->database()),
      counters_(transaction_->graph().counters()),
      validated_(transaction_->base()),
      done_(std::move(done)) {}

// If done_ is still set, the member is stopping or being replaced, and has dropped this commit's tasks.
SteppedCommit::~SteppedCommit() {
  if (done_) done_(leadership_lost_in_transaction(), counters_);
}

void SteppedCommit::start() {
  on_worker([this] {
    read_set_ = transaction_->read_set();
    if (const Status begun = begin(); !begun.ok()) finish(begun.error());
  });
}

void SteppedCommit::on_worker(std::function<void()> work) {
  deps_.worker.post([self = shared_from_this(), work = std::move(work)] { work(); });
}

void SteppedCommit::submit(Step step) {
  const auto& interruption = transaction_->requester.interruption;
  if (const std::optional<Error> why = interruption ? interruption() : std::nullopt) return finish(*why);
  deps_.lane.submit(std::make_shared<StepJob>(shared_from_this(), std::move(step)));
}

Status SteppedCommit::validate(const Chain::Batch& batch, const RecentWrites& recent_writes) {
  if (transaction_->leadership() != batch.leadership) return leadership_lost_in_transaction();
  GRAFT_TRY(recent_writes.validate(read_set_, validated_, database_));
  validated_ = batch.head.number();
  return {};
}

void SteppedCommit::finish(const Result<raft::LogIndex>& result) {
  if (!result.ok()) clean_up();
  transaction_->graph().release_charge();
  deps_.worker.post([transaction = std::move(transaction_)] {});  // freeing the transaction takes long
  std::exchange(done_, nullptr)(result, counters_);
}

}  // namespace graft::replication
