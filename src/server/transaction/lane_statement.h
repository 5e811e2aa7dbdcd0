#pragma once

#include <memory>
#include <optional>
#include <string>

#include "server/statement/keyed_transaction.h"
#include "server/statement/record_buffer.h"
#include "server/statement/requester.h"
#include "server/statement/statement_runner.h"

namespace graft::server {

// An autocommit write, to be run on the lane. run() never overlaps with reading the rows afterwards.
class LaneStatement final : public replication::ClientWrite {
 public:
  // `runner` has planned and admitted the statement. idempotency_key: empty for none.
  LaneStatement(std::shared_ptr<StatementRunner> runner, std::string idempotency_key);

  Result<Outcome> run(graph::GraphTransaction& transaction, Budget budget) override;
  bool is_short() const override { return statement_->memory == nullptr; }
  bool is_administrative() const override { return runner_->prepared()->effects().changes_records(); }
  replication::Author author() const override { return author_of(*setting_, statement_->entry); }
  graph::DatabaseNo database() const override { return setting_->database->number(); }
  replication::Requester requester() const override { return requester_of(*setting_, *statement_); }
  void post_run(env::TaskRunner&, env::Task run) override { setting_->tenant().post(std::move(run)); }

  const std::optional<FirstAnswer>& first_answer() const { return first_answer_; }  // set: it has not run again
  RecordBuffer take_rows() { return std::move(rows_); }

 private:
  Result<Outcome> run_now(graph::GraphTransaction& transaction, Budget budget);
  Result<Outcome> run_once(graph::GraphTransaction& transaction, Budget budget);

  const std::shared_ptr<StatementRunner> runner_;
  const StatementSetting* const setting_ = &runner_->setting();
  const Statement* const statement_ = &runner_->statement();
  const std::string idempotency_key_;
  std::optional<FirstAnswer> first_answer_;
  bool ran_on_worker_ = false;  // the last time
  RecordBuffer rows_;
};

}  // namespace graft::server
