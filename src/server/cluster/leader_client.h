#pragma once

// Server-side routing: forwards requests to the leader for a client that does no routing itself. Requests and replies
// pass through unchanged, under the client's own login. Io role.

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "env/kept_secret.h"
#include "server/bolt/remote_client.h"
#include "server/statement/statement.h"

namespace graft::server {

// The client's login messages.
struct ClientLogin {
  BoltVersion version;
  env::KeptSecret hello, logon;  // before Bolt 5.1 there is no LOGON
};

class LeaderClient : public std::enable_shared_from_this<LeaderClient> {
 public:
  struct Answer {
    enum class Then : uint8_t {
      kOpen,       // a result or a transaction
      kOver,       // nothing is open any more
      kFailed,     // until a RESET
      kLeadsHere,  // nothing was done: this member leads now, and message is the request
    };
    std::string message;  // for the client
    Then then = Then::kOpen;
  };
  // An error means that the leader did not reply.
  using Answered = std::function<void(Result<Answer>)>;

  // client: "address:port". on_record: receives each RECORD that precedes a reply.
  LeaderClient(std::shared_ptr<const StatementServices> services, std::string client, ClientLogin login,
               std::function<void(std::string_view)> on_record);
  ~LeaderClient();  // disconnects, which cancels any running work

  // Forwards the RUN or BEGIN that starts a statement or transaction. Tries for a few seconds to find the leader.
  void begin(std::string request, Answered done);
  // Forwards a later request of that statement or transaction.
  void ask(std::string request, Answered done);
  // Ends the open result or transaction. A request in flight gets its reply soon.
  void reset();
  void pause_reading(bool pause);
  // Call periodically. Gives up on a leader that has gone silent.
  void sweep(env::Duration now);

 private:
  bool is_connected() const { return remote_ != nullptr && !remote_->has_ended(); }
  void find_leader();
  void connected(Result<std::shared_ptr<env::Connection>> connection);
  void log_in(const env::KeptSecret& message, std::function<void()> then);
  void send();
  void take_answer(Result<std::string> message);
  void try_again(const Error& why);
  void finish(Result<Answer> answer);

  const std::shared_ptr<const StatementServices> services_;
  const std::string client_;
  const ClientLogin login_;
  const std::function<void(std::string_view)> on_record_;

  std::shared_ptr<RemoteBoltClient> remote_;  // null: no connection
  raft::MemberId leader_ = 0;                 // the member it is connected to
  bool clean_ = true;                         // nothing is open there, or a RESET is on its way

  // The request in flight.
  std::string request_;
  Answered done_;
  bool begins_ = false;  // it is sent again if it had no effect
  env::Duration deadline_{0};
  bool in_transaction_ = false;  // since BEGIN
};

}  // namespace graft::server
