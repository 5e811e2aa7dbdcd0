// CALL { } IN TRANSACTIONS OF n ROWS ON ERROR ... REPORT STATUS AS s. The left side reads the statement's own version.
// The right side runs in one transaction per batch of left rows. Clauses behind it read the newest version. A batch
// whose commit conflicts with another transaction is run again by the server, like any other write.

#include <absl/cleanup/cleanup.h>

#include <chrono>

#include "base/error_detail.h"
#include "cypher/executor/executor.h"
#include "cypher/executor/operators.h"
#include "cypher/executor/row_buffer.h"
#include "cypher/plan/plan_writes.h"

namespace graft::cypher {

using graph::Value;

namespace {

class TransactionApply final : public Operator {
 public:
  TransactionApply(Executor& executor, const PlanNode& plan)
      : Operator(executor, plan),
        apply_(plan.as<PlanTransactionApply>()),
        batch_size_(compile_expression(apply_.options->batch_size)),
        retry_seconds_(compile_expression(apply_.options->retry_seconds)),
        out_(make_batch()),
        input_(context(), executor.slot_count(), plan.left->available),
        output_(context(), executor.slot_count(), plan.available) {}

 private:
  void start() override {
    left().open(argument());
    in_ = nullptr;
    broken_ = done_ = false;
    output_.clear();
    given_ = 0;
    Value size = batch_size_ == nullptr ? Value::integer(1000) : batch_size_->eval(argument_frame());
    if (size.type() != graph::ValueType::kInteger || size.as_integer() <= 0) {
      throw_error(ErrorCode::kArgument,
                  "IN TRANSACTIONS OF n ROWS: n must be a positive integer, but is " + graph::to_text(size));
    }
    size_ = static_cast<uint64_t>(size.as_integer());
    const Value seconds = retry_seconds_ == nullptr ? Value::integer(0) : retry_seconds_->eval(argument_frame());
    if (!seconds.is_number() || !(seconds.as_number() >= 0)) {
      throw_error(ErrorCode::kArgument,
                  "ON ERROR RETRY FOR n SECONDS: n must be a non-negative number, but is " + graph::to_text(seconds));
    }
    retry_for_ = std::chrono::duration<double>(seconds.as_number());
  }

  Batch* next() override {
    while (given_ == output_.size()) {
      if (done_) return nullptr;
      run_batch();
    }
    uint32_t n = std::min(kBatchRows, output_.size() - given_);
    std::vector<uint32_t> rows(n);
    for (uint32_t i = 0; i < n; ++i) rows[i] = given_ + i;
    out_.clear_all();
    out_.append(output_.rows(), rows, output_.kept());
    given_ += n;
    return &out_;
  }

  void run_batch() {
    BatchRunner& batches = executor_.batches();
    batches.settle();
    context().set_ground(batches.pinned());
    take_input();
    batches.settle();  // an earlier clause with batches has reserved the database, and this batch would wait for it
    output_.clear();
    given_ = 0;
    if (input_.size() > 0) {
      broken_ ? fail_rows(false, "") : run_in_transaction();
    }
    if (batches.available()) batches.go_on_outside();
  }

  void run_in_transaction() {
    std::optional<QueryError> error = run_and_commit();
    // Of the errors that may pass, all but conflicts end the statement.
    const env::Duration failed_at = context().monotonic();
    while (error && error->code == ErrorCode::kConflict && context().monotonic() - failed_at < retry_for_) {
      context().check();
      error = run_and_commit();
    }
    if (!error) return set_status(true, true, "");
    if (apply_.options->on_error == InTransactions::kFail || ends_statement(error->code)) {
      error->message += " (Transactions committed: " + std::to_string(executor_.batches().commits()) + ")";
      if (executor_.batches().commits() != 0) error->effect = ErrorEffect::kPartial;
      throw *error;
    }
    output_.clear();
    broken_ = apply_.options->on_error == InTransactions::kBreak;
    fail_rows(true, error->message);
  }

