// Procedures that the server runs itself, because they have to wait for the cluster.

#include <algorithm>

#include <fmt/format.h>

#include "env/host.h"
#include "server/session/autocommit_statement.h"
#include "server/session/cluster_transactions.h"
#include "server/session/index_wait.h"
#include "server/session/refusals.h"

namespace graft::server {
namespace {

using graph::Value;
using replication::CommitOutcome;

// One short transaction of a label-wide bulk change. Splitting the change keeps it from blocking other writers.
class BulkChangeStep final : public replication::ClientWrite {
 public:
  BulkChangeStep(std::shared_ptr<const cypher::BulkChange> change, cypher::BulkPosition from, StatementSetting setting)
      : change_(std::move(change)), from_(from), setting_(std::move(setting)) {}
  std::string user() const override { return setting_.user; }
  Result<Outcome> run(graph::GraphTransaction& transaction, Budget) override {
    const graph::ActingFor acting(transaction, setting_.limits());
    GRAFT_TRY_ASSIGN(to_, cypher::bulk_change_step(*change_, from_, transaction));
    return Outcome::kDone;
  }
  const cypher::BulkPosition& reached() const { return to_; }

 private:
  const std::shared_ptr<const cypher::BulkChange> change_;
  const cypher::BulkPosition from_;
  cypher::BulkPosition to_;
  const StatementSetting setting_;
};

// Cleans up after a failed bulk change.
class BulkChangeCleanup final : public replication::ClientWrite {
 public:
  BulkChangeCleanup(std::shared_ptr<const cypher::BulkChange> change, std::string user)
      : change_(std::move(change)), user_(std::move(user)) {}
  std::string user() const override { return user_; }
  Result<Outcome> run(graph::GraphTransaction& transaction, Budget) override {
    GRAFT_TRY(cypher::give_up_bulk_change(*change_, transaction));
    return Outcome::kDone;
  }

