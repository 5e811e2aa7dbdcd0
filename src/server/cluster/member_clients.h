#pragma once

// Runs statements on other members, for a client and under that client's login.

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "cypher/query.h"
#include "server/cluster/member_link.h"

namespace graft::server {

// One session's connections. They stay open, so that a client logs in only once for repeated requests. A worker takes
// the rows of OtherMembers::run as it needs them; all else is for the io role.
class MemberClients final : public cypher::OtherMembers, public std::enable_shared_from_this<MemberClients> {
 public:
  using Rows = std::vector<graph::Value>;  // maps, by column
  using Done = std::function<void(Result<Rows>)>;

  // client: "address:port". impersonated_user: empty for none.
  MemberClients(std::shared_ptr<const StatementServices> services, std::string client, ClientLogin login,
                std::string_view impersonated_user);
  ~MemberClients() override;

  std::vector<uint64_t> ids() const override;
  std::unique_ptr<cypher::MemberRows> run(uint64_t member, std::string_view database, std::string_view text,
                                          graph::Map parameters) override;

  // For the server's own short statements, which run in `system`, after the bookmark. Calls back within a few seconds,
  // never from inside this call, and not after hang_up().
  void collect(raft::MemberId member, std::string_view text, graph::Map parameters, Done done,
               std::string_view bookmark = {});
  // The client has left: lets go of the connections.
  void hang_up();

 private:
  std::shared_ptr<MemberLink> link_to(raft::MemberId member);

  const std::shared_ptr<const StatementServices> services_;
  const std::string client_;
  const ClientLogin login_;
  graph::Map options_;  // of each request
  std::map<raft::MemberId, std::vector<std::shared_ptr<MemberLink>>> links_;
  bool hung_up_ = false;
};

}  // namespace graft::server
