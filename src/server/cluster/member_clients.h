#pragma once

// Runs the server's own short statements on any member, for a client and under that client's login. Io role.

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "server/cluster/member_link.h"

namespace graft::server {

// One session's connections. They stay open, so that a client logs in only once for repeated requests.
class MemberClients {
 public:
  using Rows = std::vector<graph::Value>;  // maps, by column
  using Done = std::function<void(Result<Rows>)>;

  // client: "address:port".
  MemberClients(std::shared_ptr<const StatementServices> services, std::string client, ClientLogin login)
      : services_(std::move(services)), client_(std::move(client)), login_(std::move(login)) {}

  // Calls back within a few seconds, never from inside this call. Does not call back if this object is destroyed, or if
  // the member is sent another statement before it replies. The statement runs in `system`, after the bookmark.
  void run(raft::MemberId member, std::string_view text, graph::Map parameters, Done done,
           std::string_view bookmark = {});

 private:
  const std::shared_ptr<const StatementServices> services_;
  const std::string client_;
  const ClientLogin login_;
  std::map<raft::MemberId, std::shared_ptr<MemberLink>> links_;
};

}  // namespace graft::server
