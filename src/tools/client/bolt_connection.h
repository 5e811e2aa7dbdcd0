#pragma once

// One blocking connection that speaks Bolt 6.1 (neo4j.com/docs/bolt). After any error it is of no further use.

#include <functional>
#include <memory>
#include <string>

#include "env/posix/client_socket.h"
#include "server/bolt/conversation.h"

namespace graft::tools {

// Receives a row. Rows cannot hold nodes, relationships or paths: return their parts. An error ends the statement.
using RowHandler = std::function<Status(const graph::List&)>;

class BoltConnection {
 public:
  static Result<std::unique_ptr<BoltConnection>> open(const env::Address& address, env::ClientTls tls,
                                                      const env::ClientCertificate& own);

  // Sends a request (server::bolt_request) and returns its SUCCESS. A FAILURE becomes the server's error; a lost
  // connection is kUnavailable.
  Result<server::BoltReply> ask(std::string_view request, const RowHandler& on_row = {});
  bool is_lost() const { return lost_; }

 private:
  BoltConnection(env::Address address, std::unique_ptr<env::ClientSocket> socket)
      : address_(std::move(address)), socket_(std::move(socket)) {}
  Status receive();
  Error lose(const Error& reason);

  const env::Address address_;
  const std::unique_ptr<env::ClientSocket> socket_;
  server::BoltConversation talk_{{6, 1}};
  bool lost_ = false;
};

}  // namespace graft::tools
