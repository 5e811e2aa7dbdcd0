#pragma once

// An in-process Bolt client for requests that arrive over another protocol. Its session sees an ordinary connection:
// logins, privileges, limits, bookmarks, retries and SHOW TRANSACTIONS work as in Bolt. Io role.

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "env/task_runner.h"
#include "env/transport.h"
#include "graph/value/value.h"

namespace graft::server {

class LocalBoltClient {
 public:
  // Creates the session for a connection. Returns null if the server is at capacity.
  using Accept = std::function<std::shared_ptr<env::ConnectionHandler>(std::shared_ptr<env::Connection>)>;

  // Speaks Bolt 5.4. peer: the real client, as "address:port".
  LocalBoltClient(env::TaskRunner& io, const Accept& accept, std::string peer, env::WebHeaders headers = {});
  ~LocalBoltClient();  // disconnects, which cancels any running work
  LocalBoltClient(const LocalBoltClient&) = delete;
  LocalBoltClient& operator=(const LocalBoltClient&) = delete;

  // Called when replies arrive or the session disconnects. Never called from within a method of this class.
  void set_listener(std::function<void()> on_answers);
  // Encodes and frames a request for ask(); see encode_request. Any thread.
  static std::string request(std::string_view name, const graph::List& fields = {});
  // Requests may be pipelined.
  void ask(std::string request);
  // Returns the replies received since the last call, chunked (framing.h). They count as unread until read_on().
  std::string take_answers();
  void read_on();
  bool has_ended() const;  // the session has hung up

 private:
  class Wire;
  const std::shared_ptr<Wire> wire_;
};

}  // namespace graft::server
