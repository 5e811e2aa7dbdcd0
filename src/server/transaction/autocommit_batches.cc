#include "server/transaction/autocommit_batches.h"

#include "server/statement/admission.h"
#include "server/statement/requester.h"

namespace graft::server {
namespace {

constexpr size_t kFirstBatchRows = 128;
constexpr size_t kFirstBatchBytes = 64 * 1024;

class ReplicaBatch final : public cypher::BatchTransaction {
 public:
  ReplicaBatch(std::unique_ptr<replication::ForkTransaction> transaction, std::string name,
               std::shared_ptr<const StatementSetting> setting, graph::BatchOrigin origin)
      : transaction_(std::move(transaction)), name_(std::move(name)), setting_(std::move(setting)), origin_(origin) {
    rights = setting_->rights.get();
  }
  graph::GraphTransaction& graph() override { return transaction_->graph(); }
  std::string name() const override { return name_; }
  const std::shared_ptr<const StatementSetting>& setting() const { return setting_; }
  std::unique_ptr<replication::ForkTransaction> take() { return std::move(transaction_); }
  replication::Author author(graph::CommitAuthor statements) const {
    statements.batch = origin_;
    return std::make_shared<const graph::CommitAuthor>(std::move(statements));
  }

 private:
  std::unique_ptr<replication::ForkTransaction> transaction_;
  std::string name_;
  std::shared_ptr<const StatementSetting> setting_;
  graph::BatchOrigin origin_;
};

// Each batch is admitted anew, and has the rights of its time.
class ReplicaBatches final : public cypher::BatchTransactions {
 public:
  ReplicaBatches(StatementSetting setting, const Statement& statement, Prepared prepared,
                 std::shared_ptr<replication::CommitPipeline> pipeline, std::shared_ptr<graph::BatchOrigins> origins)
      : setting_(std::move(setting)),
        statement_{.entry = statement.entry, .check_batch = statement.check_batch},
        prepared_(std::move(prepared)),
        pipeline_(std::move(pipeline)),
        origins_(std::move(origins)) {}

  Result<std::unique_ptr<cypher::BatchTransaction>> begin() override {
    const StatementServices& services = *setting_.services;
    GRAFT_TRY_ASSIGN(auto transaction, pipeline_->begin());
    GRAFT_TRY(admit_again(&setting_, statement_, *prepared_));
    if (rights_used_.empty() || rights_used_.back() != setting_.rights) rights_used_.push_back(setting_.rights);
    transaction->use(setting_.database->number());
    if (statement_.check_batch) GRAFT_TRY(statement_.check_batch(transaction->graph()));
    transaction->graph().act_for(setting_.limits());
    GRAFT_TRY_ASSIGN(const graph::BatchOrigin origin, origins_->begin_batch(transaction->graph().view().reader()));
    return std::unique_ptr<cypher::BatchTransaction>(std::make_unique<ReplicaBatch>(
        std::move(transaction), services.transactions->next_name(setting_.database->record.name),
        std::make_shared<const StatementSetting>(setting_), origin));
  }

 private:
  StatementSetting setting_;
  const Statement statement_;
  const Prepared prepared_;
  const std::shared_ptr<replication::CommitPipeline> pipeline_;
  const std::shared_ptr<graph::BatchOrigins> origins_;
  std::vector<std::shared_ptr<const graph::AccessRights>> rights_used_;  // procedures that still run may point to them
};

// A batch whose commit has conflicted. The replica runs it again like a long write of one statement.
class RepeatedBatch final : public replication::ClientWrite {
 public:
  RepeatedBatch(std::shared_ptr<const StatementSetting> setting, std::shared_ptr<cypher::Execution> execution,
                Statement::BatchCheck check)
      : setting_(std::move(setting)), execution_(std::move(execution)), check_(std::move(check)) {}

  Result<Outcome> run(graph::GraphTransaction& transaction, Budget budget) override {
    if (budget == Budget::kLane) return Outcome::kOverBudget;
    if (check_) GRAFT_TRY(check_(transaction));
    transaction.act_for(setting_->limits());
    GRAFT_TRY(execution_->repeat_batch(transaction));
    return Outcome::kDone;
  }
  graph::DatabaseNo database() const override { return setting_->database->number(); }
  void post_run(env::TaskRunner&, env::Task run) override { setting_->tenant().post(std::move(run)); }

