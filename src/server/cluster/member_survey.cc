#include "server/cluster/member_survey.h"

namespace graft::server {

using graph::Value;

ServerCallHandler::Rows rows_of_members(const RowsByMember& answers, const cypher::ProcedureInfo& procedure) {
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

void ask_all_members(MemberClients& clients, const std::vector<replication::MemberHealth>& members,
                     std::string_view statement, const graph::Map& parameters,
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
      clients.collect(health.member.id, statement, parameters, std::move(take));
    }
  }
}

}  // namespace graft::server
