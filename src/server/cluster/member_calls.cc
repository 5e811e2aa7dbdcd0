#include "server/cluster/member_calls.h"

#include <fmt/format.h>

#include "env/host.h"

#include "server/statement/requester.h"

namespace graft::server {
namespace {

using graph::Value;
using replication::Replica;
using MemberChangeDone = std::function<void(Status)>;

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

MemberChangeDone without_rows(const ServerCallHandler::Done& done) {
  return [done](const Status& status) {
    if (status.ok()) done(ServerCallHandler::Rows());
    else done(status.error());
  };
}

// `change` either starts the change, or returns an error without calling its callback.
ServerCallHandler member_change(CallEffect effect,
                                std::function<Status(Replica&, const std::vector<Value>&, MemberChangeDone)> change) {
  auto run = [change = std::move(change)](const StatementSetting& setting, const cypher::ServerCall& call,
                                          const Statement&, const ServerCallHandler::Done& done) {
    const MemberChangeDone ended = without_rows(done);
    if (const Status begun = change(setting.services->replica, call.arguments, ended); !begun.ok()) ended(begun);
  };
  return {std::move(run), effect};
}

}  // namespace

ServerCallHandler add_member_handler(bool learner) {
  return member_change(
      CallEffect::kCommits,
      [learner](Replica& replica, const std::vector<Value>& arguments, MemberChangeDone done) -> Status {
        GRAFT_TRY_ASSIGN(replication::Member member, new_member(arguments, learner));
        replica.add_member(std::move(member), std::move(done));
        return {};
      });
}

ServerCallHandler change_address_handler() {
  return member_change(CallEffect::kCommits,
                       [](Replica& replica, const std::vector<Value>& arguments, MemberChangeDone done) -> Status {
                         GRAFT_TRY_ASSIGN(replication::Member member, new_member(arguments, false));
                         replica.change_address(std::move(member), std::move(done));
                         return {};
                       });
}

ServerCallHandler remove_member_handler() {
  auto run = [](const StatementSetting& setting, const cypher::ServerCall& call, const Statement& statement,
                const ServerCallHandler::Done& done) {
    const Result<uint64_t> id = member_id(call.arguments[0]);
    if (!id.ok()) return done(id.error());
    setting.services->replica.remove_member(*id, call.arguments[1].as_boolean(),
                                            requester_of(setting, statement).interruption, without_rows(done));
  };
  return {std::move(run), CallEffect::kHandsOver};
}

ServerCallHandler transfer_leadership_handler() {
  return member_change(CallEffect::kHandsOver,
                       [](Replica& replica, const std::vector<Value>& arguments, MemberChangeDone done) -> Status {
                         GRAFT_TRY_ASSIGN(const uint64_t id, member_id(arguments[0]));
                         replica.transfer_leadership(id, std::move(done));
                         return {};
                       });
}

ServerCallHandler hold_format_handler(bool held) {
  return member_change(CallEffect::kCommits,
                       [held](Replica& replica, const std::vector<Value>&, MemberChangeDone done) -> Status {
                         replica.hold_format(held, std::move(done));
                         return {};
                       });
}

}  // namespace graft::server
