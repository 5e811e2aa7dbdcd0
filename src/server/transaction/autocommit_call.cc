// Procedures that the server runs itself, because they have to wait for the cluster.

#include "server/statement/admission.h"
#include "server/statement/containment.h"
#include "server/statement/refusals.h"
#include "server/statement/server_call.h"
#include "server/transaction/autocommit_statement.h"

namespace graft::server {
namespace {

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

}  // namespace

void AutocommitStatement::run_server_call() {
  if (Status given = check_no_null_argument(*call_); !given.ok()) return finish(std::move(given));
  if (const ServerCallHandler* handler = handler_of(*call_)) return run_handler(*handler);
  if (call_->bulk_change == nullptr) return finish(Error{ErrorCode::kInternal, call_->procedure + " has no handler."});
  run_bulk_change({});
}

void AutocommitStatement::run_handler(const ServerCallHandler& handler) {
  auto then = [self = shared_from_this()](const Result<cypher::RowBatch>& rows) {
    if (!rows.ok()) return self->finish(rows.error());
    self->answer_call(*rows, CommitOutcome{.position = self->services_.replica.applied().position});
  };
  handler.start(setting_, *call_, *prepared_, flow_.callback<cypher::RowBatch>(handler.wait, std::move(then)));
}

void AutocommitStatement::answer_call(const cypher::RowBatch& rows, const CommitOutcome& outcome) {
  if (rows.rows() == 0) return committed(outcome);
  const replication::ReadVersion applied = services_.replica.applied();
  if (!applied.version) return finish(unavailable_error(services_.replica));
  RecordBuffer records;
  records.append(rows, setting_.format, graph::GraphView(setting_.bound(applied.version)));
  committed(outcome, std::move(records));
}

void AutocommitStatement::run_bulk_change(const cypher::BulkPosition& from) {
  auto step =
      std::make_shared<BulkChangeStep>(call_->bulk_change, from, setting_, author_of(setting_, statement_), prepared_);
  auto then = [self = shared_from_this(), step, from](Result<CommitOutcome> outcome) {
    const cypher::BulkPosition& at = step->reached();
    const bool begun = outcome.ok() || from.phase > 0 || from.visiting;
    if (outcome.ok() && !at.done && self->statement_.canceller->cancelled())
      outcome = Error{ErrorCode::kCancelled,
                      "The procedure was cancelled; what it has changed so far stays. Call it again to finish."};
    if (outcome.ok() && !at.done) {
      if (Status admitted = self->admit_next_step(); !admitted.ok()) outcome = admitted.error();
    }
    if (!outcome.ok()) {
      if (begun) {
        self->services_.replica.autocommit(std::make_shared<BulkChangeCleanup>(self->call_->bulk_change, *step),
                                           [](const Result<CommitOutcome>&) {});
      }
      return self->finish(outcome.error());
    }
    if (!at.done) return self->run_bulk_change(at);
    cypher::RowBatch rows;
    rows.columns = self->prepared_->columns().size();
    rows.values.assign(rows.columns, Value::integer(at.affected));
    self->answer_call(rows, *outcome);
  };
  services_.replica.autocommit(step, on_commit(std::move(then)));
}

// Each step has the rights of its time.
Status AutocommitStatement::admit_next_step() {
  GRAFT_TRY(admit_again(&setting_, statement_, *prepared_));
  if (setting_.rights == nullptr || setting_.rights->allows_procedure(call_->procedure, false)) return {};
  return Error{ErrorCode::kForbidden, "Executing procedure is not allowed for " + setting_.rights->description() + "."};
}

}  // namespace graft::server
