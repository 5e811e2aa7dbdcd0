#include "cypher/executor/procedure_batches.h"

#include <absl/cleanup/cleanup.h>

#include "cypher/plan/plan_writes.h"

namespace graft::cypher {
namespace {

Status outcome_of_batch(const std::function<void()>& work) {
  try {
    work();
    return {};
  } catch (const QueryError& error) {
    return error.error();
  }
}

class CommittedBatches final : public ProcedureBatches {
 public:
  explicit CommittedBatches(Executor& executor) : context_(executor.context()), runner_(executor.batches()) {
    runner_.settle();
    newest_ = runner_.newest();
    own_ = newest_ != nullptr ? QueryContext::Ground{newest_.get(), nullptr} : runner_.pinned();
    context_.set_ground(own_);
  }
  ~CommittedBatches() override { context_.set_ground(runner_.pinned()); }
  CommittedBatches(const CommittedBatches&) = delete;
  CommittedBatches& operator=(const CommittedBatches&) = delete;

  bool commits() const override { return true; }

  Status run(const std::function<void()>& work) override {
    const BatchRunner::Work in = [&](graph::GraphMutations& transaction) {
      const absl::Cleanup leave = [this] {
        context_.set_ground(own_);
        context_.forget_deleted();
      };
      context_.set_ground({&transaction.view(), &transaction});
      work();
      unwrap(transaction.check_before_triggers());
    };
    std::unique_ptr<BatchTransaction> batch = runner_.begin();
    Status status = outcome_of_batch([&] { in(batch->graph()); });
    if (status.ok()) status = runner_.commit(std::move(batch), in);
    if (!status.ok() && ends_statement(status.error().code)) {
      Error error = status.error();
      error.message += " (Transactions committed: " + std::to_string(runner_.commits()) + ")";
      if (runner_.commits() != 0) error.effect = ErrorEffect::kPartial;
      throw_error(error);
    }
    return status;
  }

 private:
  QueryContext& context_;
  BatchRunner& runner_;
  std::shared_ptr<const graph::GraphView> newest_;  // kept for own_
  QueryContext::Ground own_;                        // the graph state that the procedure reads between its batches
};

class SavepointBatches final : public ProcedureBatches {
 public:
  explicit SavepointBatches(QueryContext& context) : context_(context) {}

  bool commits() const override { return false; }

  Status run(const std::function<void()>& work) override {
    graph::GraphMutations& transaction = context_.writer();
    const graph::GraphMutations::Savepoint savepoint = transaction.savepoint();
    Status status = outcome_of_batch(work);
    if (status.ok()) return status;
    // The limits of size apply to the whole transaction, so later batches would fail too.
    const ErrorCode code = status.error().code;
    if (ends_statement(code) || code == ErrorCode::kTransactionTooLarge || code == ErrorCode::kQueryMemory)
      throw_error(status.error());
    transaction.rollback_to(savepoint);
    context_.forget_deleted();
    context_.set_ground(context_.ground());  // drops the caches derived from the graph
    return status;
  }

 private:
  QueryContext& context_;
};

}  // namespace

bool commits_batches(Executor& executor, const PlanNode& call) {
  if (!calls_batches(call) || !executor.has_own_context() || !executor.batches().available()) return false;
  const PlanNode* node = executor.plan().root;
  while (node != nullptr && node != &call) node = node->left;
  return node != nullptr;
}

std::unique_ptr<ProcedureBatches> make_procedure_batches(Executor& executor, bool commits) {
  if (commits) return std::make_unique<CommittedBatches>(executor);
  return std::make_unique<SavepointBatches>(executor.context());
}

}  // namespace graft::cypher
