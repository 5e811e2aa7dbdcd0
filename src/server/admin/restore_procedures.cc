#include "server/admin/restore_procedures.h"

#include "cypher/procedures/restore.h"
#include "graph/write/change_reader.h"
#include "graph/write/transaction.h"
#include "server/statement/server_call.h"

namespace graft::server {
namespace {

// Without this check, a client's change set could write system records or the staged parts of other commits.
Status check_only_creates(std::string_view change_set) {
  namespace change = graph::change;
  graph::ChangeReader reader(change_set);
  for (graph::Change c; reader.next(&c);) {
    if (!graph::is_one_of<change::AddToken, change::CreateNode, change::CreateRelationship, change::CreateIndex,
                          change::CreateConstraint, change::PutSchema, change::DropIndex, change::DropConstraint,
                          change::AddReceipt, change::PutStoredStatement, change::RuleChecked>(c))
      return Error{ErrorCode::kArgument, "A restore only creates names, schema, nodes and relationships."};
  }
  return reader.status();
}

class RestoreStep final : public replication::ClientWrite {
 public:
  RestoreStep(std::vector<graph::Value> arguments, replication::Author author)
      : arguments_(std::move(arguments)), author_(std::move(author)) {}
  replication::Author author() const override { return author_; }
  graph::DatabaseNo database() const override { return cypher::restore_number(arguments_[0]); }

  Result<Outcome> run(graph::GraphTransaction& transaction, Budget) override {
    if (!cypher::restore_in_progress(transaction.view(), database())) return cypher::restore_is_gone();
    const auto is_applied = [&] { return restored_sums(transaction.view()) == arguments_[2].as_string(); };
    if (is_applied()) return Outcome::kDone;  // a retry of a call whose outcome the client did not learn
    Status applied = check_only_creates(arguments_[1].as_bytes());
    if (applied.ok()) applied = transaction.replay(arguments_[1].as_bytes(), true);
    if (applied.ok() && !is_applied()) applied = Error{ErrorCode::kArgument, "The state sums differ."};
    if (!applied.ok()) {
      return Error{ErrorCode::kArgument, "The changes do not fit: use the lgraph_backup of this server's version. " +
                                             applied.error().message};
    }
    transaction.reserve_ids();
    return Outcome::kDone;
  }

 private:
  const std::vector<graph::Value> arguments_;
  const replication::Author author_;
};

void continue_restore(const StatementSetting& setting, const cypher::ServerCall& call, const Statement&,
                      const ServerCallHandler::Done& done) {
  if (setting.rights != nullptr && !setting.rights->may_read_everything())
    return done(Error{ErrorCode::kForbidden, cypher::kRestoreForbidden});
  if (call.arguments[1].type() != graph::ValueType::kBytes)
    return done(Error{ErrorCode::kArgument, "changes must be a byte array."});
  setting.services->replica.autocommit(std::make_shared<RestoreStep>(call.arguments, author_of(setting, {})),
                                       [done](const Result<replication::CommitOutcome>& outcome) {
                                         outcome.ok() ? done(ServerCallHandler::Rows()) : done(outcome.error());
                                       });
}

}  // namespace

std::string restored_sums(const graph::GraphView& view) {
  graph::StateSums sums = graph::state_sums(view);
  sums.history = {};
  return sums.to_string();
}

void add_restore_procedures(cypher::ProcedureRegistry& registry) {
  cypher::add_restore_procedures(registry);
  registry.add({.name = "dbms.graph.continueRestore",
                .inputs = {{"id", "INTEGER", {}}, {"changes", "ANY", {}}, {"stateSums", "STRING", {}}},
                .mode = cypher::ProcedureMode::kDbms,
                .effects = {cypher::Effect::kTransfersPages},
                .admin = true,
                .server_side = true,
                .description = "For lgraph_backup: adds the next part of a database that is being restored.",
                .server_handler = ServerCallHandler{continue_restore, CallEffect::kCommits}});
}

}  // namespace graft::server
