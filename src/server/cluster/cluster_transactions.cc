#include "server/cluster/cluster_transactions.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "server/cluster/member_survey.h"
#include "server/statement/server_call.h"

namespace graft::server {
namespace {

using graph::Value;

constexpr std::string_view kListTransactions = "db.bolt.listTransactions";
constexpr std::string_view kTerminateTransaction = "db.bolt.terminateTransaction";

// The query sent to each member. The answer is bounded, as the io role decodes it.
constexpr std::string_view kListOnMember =
    "SHOW TRANSACTIONS YIELD transactionId, username, clientAddress, currentQuery, currentQueryStatus, elapsedTime, "
    "estimatedUsedHeapMemory, status AS state WHERE currentQuery <> $own "
    "RETURN transactionId AS transaction_id, username AS user, clientAddress AS client, "
    "left(currentQuery, 2000) AS statement, "
    "CASE WHEN state STARTS WITH 'Blocked' THEN state ELSE coalesce(currentQueryStatus, 'idle') END AS status, "
    "elapsedTime.milliseconds AS elapsed_ms, estimatedUsedHeapMemory AS memory_bytes "
    "ORDER BY elapsed_ms DESC LIMIT 200";
constexpr std::string_view kTerminateOnMember =
    "TERMINATE TRANSACTIONS $id YIELD transactionId AS transaction_id, username AS user, message";

std::vector<cypher::ProcedureOutput> transaction_outputs(std::string_view procedure) {
  if (procedure == kTerminateTransaction)
    return {{"node_id", "INTEGER"}, {"transaction_id", "STRING"}, {"user", "STRING"}, {"message", "STRING"}};
  return {{"node_id", "INTEGER"},    {"transaction_id", "STRING"}, {"user", "STRING"},
          {"client", "STRING"},      {"statement", "STRING"},      {"status", "STRING"},
          {"elapsed_ms", "INTEGER"}, {"memory_bytes", "INTEGER"},  {"error", "STRING"}};
}

void terminate_transaction(MemberClients& clients, int64_t node_id, const Value& transaction,
                           const std::function<void(Result<RowsByMember>)>& done) {
  const auto member = static_cast<raft::MemberId>(node_id);
  clients.collect(member, kTerminateOnMember, {{"id", transaction}}, [=](Result<MemberClients::Rows> rows) {
    if (rows.ok()) return done(RowsByMember{{member, std::move(*rows)}});
    done(Error{ErrorCode::kProcedureCallFailed,
               fmt::format("Node {} has not confirmed the end of the transaction: {}", node_id, rows.error().message)});
  });
}

void run_transaction_procedure(const StatementSetting& setting, const cypher::ServerCall& call, const Statement&,
                               ServerCallHandler::Done done) {
  GRAFT_CHECK(setting.services->io.is_current());
  const std::shared_ptr<MemberClients> clients = setting.members.lock();
  if (clients == nullptr)
    return done(
        Error{ErrorCode::kProcedureCallFailed, call.procedure->name + " needs the login of a connected client."});
  const auto answered = [done = std::move(done), procedure = call.procedure](const Result<RowsByMember>& answers) {
    answers.ok() ? done(rows_of_members(*answers, *procedure)) : done(answers.error());
  };
  if (call.procedure->name == kListTransactions)
    return ask_all_members(*clients, setting.services->replica.health(), kListOnMember,
                           {{"own", Value::string(kListOnMember)}}, answered);
  terminate_transaction(*clients, call.arguments[0].as_integer(), call.arguments[1], answered);
}

}  // namespace

void add_transaction_procedures(cypher::ProcedureRegistry& registry) {
  const auto add = [&](std::string_view name, std::vector<cypher::ProcedureInput> inputs, CallEffect effect,
                       const char* description) {
    cypher::ProcedureInfo info;
    info.name = name;
    info.inputs = std::move(inputs);
    info.outputs = transaction_outputs(name);
    info.mode = cypher::ProcedureMode::kDbms;
    info.effects = {cypher::Effect::kAsksMember};
    info.server_side = true;
    info.server_handler = ServerCallHandler{run_transaction_procedure, effect};
    info.description = description;
    registry.add(std::move(info));
  };
  add(kListTransactions, {}, CallEffect::kNone,
      "The transactions that run on all members, as far as the user may see them.");
  add(kTerminateTransaction, {{"node_id", "INTEGER", {}}, {"transaction_id", "STRING", {}}}, CallEffect::kOnMember,
      "Ends a transaction on any member.");
}

}  // namespace graft::server
