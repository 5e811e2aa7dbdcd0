#include "server/session/routing_table.h"

#include <algorithm>

#include "env/transport.h"
#include "graph/access/access_rights.h"

namespace graft::server {
namespace {

using graph::List;
using graph::Map;
using graph::Value;

Value role(const char* name, List addresses) {
  Map map;
  map.emplace_back("role", Value::string(name));
  map.emplace_back("addresses", Value::list(std::move(addresses)));
  return Value::map(std::move(map));
}

}  // namespace

Value routing_table(const replication::ReplicaStatus& status, const std::string& own_address,
                    const std::string& database, int64_t seconds_to_live) {
  List writers, readers, routers;
  for (const replication::Member& member : status.members) {
    const auto among = [&member](const std::vector<raft::MemberId>& ids) {
      return std::binary_search(ids.begin(), ids.end(), member.id);
    };
    if (among(status.unreachable) || among(status.unfilled)) continue;
    Value address =
        Value::string(own_address.empty() ? env::Address{member.ip, member.bolt_port}.to_string() : own_address);
    (member.id == status.leader ? writers : readers).push_back(address);
    routers.push_back(std::move(address));
  }
  if (readers.empty()) readers = writers;
  Map table;
  table.emplace_back("ttl", Value::integer(seconds_to_live));
  table.emplace_back("db", Value::string(database.empty() ? graph::kGraphName : database));
  table.emplace_back("servers", Value::list({role("WRITE", std::move(writers)), role("READ", std::move(readers)),
                                             role("ROUTE", std::move(routers))}));
  return Value::map(std::move(table));
}

}  // namespace graft::server