 private:
  const std::shared_ptr<const cypher::BulkChange> change_;
  const std::string user_;
};

Error bad_argument(std::string message) { return {ErrorCode::kArgument, std::move(message)}; }

Result<uint64_t> member_id(const Value& value) {
  if (value.as_integer() < 1)
    return bad_argument(fmt::format("node_id is {}: a member's number is 1 or more.", value.as_integer()));
  return static_cast<uint64_t>(value.as_integer());
}

Result<uint16_t> port(const char* name, const Value& value) {
  if (value.as_integer() < 1 || value.as_integer() > 65535) {
    return bad_argument(fmt::format("{} is {}: a port is a number from 1 to 65535.", name, value.as_integer()));
  }
  return static_cast<uint16_t>(value.as_integer());
}

Result<replication::Member> new_member(const std::vector<Value>& arguments, bool learner) {
  replication::Member member;
  GRAFT_TRY_ASSIGN(member.id, member_id(arguments[0]));
  member.ip = arguments[1].as_string();
  if (!env::is_host(member.ip))
    return bad_argument(fmt::format("ip is \"{}\": give the member's address, a name, IPv4 or IPv6.", member.ip));
  if (env::is_wildcard_address(member.ip)) {
    return bad_argument(fmt::format(
        "ip is \"{}\", which is only for listening: give the address at which others reach the member.", member.ip));
  }
  GRAFT_TRY_ASSIGN(member.bolt_port, port("bolt_port", arguments[2]));
  GRAFT_TRY_ASSIGN(member.bolt_raft_port, port("bolt_raft_port", arguments[3]));
  member.learner = learner;
  return member;
}

}  // namespace

void AutocommitStatement::run_server_call() {
  const std::string& name = call_->procedure;
  if (std::any_of(call_->arguments.begin(), call_->arguments.end(), [](const Value& v) { return v.is_null(); }))
    return finish(bad_argument(fmt::format("An argument of {} is null.", name)));
  if (name.starts_with("dbms.backup.")) return run_backup_call();
  if (call_->waits_for_indexes()) return await_indexes();
  if (is_transaction_procedure(name)) return ask_members();
  if (call_->bulk_change == nullptr) return run_member_call();
  if (extra_.mode == AccessMode::kRead) return finish(write_in_read_mode());
  when_leader_known([self = shared_from_this()] { self->run_bulk_change({}); });
}

// Returns the replica's completion callback for a call that yields no rows.
std::function<void(Status)> AutocommitStatement::call_ended(RequestFlow::Wait wait) {
  return flow_.callback<void>(wait, [self = shared_from_this()](Status status) {
    self->result_ = std::make_shared<StatementResult>(self->setting_, self->prepared_, self->statement_.canceller);
    self->position_ = self->services_.replica.applied().position;
    self->finish(std::move(status));
  });
}

void AutocommitStatement::await_indexes() {
  const replication::ReadVersion applied = services_.replica.applied();
  Result<IndexWait> wait = index_wait(*call_, graph::GraphView(applied.version).catalog());
  if (!wait.ok()) return finish(wait.error());
  services_.replica.await_schema(std::move(wait->tasks), wait->timeout, call_ended(RequestFlow::Wait::kVersion));
}

void AutocommitStatement::ask_members() {
  auto then = [self = shared_from_this()](const Result<cypher::RowBatch>& rows) {
    if (!rows.ok()) return self->finish(rows.error());
    self->answer_call(*rows, CommitOutcome{.position = self->position_});
  };
  run_transaction_procedure(setting_, *call_, *prepared_,
                            flow_.callback<cypher::RowBatch>(RequestFlow::Wait::kVersion, std::move(then)));
}

void AutocommitStatement::answer_call(const cypher::RowBatch& rows, const CommitOutcome& outcome) {
  const replication::ReadVersion applied = services_.replica.applied();
  if (!applied.version) return finish(unavailable_error(services_.replica));
  RecordBuffer records;
  if (Status status = records.append(rows, setting_.format, graph::GraphView(applied.version)); !status.ok())
    return finish(std::move(status));
  committed(outcome, std::move(records));
}

void AutocommitStatement::run_member_call() {
  constexpr auto kCommit = RequestFlow::Wait::kCommit;
  const std::string& name = call_->procedure;
  const std::vector<Value>& arguments = call_->arguments;
  replication::Replica& replica = services_.replica;
  const bool adds = name == "db.bolt.addRaftNode" || name == "db.bolt.addRaftLearnerNode";
  if (adds || name == "db.bolt.updateRaftNode") {
    Result<replication::Member> member = new_member(arguments, name == "db.bolt.addRaftLearnerNode");
    if (!member.ok()) return finish(member.error());
    return adds ? replica.add_member(std::move(member).value(), call_ended(kCommit))
                : replica.change_address(std::move(member).value(), call_ended(kCommit));
  }
  if (name == "db.bolt.holdFormat") return replica.hold_format(true, call_ended(kCommit));
  if (name == "db.bolt.releaseFormat") return replica.hold_format(false, call_ended(kCommit));
  const Result<uint64_t> id = member_id(arguments[0]);
  if (!id.ok()) return finish(id.error());
  if (name == "db.bolt.removeRaftNode")
    return replica.remove_member(id.value(), arguments[1].as_boolean(), call_ended(kCommit));
  replica.transfer_leadership(id.value(), call_ended(kCommit));
}

void AutocommitStatement::run_bulk_change(const cypher::BulkPosition& from) {
  auto step = std::make_shared<BulkChangeStep>(call_->bulk_change, from, setting_);
  auto then = [self = shared_from_this(), step, from](Result<CommitOutcome> outcome) {
    const cypher::BulkPosition& at = step->reached();
    if (outcome.ok() && !at.done && self->statement_.canceller->cancelled())
      outcome = Error{ErrorCode::kCancelled, "The procedure was cancelled; what it has changed so far stays."};
    if (!outcome.ok()) {
      if (from.phase > 0 || from.visiting) {
        self->services_.replica.autocommit(
            std::make_shared<BulkChangeCleanup>(self->call_->bulk_change, self->setting_.user),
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
  services_.replica.autocommit(
      step, flow_.callback<CommitOutcome>(RequestFlow::Wait::kCommit, std::move(then), statement_.canceller));
}

}  // namespace graft::server
