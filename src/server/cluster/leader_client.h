#pragma once

// Server-side routing: forwards requests to the leader for a client that does no routing itself. Requests and replies
// pass through unchanged, under the client's own login. Requests that the client has sent together travel together, so
// they cost one round trip. Io role.

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "env/kept_secret.h"
#include "server/bolt/remote_client.h"
#include "server/cluster/leader_pool.h"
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

  using Listener = std::function<void(std::string_view)>;
  using Requests = std::deque<std::string>;
  static constexpr env::Duration kPatience = std::chrono::seconds(10);

  // client: "address:port". on_record: see RemoteBoltClient. on_reply: receives the replies of a call that are not its
  // last. A FAILURE is the last, since the leader ignores the further requests.
  LeaderClient(std::shared_ptr<const StatementServices> services, std::string client, ClientLogin login,
               Listener on_record, Listener on_reply);
  ~LeaderClient();  // disconnects, which cancels any running work
  // Takes connections from the pool, and release() puts them there. password_stamp: of the client's login.
  void use_pool(std::shared_ptr<LeaderPool> pool, uint64_t password_stamp);
  void release();  // the client has left

  struct Start {
    env::Duration patience = kPatience;  // to find a leader that takes the request, beyond the time of a failover
    bool reads_only = false;             // so a lost connection leaves no outcome unknown
    std::string continuation = {};       // the message that precedes a BEGIN; may be empty
  };
  // The client's further requests. Those that certainly belong to the same statement or transaction are sent along.
  struct Queued {
    const Requests& requests;
    size_t most;
  };
  // Forwards the RUN or BEGIN that starts a statement or transaction.
  void begin(std::string request, Queued queued, Start start, Answered done);
  // Forwards later requests of that statement or transaction.
  void ask(std::string request, Queued queued, Answered done);
  // Ends a transaction that has only read, without waiting for the reply. Returns false, and does nothing, if the
  // connection has to be idle soon for the pool.
  bool try_commit_unheard();
  raft::MemberId leader() const { return leader_; }  // of the last statement or transaction
  // Ends the open result or transaction. A request in flight gets its reply soon.
  void reset();
  void pause_reading(bool pause);
  bool has_unread_rows() const { return !clean_ && has_more_; }
  // Call periodically. Gives up on a leader that has gone silent.
  void sweep(env::Duration now);

 private:
  bool is_connected() const { return remote_ != nullptr && !remote_->has_ended(); }
  void find_leader();
  void connected(Result<std::shared_ptr<env::Connection>> connection);
  void log_in(const env::KeptSecret& message, bool is_last);
  void take_requests(std::string first, Queued queued);
  void send();
  void take_answer(Result<std::string> message);
  void lose_connection(const Error& why, bool was_sent);
  void try_again(const Error& why);
  void finish(Result<Answer> answer);

  const std::shared_ptr<const StatementServices> services_;
  const std::string client_;
  const ClientLogin login_;
  const Listener on_record_, on_reply_;
  std::shared_ptr<LeaderPool> pool_;  // may be null
  std::string pool_key_;

  std::shared_ptr<RemoteBoltClient> remote_;  // null: no connection
  raft::MemberId leader_ = 0;                 // the member it is connected to
  bool clean_ = true;                         // nothing is open there, or a RESET is on its way

  bool logged_in_ = false;

  // The requests in flight.
  Requests requests_;
  uint64_t attempt_ = 0;  // replies to an earlier attempt are dropped
  Start start_;
  Answered done_;
  bool has_more_ = false;  // the last answer has left a result open
  bool begins_ = false;    // it is sent again if it had no effect
  env::Duration deadline_{0}, sent_at_{0};
  bool in_transaction_ = false;  // since BEGIN
};

}  // namespace graft::server
