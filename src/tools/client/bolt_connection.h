#pragma once

// One blocking connection that speaks Bolt 4.4 to 6.1 (neo4j.com/docs/bolt). After any error it is of no further use.

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "env/posix/client_socket.h"
#include "server/bolt/conversation.h"

namespace graft::tools {

// Receives a RECORD message as it came. An error ends the statement.
using RecordHandler = std::function<Status(std::string_view message)>;

class BoltConnection {
 public:
  static Result<std::unique_ptr<BoltConnection>> open(const env::Address& address, env::ClientTls tls,
                                                      const env::ClientCertificate& own);

  // No user: the server's first, admin or neo4j. A token, unless it is empty, takes the place of both.
  Status log_in(const std::string& user, const std::string& password, const std::string& token = {});
  const std::string& user() const { return user_; }
  bool is_graft() const { return is_graft_; }
  bool is_tugraph() const { return is_tugraph_; }
  // Early releases of Neo4j 4.4 send a date-time in a named zone without its offset.
  bool sends_instants() const { return sends_instants_; }

  // Sends a request (server::bolt_request) and returns its SUCCESS. A FAILURE becomes the server's error; a lost
  // connection is kUnavailable.
  Result<server::BoltReply> ask(std::string_view request, const RecordHandler& on_record = {});
  // The two halves of ask(). Replies come in the order of the requests.
  Status send(std::string_view request);
  Result<server::BoltReply> read_reply(const RecordHandler& on_record = {});
  bool is_lost() const { return lost_; }

 private:
  BoltConnection(env::Address address, std::unique_ptr<env::ClientSocket> socket)
      : address_(std::move(address)), socket_(std::move(socket)) {}
  Status shake_hands();
  Status receive();
  Error lose(const Error& reason);

  const env::Address address_;
  const std::unique_ptr<env::ClientSocket> socket_;
  server::BoltVersion version_;
  server::MessageReader reader_;
  std::vector<std::string> replies_;
  size_t next_reply_ = 0;
  std::string user_;
  int silences_ = 1;  // how often the socket's timeout may pass before the connection counts as lost
  bool is_graft_ = false, is_tugraph_ = false, sends_instants_ = true, lost_ = false;
};

}  // namespace graft::tools
