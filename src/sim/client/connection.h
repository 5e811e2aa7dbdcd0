#pragma once

// A simulated client's Bolt connection.

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "env/transport.h"
#include "server/bolt/conversation.h"
#include "sim/scheduler.h"

namespace graft::sim {

using Rows = std::vector<graph::List>;

// The answer to one request.
struct Response {
  Rows rows;  // a row that contains a node, relationship or path is left empty
  server::BoltReply summary;
};

class ClientConnection final : public env::ConnectionHandler, public std::enable_shared_from_this<ClientConnection> {
 public:
  // An error means that the connection is lost. The server may have carried out any of the requests.
  using Answered = std::function<void(Result<std::vector<Response>>)>;

  explicit ClientConnection(SimScheduler& scheduler);
  void connect(env::Transport& transport, const env::Address& address);
  bool is_lost() const { return lost_; }
  void abort();                                                         // does not call back
  std::string take_received() { return std::exchange(received_, {}); }  // all bytes since the last call

  // Sends the requests together, and calls back when all have been answered. One exchange at a time. Like a driver, it
  // gives up on a server that is silent for longer than its keep-alives allow.
  void exchange(const std::vector<std::string>& requests, Answered done);

  void on_data(std::string_view bytes) override;
  void on_closed(const Error& reason) override { lose(reason); }

 private:
  void lose(const Error& reason);
  void watch_silence();

  SimScheduler& scheduler_;
  server::BoltConversation conversation_;
  std::shared_ptr<env::Connection> connection_;  // null: not connected yet, or lost
  bool lost_ = false;
  bool watching_ = false;
  Duration silent_since_{0};
  std::string received_;

  // The exchange under way.
  Answered done_;
  size_t requests_ = 0;
  std::vector<Response> responses_;
  Rows rows_;  // the rows received for the next response
};

}  // namespace graft::sim
