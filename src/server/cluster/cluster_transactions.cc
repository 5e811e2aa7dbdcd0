#include "server/cluster/cluster_transactions.h"

#include <algorithm>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "server/cluster/member_clients.h"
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

using RowsByMember = std::map<raft::MemberId, MemberClients::Rows>;

ServerCallHandler::Rows transaction_rows(const RowsByMember& answers, const cypher::ProcedureInfo& procedure) {
  ServerCallHandler::Rows all;
  for (const auto& [member, rows] : answers) {
    const Value id = Value::integer(static_cast<int64_t>(member));
    for (const Value& row : rows) {
      std::vector<Value>& values = all.emplace_back();
      for (const auto& [column, type] : procedure.outputs) {
        const Value* value = column == "node_id" ? &id : row.find(column);
        values.push_back(value == nullptr ? Value() : *value);
      }
    }
  }
  return all;
}

// A member that cannot be queried gets a row that says why.
void list_transactions(MemberClients& clients, const std::vector<replication::MemberHealth>& members,
                       const std::function<void(Result<RowsByMember>)>& done) {
  if (members.empty()) return done(RowsByMember());
  const auto answers = std::make_shared<RowsByMember>();
  for (const replication::MemberHealth& health : members) {
    auto take = [answers, done, id = health.member.id, all = members.size()](Result<MemberClients::Rows> rows) {
      (*answers)[id] = rows.ok() ? std::move(*rows)
                                 : MemberClients::Rows{Value::map({{"error", Value::string(rows.error().message)}})};
      if (answers->size() == all) done(std::move(*answers));
    };
    if (health.health == replication::Health::kAway) {
      take(Error{ErrorCode::kUnavailable, "it is away"});
    } else {
      clients.collect(health.member.id, kListOnMember, {{"own", Value::string(kListOnMember)}}, std::move(take));
    }
  }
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
    answers.ok() ? done(transaction_rows(*answers, *procedure)) : done(answers.error());
  };
  if (call.procedure->name == kListTransactions)
    return list_transactions(*clients, setting.services->replica.health(), answered);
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
