// A standalone call of a procedure that changes every entity of a label (cypher/procedures/bulk_change.h).

#include "server/statement/containment.h"
#include "server/transaction/stepped_write.h"

namespace graft::server {

using graph::Value;
using replication::CommitOutcome;

// One short transaction of a label-wide bulk change. Splitting the change keeps it from blocking other writers.
class BulkChangeStep final : public replication::ClientWrite {
 public:
  BulkChangeStep(std::shared_ptr<const cypher::BulkChange> change, cypher::BulkPosition from, StatementSetting setting,
                 replication::Author author, Prepared query)
      : change_(std::move(change)),
        from_(from),
        setting_(std::move(setting)),
        author_(std::move(author)),
        query_(std::move(query)) {}
  replication::Author author() const override { return author_; }
  graph::DatabaseNo database() const override { return setting_.database->number(); }
  Result<Outcome> run(graph::GraphTransaction& transaction, Budget) override {
    transaction.act_for(setting_.limits());
    const auto step = [&] { return cypher::bulk_change_step(*change_, from_, transaction); };
    GRAFT_TRY_ASSIGN(to_, run_contained(setting_, query_->shape().text, *query_, step));
    return Outcome::kDone;
  }
  const cypher::BulkPosition& reached() const { return to_; }

 private:
  const std::shared_ptr<const cypher::BulkChange> change_;
  const cypher::BulkPosition from_;
  cypher::BulkPosition to_;
  const StatementSetting setting_;
  const replication::Author author_;
  const Prepared query_;
};

// Cleans up after a failed bulk change.
class BulkChangeCleanup final : public replication::ClientWrite {
 public:
  BulkChangeCleanup(std::shared_ptr<const cypher::BulkChange> change, const BulkChangeStep& failed)
      : change_(std::move(change)), author_(failed.author()), database_(failed.database()) {}
  replication::Author author() const override { return author_; }
  graph::DatabaseNo database() const override { return database_; }
  Result<Outcome> run(graph::GraphTransaction& transaction, Budget) override {
    GRAFT_TRY(cypher::give_up_bulk_change(*change_, transaction));
    return Outcome::kDone;
  }

 private:
  const std::shared_ptr<const cypher::BulkChange> change_;
  const replication::Author author_;
  const graph::DatabaseNo database_;
};

class AutocommitStatement::BulkChange final : public SteppedWrite {
 public:
  using SteppedWrite::SteppedWrite;

 private:
  Result<Step> next_step() override {
    const StatementSetting& setting = owner_->setting_;
    if (setting.rights != nullptr && !setting.rights->allows_procedure(call_.procedure->name, false))
      return Error{ErrorCode::kForbidden,
                   "Executing procedure is not allowed for " + setting.rights->description() + "."};
    step_ = std::make_shared<BulkChangeStep>(call_.bulk_change,
                                             step_ == nullptr ? cypher::BulkPosition() : step_->reached(), setting,
                                             author_of(setting, owner_->statement_.entry), owner_->prepared_);
    return Step{step_};
  }

  void step_committed(const CommitOutcome& outcome) override {
    if (!step_->reached().done) return run_step();
    owner_->bulk_outcome_ = outcome;
    owner_->is_committed_ = true;
    owner_->statement_.server_calls->answer({{Value::integer(step_->reached().affected)}}, /*has_had_effect=*/true);
    owner_->restart({});
  }

  void give_up(const Error& why) override {
    if (owner_->has_had_effect_) {
      owner_->services_.replica.autocommit(std::make_shared<BulkChangeCleanup>(call_.bulk_change, *step_),
                                           [](const Result<CommitOutcome>&) {});
    }
    owner_->finish(why);
  }

  const cypher::ServerCall call_ = *owner_->pending_call();
  std::shared_ptr<BulkChangeStep> step_;
};

void AutocommitStatement::run_bulk_change() { std::make_shared<BulkChange>(self())->run_step(); }

}  // namespace graft::server
