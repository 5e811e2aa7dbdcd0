// CALL { } IN TRANSACTIONS: the statement runs on a worker until a batch has ended. The replica proposes the batch, and
// the statement resumes without waiting for the commit (replication::CommitPipeline).

#include "server/statement/admission.h"
#include "server/statement/requester.h"
#include "server/transaction/autocommit_statement.h"

namespace graft::server {
namespace {

constexpr size_t kFirstBatchRows = 128;
constexpr size_t kFirstBatchBytes = 64 * 1024;

class ReplicaBatch final : public cypher::BatchTransaction {
 public:
  ReplicaBatch(std::unique_ptr<replication::ExplicitTransaction> transaction, std::string name,
               std::shared_ptr<const StatementSetting> setting)
      : transaction_(std::move(transaction)), name_(std::move(name)), setting_(std::move(setting)) {
    rights = setting_->rights.get();
  }
  graph::GraphTransaction& graph() override { return transaction_->graph(); }
  std::string name() const override { return name_; }
  const std::shared_ptr<const StatementSetting>& setting() const { return setting_; }
  std::unique_ptr<replication::ExplicitTransaction> take() { return std::move(transaction_); }

 private:
  std::unique_ptr<replication::ExplicitTransaction> transaction_;
  std::string name_;
  std::shared_ptr<const StatementSetting> setting_;
};

// Each batch is admitted anew, and has the rights of its time.
class ReplicaBatches final : public cypher::BatchTransactions {
 public:
  ReplicaBatches(StatementSetting setting, const Statement& statement, Prepared prepared,
                 std::shared_ptr<replication::CommitPipeline> pipeline)
      : setting_(std::move(setting)),
        statement_{.entry = statement.entry},
        prepared_(std::move(prepared)),
        pipeline_(std::move(pipeline)) {}

  Result<std::unique_ptr<cypher::BatchTransaction>> begin() override {
    const StatementServices& services = *setting_.services;
    GRAFT_TRY_ASSIGN(auto transaction, pipeline_->begin());
    GRAFT_TRY(admit_again(&setting_, statement_, *prepared_));
    if (rights_used_.empty() || rights_used_.back() != setting_.rights) rights_used_.push_back(setting_.rights);
    transaction->use(setting_.database->number());
    transaction->graph().act_for(setting_.limits());
    return std::unique_ptr<cypher::BatchTransaction>(std::make_unique<ReplicaBatch>(
        std::move(transaction), services.transactions->next_name(setting_.database->record.name),
        std::make_shared<const StatementSetting>(setting_)));
  }

 private:
  StatementSetting setting_;
  const Statement statement_;
  const Prepared prepared_;
  const std::shared_ptr<replication::CommitPipeline> pipeline_;
  std::vector<std::shared_ptr<const graph::AccessRights>> rights_used_;  // procedures that still run may point to them
};

// A batch whose commit has conflicted. The replica runs it again like a long write of one statement.
class RepeatedBatch final : public replication::ClientWrite {
 public:
  RepeatedBatch(std::shared_ptr<const StatementSetting> setting, std::shared_ptr<cypher::Execution> execution)
      : setting_(std::move(setting)), execution_(std::move(execution)) {}

  Result<Outcome> run(graph::GraphTransaction& transaction, Budget budget) override {
    if (budget == Budget::kLane) return Outcome::kOverBudget;
    transaction.act_for(setting_->limits());
    GRAFT_TRY(execution_->repeat_batch(transaction));
    return Outcome::kDone;
  }
  graph::DatabaseNo database() const override { return setting_->database->number(); }
  void post_run(env::TaskRunner&, env::Task run) override { setting_->tenant().post(std::move(run)); }

 private:
  const std::shared_ptr<const StatementSetting> setting_;
  const std::shared_ptr<cypher::Execution> execution_;
};

}  // namespace

void AutocommitStatement::run_batches() {
  auto then = [self = shared_from_this()](Result<replication::ReadVersion> version) {
    version.ok() ? self->start_batches(std::move(version).value()) : self->finish(version.error());
  };
  replication::ReadRequest request = read_request(extra_, true);
  request.begins_write = true;
  services_.replica.read(std::move(request),
                         flow_.callback<replication::ReadVersion>(RequestFlow::Wait::kVersion, std::move(then)));
}

void AutocommitStatement::start_batches(replication::ReadVersion version) {
  position_ = version.position;
  auto work = [self = shared_from_this(), version = std::move(version)]() -> Status {
    GRAFT_TRY_ASSIGN(self->pipeline_, self->services_.replica.begin_pipeline());
    auto batches = std::make_unique<ReplicaBatches>(self->setting_, self->statement_, self->prepared_, self->pipeline_);
    if (auto begun = batches->begin(); !begun.ok()) return begun.error();  // fail before running
    auto view = std::make_shared<graph::GraphView>(
        graph::GraphView(self->setting_.bound(version.version)).restricted(self->setting_.read_access()));
    if (view->catalog().version() != self->catalog_version_) {
      GRAFT_TRY_ASSIGN(self->prepared_, prepare(self->setting_, self->statement_, *view));
    }
    self->result_ = std::make_shared<StatementResult>(self->setting_, self->prepared_, self->statement_.canceller);
    self->result_->start_batches(self->statement_, std::move(view), std::move(batches));
    return {};
  };
  flow_.on_worker(nullptr, std::move(work), [self = shared_from_this()](const Status& status) {
    if (!status.ok()) return self->finish(status);
    self->produce(kFirstBatchRows, kFirstBatchBytes, [self](Status made) { self->finish(std::move(made)); });
  });
}

void AutocommitStatement::commit_batch(std::unique_ptr<cypher::BatchTransaction> batch, std::function<void()> then) {
  auto& own = static_cast<ReplicaBatch&>(*batch);
  std::unique_ptr<replication::ExplicitTransaction> transaction = own.take();
  transaction->author = author_of(setting_, statement_);
  transaction->requester = requester_of(setting_, statement_);
  transaction->requester.statement = 0;  // a batch begins without waiting, so nothing is remembered for it
  if (batch->asks_for_reservation) {
    auto reserved = [self = shared_from_this(), then = std::move(then)](const Status& status) {
      self->result_->batch_reserved(status);
      then();
    };
    return pipeline_->reserve_database(
        *transaction, flow_.callback<void>(RequestFlow::Wait::kCommit, std::move(reserved), statement_.canceller));
  }
  std::shared_ptr<RepeatedBatch> again;
  if (batch->repeatable && !result_->done()) {
    again = std::make_shared<RepeatedBatch>(own.setting(), StatementResult::share_execution(result_));
  }
  auto committed = [self = shared_from_this(),
                    then = std::move(then)](const Result<replication::CommitOutcome>& outcome) {
    if (outcome.ok()) self->result_->set_committed(outcome->position);
    const Result<storage::VersionRef> newest =
        outcome.ok() ? self->pipeline_->after_commit() : Result<storage::VersionRef>(outcome.error());
    if (newest.ok()) {
      self->result_->batch_committed(std::make_shared<const graph::GraphView>(self->setting_.bound(*newest)),
                                     outcome->counters, outcome->position);
    } else {
      // A batch of unknown outcome counts as committed, so that nobody is told to run the statement again.
      if (newest.error().code == ErrorCode::kUnknownOutcome) self->result_->set_committed(self->position_);
      self->result_->batch_committed(newest.error(), {}, {});
    }
    then();
  };
  services_.replica.commit(std::move(transaction), std::move(again), on_commit(std::move(committed)));
}

}  // namespace graft::server