 private:
  const std::shared_ptr<const StatementSetting> setting_;
  const std::shared_ptr<cypher::Execution> execution_;
  const Statement::BatchCheck check_;
};

}  // namespace

void AutocommitStatement::Batches::run() {
  auto then = [this, owner = owner_.shared_from_this()](Result<replication::ReadVersion> version) {
    version.ok() ? start(std::move(version).value()) : owner_.finish(version.error());
  };
  owner_.services_.replica.read(read_request(owner_.extra_, true), owner_.flow_.callback<replication::ReadVersion>(
                                                                       RequestFlow::Wait::kVersion, std::move(then)));
}

void AutocommitStatement::Batches::start(replication::ReadVersion version) {
  owner_.position_ = version.position;
  const uint64_t token = owner_.services_.random.next() | 1;
  origins_ = std::make_shared<graph::BatchOrigins>(token);
  announce(token);
  auto work = [this, owner = owner_.shared_from_this(), version = std::move(version)]() -> Status {
    GRAFT_TRY_ASSIGN(pipeline_, owner_.services_.replica.begin_pipeline());
    auto batches =
        std::make_unique<ReplicaBatches>(owner_.setting_, owner_.statement_, owner_.prepared_, pipeline_, origins_);
    if (auto begun = batches->begin(); !begun.ok()) return begun.error();  // fail before running
    auto view = std::make_shared<graph::GraphView>(
        graph::GraphView(owner_.setting_.bound(version.version)).restricted(owner_.setting_.read_access()));
    if (const Result<bool> planned = owner_.runner_.plan(*view); !planned.ok()) return planned.error();
    owner_.result_ = owner_.runner_.open(std::move(view), nullptr, RunOn::kWorker, std::move(batches));
    return {};
  };
  owner_.flow_.on_worker(nullptr, std::move(work), [this, owner = owner_.shared_from_this()](const Status& status) {
    if (!status.ok()) return owner_.finish(status);
    produce(kFirstBatchRows, kFirstBatchBytes, [this](Status made) {
      owner_.pending_call() != nullptr ? owner_.proceed(StartAction::kCallServer) : owner_.finish(std::move(made));
    });
  });
}

// Lets db.undo.statement see whether more batches may follow.
void AutocommitStatement::Batches::announce(uint64_t token) const {
  if (const auto entry = owner_.statement_.entry.lock()) entry->set_batch_token(token);
}

void AutocommitStatement::Batches::commit(std::unique_ptr<cypher::BatchTransaction> batch, std::function<void()> then) {
  auto& own = static_cast<ReplicaBatch&>(*batch);
  std::unique_ptr<replication::ForkTransaction> transaction = own.take();
  transaction->author = own.author(*author_of(owner_.setting_, owner_.statement_.entry));
  if (transaction->graph().has_changes()) origins_->note_changes();
  transaction->requester = requester_of(owner_.setting_, owner_.statement_);
  if (batch->asks_for_reservation) {
    auto reserved = [this, owner = owner_.shared_from_this(), then = std::move(then)](const Status& status) {
      owner_.result_->batch_reserved(status);
      then();
    };
    return pipeline_->reserve_database(
        *transaction,
        owner_.flow_.callback<void>(RequestFlow::Wait::kCommit, std::move(reserved), owner_.statement_.canceller));
  }
  if (owner_.statement_.server_calls != nullptr) owner_.statement_.server_calls->forbid_interruptions();
  std::shared_ptr<RepeatedBatch> again;
  if (batch->repeatable && !owner_.result_->done()) {
    again = std::make_shared<RepeatedBatch>(own.setting(), StatementResult::share_execution(owner_.result_),
                                            owner_.statement_.check_batch);
  }
  auto committed = [this, owner = owner_.shared_from_this(),
                    then = std::move(then)](const Result<replication::CommitOutcome>& outcome) {
    if (outcome.ok()) owner_.result_->set_committed(outcome->position);
    const Result<storage::VersionRef> newest =
        outcome.ok() ? pipeline_->after_commit() : Result<storage::VersionRef>(outcome.error());
    if (newest.ok()) {
      owner_.result_->batch_committed(std::make_shared<const graph::GraphView>(owner_.setting_.bound(*newest)),
                                      outcome->counters, outcome->position);
    } else {
      // A batch of unknown outcome counts as committed, so that nobody is told to run the statement again.
      if (newest.error().code == ErrorCode::kUnknownOutcome) owner_.result_->set_committed(owner_.position_);
      owner_.result_->batch_committed(newest.error(), {}, {});
    }
    owner_.has_had_effect_ |= owner_.result_->committed().has_value();
    then();
  };
  owner_.services_.replica.commit(std::move(transaction), std::move(again), owner_.on_commit(std::move(committed)));
}

void AutocommitStatement::Batches::produce(size_t rows, size_t bytes, Done done) {
  pipeline_->set_idle(false);
  auto then = [this, owner = owner_.shared_from_this(), rows, bytes, done = std::move(done)](Status status) mutable {
    std::unique_ptr<cypher::BatchTransaction> batch = owner_.result_->take_batch();
    if (!status.ok() || batch == nullptr) return flush(std::move(status), std::move(done));
    commit(std::move(batch), [this, rows, bytes, done = std::move(done)] { produce(rows, bytes, done); });
  };
  owner_.flow_.on_runner(
      owner_.setting_.tenant(), owner_.statement_.canceller,
      [result = owner_.result_, rows, bytes] { return result->produce(rows, bytes); }, std::move(then));
}

// Batches run ahead of their commits. Neither rows nor an error leave before those commits are durable.
void AutocommitStatement::Batches::flush(Status status, Done done) {
  pipeline_->set_idle(true);
  auto then = [this, owner = owner_.shared_from_this(), status = std::move(status),
               done = std::move(done)](const Result<replication::Position>& position) {
    if (position.ok() && owner_.result_->committed()) owner_.result_->set_committed(*position);
    if (position.ok()) owner_.position_ = *position;
    if (owner_.result_->done() || !status.ok() || !position.ok()) announce(0);
    if (owner_.result_->done()) owner_.leader_work_.end();
    done(position.ok() ? status : Status(position.error()));
  };
  pipeline_->flush(owner_.flow_.callback<replication::Position>(RequestFlow::Wait::kCommit, std::move(then),
                                                                owner_.statement_.canceller));
}

}  // namespace graft::server
