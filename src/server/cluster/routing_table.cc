#include "server/cluster/routing_table.h"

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

Value routing_table(const replication::ReplicaStatus& status, const replication::Routes& routes,
                    const std::string& own_address, const std::string& database, int64_t seconds_to_live) {
  const auto addresses = [&](const std::vector<raft::MemberId>& ids) {
    List list;
    for (const raft::MemberId id : ids) {
      const replication::Member& member = *replication::find_member(status.members, id);
      list.push_back(Value::string(own_address.empty() ? advertised_address(member, status.advertised) : own_address));
    }
    return list;
  };
  Map table;
  table.emplace_back("ttl", Value::integer(seconds_to_live));
  table.emplace_back("db", Value::string(database));
  table.emplace_back("servers",
                     Value::list({role("WRITE", addresses(routes.writers)), role("READ", addresses(routes.readers)),
                                  role("ROUTE", addresses(routes.routers))}));
  return Value::map(std::move(table));
}

}  // namespace graft::server
