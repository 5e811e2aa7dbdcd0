#pragma once

// Starts every statement, in both auto-commit and explicit transactions: chooses the database, takes the statement
// through its StatementRunner, and waits or changes roles as start_action.h decides. This class creates the result of a
// read or EXPLAIN. Each kind of transaction has a subclass, which runs writes.
//
// Runs on the io role, except for attempt() and its callees. Pending tasks and waits keep the object alive.

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "server/statement/request_flow.h"
#include "server/statement/result.h"
#include "server/statement/start_action.h"
#include "server/statement/statement_runner.h"

namespace graft::server {

class StatementStart : public std::enable_shared_from_this<StatementStart> {
 public:
  using Done = std::function<void(Status)>;
  virtual ~StatementStart() = default;

  // Starts the statement, and eventually calls started().
  void begin(StatementMeter& meter);

 protected:
  // flow, statement and extra must outlive every wait.
  StatementStart(RequestFlow& flow, StatementSetting setting, Statement& statement, const TransactionExtra& extra)
      : flow_(flow),
        setting_(std::move(setting)),
        services_(*setting_.services),
        runner_(setting_, statement),
        started_(statement),
        request_(extra) {}

  // Makes an attempt on the io role, and carries out the result.
  void start();
  // Makes one attempt on the calling thread. Returns kRun if the statement has begun, an error if it was refused or
  // failed, and otherwise the next step.
  Result<StartAction> attempt(RunOn role);
  // Carries out the result of attempt().
  void proceed(const Result<StartAction>& action);
  // The procedure call that has interrupted the last run, or null. Pass StartAction::kCallServer to proceed() then.
  const cypher::ServerCall* pending_call() const {
    return started_.server_calls == nullptr ? nullptr : started_.server_calls->pending();
  }
  // Makes that call and records its answer. `done` must keep this object alive.
  void run_handler(Done done);
  // Starts the statement again after a wait.
  void restart(const Status& waited);

  // ---- hooks that attempt() calls

  // Describes the version on which the statement would run.
  struct StartVersion {
    Freshness freshness = Freshness::kUnknown;
    bool may_restart = false;
    bool behind = false;     // this member has applied a newer version
    bool may_write = false;  // false: a write must first get a leader's version, to see current databases and rights
    bool writes_in_place = false;  // a write runs within attempt(), not on the lane
    bool is_large = false;  // the transaction has read or written so much that validating a statement may take long
    std::optional<Error> cut_off;  // if set, statements fail with this error unless they only ask about this member
    PastVersions::View* kept_past = nullptr;  // lets all statements of a transaction read the same past; may be null
  };
  virtual Result<StartVersion> start_version() = 0;
  // Both set the database and rights in setting_: first those of the session or transaction, then those that the
  // statement's USE clause selects. `used` is empty without USE.
  virtual Status enter_database() = 0;
  virtual Status follow_use(const std::string& used, cypher::Effects effects) = 0;
  // Fails if the chosen database is not usable in the transaction's own version.
  virtual Status check_own_version(std::string_view /*used*/) const { return {}; }
  // The statement is about to read the present of a database other than the transaction's, which `graph` describes.
  virtual Status read_other_database(std::string /*graph*/) { return {}; }
  // An unrestricted view of the chosen database in that version.
  virtual PastVersions::View present() const = 0;
  // The view on which a read runs: the view used for planning, or another view of the same graph.
  virtual PastVersions::View view_for_read(PastVersions::View planned) { return planned; }
  // Sets result_ if the statement has run before under its idempotency key.
  virtual Status repeat_answer() { return {}; }
  // Returns false if a handover holds the statement back; await_leadership() then follows.
  virtual bool before_run(RunOn /*role*/) { return true; }
  // Called last. result_ is set for a read, and not for a write. Returns false if the statement needs a worker.
  virtual Result<bool> run_in_transaction(RunOn /*role*/) { return true; }

  // ---- hooks that proceed() calls

  virtual void release_version(StartAction /*wait*/) {}  // before a wait
  // Acquires a new version that is at least as fresh as both `needed` and the previous version.
  virtual void renew_version(Freshness needed, Done done) = 0;
  virtual void await_leadership(Done done);
  // Answers pending_call(), and starts the statement again.
  virtual void call_server() = 0;
  virtual void started(Status status) = 0;

  RequestFlow& flow_;
  StatementSetting setting_;
  const StatementServices& services_;
  StatementRunner runner_;
  const Prepared& prepared_ = runner_.prepared();
  Freshness needed_ = Freshness::kUnknown;  // the freshness that the statement requires; kUnknown: any
  std::shared_ptr<StatementResult> result_;

 private:
  bool has_linearizable_reads() const { return setting_.database->record.options.linearizable_reads; }
  // Sets *view to the user's view of the current graph, or leaves it null if planning is not possible on this role.
  Status plan_and_admit(const StartVersion& version, StartFacts* facts, PastVersions::View* view);
  Status admit_parts(const graph::GraphView& view, StartFacts* facts);
  void describe(const StartVersion& version, const graph::GraphView& view, StartFacts* facts);
  Result<PastVersions::View> past(const StartVersion& version);
  Result<bool> run(const StartVersion& version, PastVersions::View view, const StartFacts& facts);
  Result<bool> read(PastVersions::View view, const StartFacts& facts);
  void prepare_server_calls();
  Status check_may_call(const cypher::ServerCall& call) const;
  void move_to(RunOn role);

  Statement& started_;
  const TransactionExtra& request_;
  std::vector<graph::SchemaTask> awaited_indexes_;
  env::Duration run_began_{0};  // only for a statement that calls the server
  bool waited_for_indexes_ = false;
  bool in_transaction_ = false;  // StartVersion::writes_in_place
  bool admitted_ = false;        // in the last attempt
};

}  // namespace graft::server
