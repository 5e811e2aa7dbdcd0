#include "server/statement/result.h"

#include <algorithm>

#include "graph/read/lost_pin.h"
#include "server/statement/row_sink.h"

namespace graft::server {
namespace {

constexpr size_t kRowsPerBatch = 1024;

}  // namespace

StatementResult::StatementResult(StatementSetting setting, Prepared prepared, const Statement& statement, Run run,
                                 RecordBuffer rows)
    : setting_(std::move(setting)),
      prepared_(std::move(prepared)),
      view_(std::move(run.view)),
      batches_(std::move(run.batches)),
      execution_(std::move(run.execution)),
      canceller_(statement.canceller),
      sources_(statement.sources),
      rows_(std::move(rows)),
      transaction_number_(statement.transaction_number) {}

uint64_t StatementResult::memory_bytes() const {
  return rows_.bytes() + prepared_->memory_bytes() + (execution_ == nullptr ? 0 : execution_->memory_bytes()) +
         (statement_memory_ == nullptr ? 0 : statement_memory_->bytes());
}

std::shared_ptr<cypher::Execution> StatementResult::share_execution(
    const std::shared_ptr<const StatementResult>& result) {
  struct Owner {
    std::shared_ptr<const StatementResult> result;
    std::shared_ptr<const graph::GraphView> view;
    std::shared_ptr<cypher::Execution> execution;  // last: it points into the others
  };
  const auto owner = std::make_shared<Owner>(Owner{result, result->view_, result->execution_});
  return {owner, owner->execution.get()};
}

void StatementResult::batch_committed(cypher::BatchOutcome outcome, const graph::WriteCounters& written,
                                      const replication::Position& position) {
  if (outcome.ok()) {
    counters_ += written;
    committed_ = position;
  }
  if (execution_ != nullptr) execution_->batch_committed(std::move(outcome));
}

void StatementResult::batch_reserved(const Status& status) {
  if (execution_ != nullptr) execution_->batch_committed(status.ok() ? cypher::BatchOutcome(view_) : status.error());
}

void StatementResult::adopt(RecordBuffer rows, std::optional<cypher::PlanDescription> profile,
                            graph::WriteCounters counters) {
  rows_ = std::move(rows);
  had_rows_ = rows_.rows() > 0 || rows_.has_spilled_rows();
  plan_ = std::move(profile);
  counters_ = counters;
}

Error answer_not_kept() {
  return {ErrorCode::kAlreadyCommitted,
          "The transaction with this idempotency key has been committed: do not run it again. Its answer cannot be "
          "given, since it was longer than 16 KiB or was not read the first time."};
}

Status StatementResult::repeat(const FirstAnswer& answer) {
  GRAFT_TRY(rows_.append_messages(answer.rows));
  had_rows_ = rows_.rows() > 0;
  counters_ = answer.counters;
  lacks_rest_ = !answer.whole;
  return {};
}

size_t StatementResult::tell_rows(size_t max_rows, size_t max_bytes, std::string* out) {
  const size_t before = told_->kept ? told_->kept->size() : 0;
  const size_t taken = rows_.take(max_rows, max_bytes, told_->kept ? &*told_->kept : out);
  told_->rows += taken;
  if (!told_->kept) return taken;
  if (out != nullptr) out->append(*told_->kept, before);
  if (told_->kept->size() > max_told_bytes_) told_->kept.reset();
  return taken;
}

Status StatementResult::produce_batch(size_t max_rows) {
  if (view_->pin_cancelled()) return graph::lost_pin(*view_);
  // The entities of a write have to be read before the next batch changes them.
  constexpr size_t kBytesEncodedAtOnce = size_t{4} << 20;
  const size_t max_bytes = prepared_->type() == cypher::QueryType::kRead ? kBytesEncodedAtOnce : SIZE_MAX;
  const auto encode = [&](const cypher::RowBatch& batch, size_t first) {
    const graph::GraphView& view = execution_->view() != nullptr ? *execution_->view() : *view_;
    return rows_.append(batch, setting_.format, view, &told_->produced, first, max_bytes);
  };
  const auto buffer = [&](cypher::Execution& execution, const cypher::RowBatch& batch, bool is_last) {
    if (view_->pin_cancelled()) return Status(graph::lost_pin(*view_));
    batch_ = execution.batch_to_commit();
    if (setting_.is_stored && !had_rows_ && !batch.values.empty()) first_value_ = batch.values.front();
    had_rows_ |= batch.rows() > 0;
    return execution.run_within([&] {
      if (const size_t next = encode(batch, 0); next < batch.rows()) unencoded_ = UnencodedRows{batch, next, is_last};
      return Status();
    });
  };
  const auto encode_rest = [&](UnencodedRows& rest) -> Result<bool> {
    const bool is_last = rest.is_last;
    GRAFT_TRY(execution_->run_within([&] {
      rest.next = encode(rest.batch, rest.next);
      if (rest.next == rest.batch.rows()) unencoded_.reset();
      return Status();
    }));
    return is_last;
  };
  const Result<bool> ended =
      unencoded_ ? encode_rest(*unencoded_) : pass_rows(*execution_, *prepared_, max_rows, buffer, &plan_);
  if (view_->pin_cancelled())
    return graph::lost_pin(*view_);  // damaged pages read as absent, which may cause any error
  if (!ended.ok()) return ended.error();
  told_->all_produced = *ended && !unencoded_;
  if (told_->all_produced) abandon();
  return {};
}

Status StatementResult::produce(size_t max_rows, size_t max_bytes) {
  if (lacks_rest_) return answer_not_kept();
  while (!done() && batch_ == nullptr && rows_.rows() < max_rows && rows_.bytes() < max_bytes) {
    if (rows_.has_spilled_rows()) {
      GRAFT_TRY(rows_.load_spilled_rows());
      continue;
    }
    GRAFT_TRY(abandon_on_error(produce_batch(std::min(kRowsPerBatch, max_rows - rows_.rows()))));
    GRAFT_TRY(abandon_on_error(rows_.charge()));
  }
  return {};
}

Status StatementResult::produce_all(Canceller* also) {
  if (also != nullptr) also->attach(execution_);
  Status status;
  while (status.ok() && execution_ != nullptr) {
    status = produce_batch(kRowsPerBatch);
    if (status.ok()) status = rows_.charge_or_spill(setting_, transaction_number_, execution_ == nullptr);
  }
  if (also != nullptr) also->detach();
  return abandon_on_error(std::move(status));
}

Status StatementResult::abandon_on_error(Status status) {
  if (status.ok()) return status;
  rows_.clear();
  abandon();
  return status;
}

void StatementResult::abandon() {
  lacks_rest_ = false;
  unencoded_.reset();
  canceller_->detach();
  execution_ = nullptr;
  view_ = nullptr;
}

}  // namespace graft::server
