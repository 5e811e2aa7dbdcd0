#pragma once

// The one way into a statement, in an autocommit or an explicit transaction: it chooses the database, plans, admits,
// and waits or moves as start_action.h decides. It makes the result of a read or of EXPLAIN; writes and server calls
// are left to the transaction, which derives from this class.
//
// Io role, except for attempt() and the methods that it calls. Tasks and waits keep the object alive.

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "server/statement/request_flow.h"
#include "server/statement/result.h"
#include "server/statement/start_action.h"

namespace graft::server {

class StatementStart {
 public:
  using Done = std::function<void(Status)>;
  virtual ~StatementStart() = default;

  // Ends in started().
  void start();

 protected:
  // flow, statement and extra must outlive every wait.
  StatementStart(RequestFlow& flow, StatementSetting setting, Statement& statement, const TransactionExtra& extra)
      : flow_(flow),
        setting_(std::move(setting)),
        services_(*setting_.services),
        started_(statement),
        request_(extra) {}

  // One attempt on the calling thread. Error: the statement is refused, or has failed. kRun: it has begun.
  Result<StartAction> attempt(RunOn role);
  // Carries out what an attempt has returned.
  void proceed(const Result<StartAction>& action);

  // ---- what attempt() asks of the transaction

  // The version on which the statement would run.
  struct Footing {
    Freshness freshness = Freshness::kUnknown;
    bool may_restart = false;
    bool behind = false;           // this member has applied a newer one
    bool may_write = false;        // false: only a leader's version is sure to have the current database and rights
    bool writes_in_place = false;  // a write runs within attempt(), not on the lane
    bool has_written = false;      // a read is validated too, which may take long
    std::optional<Error> cut_off;  // why this member answers only questions about itself
  };
  virtual Result<Footing> footing() = 0;
  // These set the database and the rights in setting_: those of the session or transaction, and then those that the
  // statement asks for. used: empty if it has no USE.
  virtual Status enter_database() = 0;
  virtual Status follow_use(const std::string& used, cypher::Effects effects) = 0;
  // Fails if that database is not usable in the transaction's own version.
  virtual Status check_own_version(std::string_view /*used*/) const { return {}; }
  // The setting's database, unrestricted.
  virtual PastVersions::View present() const = 0;
  virtual Result<PastVersions::View> past();
  // What a read runs on: the view that it was planned with, or another one of the same graph.
  virtual PastVersions::View view_for_read(PastVersions::View planned) { return planned; }
  // Sets result_ if the statement has run before under its idempotency key.
  virtual Status repeat_answer() { return {}; }
  // Called last, with result_ of a read, or call_, or neither for a write.
  virtual Status run_in_transaction() { return {}; }

  // ---- what proceed() asks of it

  virtual std::shared_ptr<StatementStart> keep_alive() = 0;
  virtual void release_version() {}  // before a wait
  // Takes a new version that is at least this fresh, and no less so than the former.
  virtual void renew_version(Freshness needed, Done done) = 0;
  virtual void await_leadership(Done done);
  virtual void started(Status status) = 0;

  RequestFlow& flow_;
  StatementSetting setting_;
  const StatementServices& services_;
  Prepared prepared_;                       // null: not planned yet
  uint64_t catalog_version_ = 0;            // with which it was planned
  Freshness needed_ = Freshness::kUnknown;  // of the version that it reads; kUnknown: it reads none, or any
  std::optional<cypher::ServerCall> call_;
  std::shared_ptr<StatementResult> result_;

 private:
  // *view: what the user sees of the present; stays null if the statement cannot be planned on this role.
  Status plan_and_admit(const Footing& footing, StartFacts* facts, PastVersions::View* view);
  Result<bool> plan(const graph::GraphView& view, RunOn role);
  void describe(const Footing& footing, const graph::GraphView& view, StartFacts* facts);
  Result<bool> run(PastVersions::View view, const StartFacts& facts);
  Result<bool> read(PastVersions::View view, const StartFacts& facts);
  void move_to(RunOn role);

  Statement& started_;
  const TransactionExtra& request_;
  graph::DatabaseNo planned_in_ = 0;
  std::vector<graph::SchemaTask> awaited_indexes_;
  bool waited_for_indexes_ = false;
  bool admitted_ = false;  // in the last attempt
};

}  // namespace graft::server
