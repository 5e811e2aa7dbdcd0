#pragma once

// Forwards an HTTP request to the member that owns the request's transaction, on an authenticated connection between
// the members. The owner checks the login, and only then does this member read the request's body. Io role.

#include <deque>
#include <functional>
#include <map>
#include <memory>

#include "env/http_reader.h"
#include "replication/replica.h"
#include "server/http/http_exchange.h"
#include "server/http/running_requests.h"
#include "server/http/transaction_ids.h"

namespace graft::server {

class HttpForwarder : public std::enable_shared_from_this<HttpForwarder> {
 public:
  struct Request {
    raft::MemberId owner = 0;
    bool commits = false;
    std::shared_ptr<RunningRequests> running;  // counts the request after the owner has accepted the login
    std::function<void(const Error&)> fail;    // answers the client in its API's format
  };

  HttpForwarder(env::TaskRunner& io, const env::Clock& clock, replication::Replica& replica)
      : io_(io), clock_(clock), replica_(replica) {}

  MemberIds members() const;
  std::shared_ptr<HttpResponder> forward(Request request, const env::HttpReader& head, HttpReply& reply);
  // Refuses new requests. Calls back when the current requests have ended, or at the monotonic `deadline`.
  void drain(env::Duration deadline, const std::function<void()>& done);

 private:
  class Exchange;
  struct ConnectQueue {
    size_t attempts = 0;  // an attempt goes on after its client has left
    std::deque<std::weak_ptr<Exchange>> waiting;
  };

  void connect_waiting(raft::MemberId owner);

  env::TaskRunner& io_;
  const env::Clock& clock_;
  replication::Replica& replica_;
  std::map<raft::MemberId, ConnectQueue> connecting_;
  size_t exchanges_ = 0;
  bool draining_ = false;
};

}  // namespace graft::server