  // Nothing: the batch was committed.
  std::optional<QueryError> run_and_commit() {
    BatchRunner& batches = executor_.batches();
    std::unique_ptr<BatchTransaction> batch;
    try {
      if (batches.available()) {
        batch = batches.begin();
        transaction_name_ = batch->name();
      } else if (has_side_effects(*plan_node_.right)) {
        throw_error({ErrorCode::kTransactionStartFailed,
                     "A query with 'CALL { ... } IN TRANSACTIONS' can only be executed in an implicit transaction, but "
                     "tried to execute in an explicit transaction.",
                     ErrorDetail::kNeedsAutocommit});
      }
      run_rows(batch == nullptr ? nullptr : &batch->graph());
    } catch (const QueryError& error) {
      return error;
    }
    if (batch == nullptr) return std::nullopt;
    Status committed = batches.commit(std::move(batch), [this](graph::GraphMutations& other) { run_rows(&other); });
    if (committed.ok()) return std::nullopt;
    return QueryError::of(committed.error());
  }

  // transaction: null if the right side only reads.
  void run_rows(graph::GraphMutations* transaction) {
    // Operators look up tokens when they are made, and may hold on to pages.
    const absl::Cleanup leave = [&] {
      drop_right();
      context().set_ground(executor_.batches().pinned());
      if (transaction != nullptr) context().forget_deleted();
    };
    output_.clear();
    if (transaction != nullptr) context().set_ground({&transaction->view(), transaction});
    for (uint32_t row = 0; row < input_.size(); ++row) run_row(row);
    if (transaction != nullptr) unwrap(transaction->check_before_triggers());
  }

  void take_input() {
    input_.clear();
    while (input_.size() < size_) {
      if (in_ == nullptr) {
        in_ = left().pull();
        if (in_ == nullptr) {
          done_ = true;
          return;
        }
        position_ = 0;
      }
      auto rows = in_->rows();
      auto n = static_cast<uint32_t>(std::min<uint64_t>(rows.size() - position_, size_ - input_.size()));
      input_.add(*in_, rows.subspan(position_, n));
      position_ += n;
      if (position_ == rows.size()) in_ = nullptr;
    }
  }

  void run_row(uint32_t row) {
    right().open({&input_.rows(), row});
    while (Batch* batch = right().pull()) {
      if (!apply_.unit) output_.add(*batch);
    }
    if (apply_.unit) {
      uint32_t rows[] = {row};
      output_.add(input_.rows(), rows);
    }
  }

  void fail_rows(bool started, const std::string& message) {
    std::vector<uint32_t> rows(input_.size());
    for (uint32_t i = 0; i < rows.size(); ++i) rows[i] = i;
    output_.add(input_.rows(), rows);
    for (Slot slot : apply_.nulls) output_.rows().column(slot).clear();
    set_status(started, false, message);
  }

  void set_status(bool started, bool committed, const std::string& message) {
    if (apply_.options->report_slot == kNoSlot) return;
    Value status = Value::map(
        {{"started", Value::boolean(started)},
         {"committed", Value::boolean(committed)},
         {"transactionId", started && !transaction_name_.empty() ? Value::string(transaction_name_) : Value()},
         {"errorMessage", message.empty() ? Value() : Value::string(message)}});
    for (uint32_t i = 0; i < output_.size(); ++i) output_.rows().column(apply_.options->report_slot).set(i, status);
  }

  const PlanTransactionApply& apply_;
  EvaluatorPtr batch_size_, retry_seconds_;
  Batch out_;
  RowBuffer input_, output_;
  Batch* in_ = nullptr;
  uint32_t position_ = 0, given_ = 0;
  uint64_t size_ = 1000;
  std::chrono::duration<double> retry_for_{0};
  bool broken_ = false, done_ = false;
  std::string transaction_name_;
};

}  // namespace

OperatorPtr make_transaction_apply(Executor& executor, const PlanNode& plan) {
  return std::make_unique<TransactionApply>(executor, plan);
}

}  // namespace graft::cypher
