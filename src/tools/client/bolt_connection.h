#pragma once

// One blocking connection that speaks Bolt 6.1 (neo4j.com/docs/bolt). After any error it is of no further use.

#include <deque>
#include <functional>
#include <memory>
#include <string>

#include "env/posix/client_socket.h"
#include "graph/value/value.h"
#include "server/bolt/framing.h"

namespace graft::tools {

// Receives a row. Rows cannot hold nodes, relationships or paths: return their parts. An error ends the statement.
using RowHandler = std::function<Status(const graph::List&)>;

class BoltConnection {
 public:
  static Result<std::unique_ptr<BoltConnection>> open(const env::Address& address, env::ClientTls tls,
                                                      const env::ClientCertificate& own);

  // Sends a request (server::encode_request) and returns the metadata of its SUCCESS. A FAILURE becomes the server's
  // error; a lost connection is kUnavailable.
  Result<graph::Value> ask(std::string_view name, const graph::List& fields = {}, const RowHandler& on_row = {});
  bool is_lost() const { return lost_; }

 private:
  BoltConnection(env::Address address, std::unique_ptr<env::ClientSocket> socket);
  Result<std::string> next_message();
  Error lose(const Error& reason);

  const env::Address address_;
  const std::unique_ptr<env::ClientSocket> socket_;
  server::MessageReader reader_;
  std::deque<std::string> messages_;  // received, not yet handled
  bool lost_ = false;
};

}  // namespace graft::tools
