#pragma once

// Runs one statement of an explicit transaction up to its first reply. The threading rules of statement_start.h apply.
//
//            no handover holds             the claim is blocked or stale, or
//            the statement back            the run has failed on stale data
//   kStarting ────────────────► kRunning ─────────────────────────────────► kContested ◄──┐
//                                │   ▲                                          │         │ the claim is
//                      the reply │   │ the claim is firm, or the statement      │ renew() │ blocked again
//                                ▼   │ runs again, or the transaction gives up  ▼         │
//                        kAnswered   └────────────────────────────────────── kRenewed ────┘
//
// An error is answered from any state.

#include <functional>
#include <memory>

#include "replication/commit/rerun_policy.h"
#include "server/transaction/client_transaction.h"

namespace graft::server {

class ClientTransaction::Step final : public StatementStart {
 public:
  // `done` receives the number by which PULL and DISCARD refer to the result.
  Step(std::shared_ptr<ClientTransaction> transaction, std::shared_ptr<Statement> statement,
       std::function<void(Result<int64_t>)> done);

 private:
  enum class State : uint8_t { kStarting, kRunning, kContested, kRenewed, kAnswered };
  enum class Source : uint8_t {  // of result_
    kRun,
    kUnrecordedRead,  // see TransactionHistory
    kReceipt,
  };

  std::shared_ptr<Step> self() { return std::static_pointer_cast<Step>(shared_from_this()); }

  Result<StartVersion> start_version() override;
  Status enter_database() override;
  Status follow_use(const std::string& used, cypher::Effects effects) override;
  Status check_own_version(std::string_view used) const override;
  Status read_other_database(std::string graph) override;
  PastVersions::View present() const override;
  PastVersions::View view_for_read(PastVersions::View planned) override;
  Status repeat_answer() override;
  bool before_run(RunOn role) override;
  Result<bool> run_in_transaction(RunOn role) override;
  void release_version(StartAction wait) override;
  void call_server() override;
  void renew_version(Freshness needed, Done done) override;
  void await_leadership(Done done) override;
  void started(Status status) override;

  bool is_first() const { return transaction_->next_result_ == 0; }
  bool has_written() const { return transaction_->may_write() && transaction_->graph_->writer->has_written(); }
  bool is_keyed() const { return transaction_->keyed_ && KeyedTransaction::covers(*prepared_); }
  bool only_calls_server() const {
    return prepared_->is_server_call() && prepared_->type() == cypher::QueryType::kRead;
  }
  uint64_t number() const { return static_cast<uint64_t>(transaction_->next_result_); }
  bool try_begin_leader_work();
  void take_time_and_sources();
  Result<bool> run_write(RunOn role);
  void answer(Status status);
  void opened();
  void send_answer();
  void reply(Result<int64_t> result);

  bool takes_part_in_reservations() const;
  Status claim();
  void note_claim(replication::Claim claim);
  bool has_unfinished_reads() const;
  Status finish_earlier_reads();
  bool has_failed_on_stale_data(const Status& status) const;
  void renew();
  std::optional<Result<StartAction>> resume(RunOn role);

  const std::shared_ptr<ClientTransaction> transaction_;
  const std::shared_ptr<Statement> statement_;
  const std::function<void(Result<int64_t>)> done_;
  env::Duration attempted_at_{0}, took_{0};
  State state_ = State::kStarting;
  bool is_elsewhere_ = false;  // the whole statement reads a database other than the transaction's
  Source source_ = Source::kRun;
  std::unique_ptr<replication::ForkTransaction> renewed_;  // on the newest version; set in kRenewed
  Status stale_failure_;                                   // of the last run, which stands if there is no other
  replication::RerunPolicy reruns_;
};

}  // namespace graft::server
