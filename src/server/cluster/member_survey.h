#pragma once

// For procedures that ask every member the same question, under the caller's login. Io role.

#include <functional>
#include <map>

#include "server/cluster/member_clients.h"
#include "server/statement/server_call.h"

namespace graft::server {

using RowsByMember = std::map<raft::MemberId, MemberClients::Rows>;

// A member that cannot be asked gets one row, whose column `error` says why.
void ask_all_members(MemberClients& clients, const std::vector<replication::MemberHealth>& members,
                     std::string_view statement, const graph::Map& parameters,
                     const std::function<void(Result<RowsByMember>)>& done);

// Arranges the answers in the procedure's columns, and fills the column `node_id`.
ServerCallHandler::Rows rows_of_members(const RowsByMember& answers, const cypher::ProcedureInfo& procedure);

}  // namespace graft::server
