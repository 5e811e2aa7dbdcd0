#pragma once

// The server's Bolt client for a connection to another member. Forwards messages unchanged. Io role.

#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "env/clock.h"
#include "env/task_runner.h"
#include "env/transport.h"
#include "server/bolt/conversation.h"

namespace graft::server {

class RemoteBoltClient final : public env::ConnectionHandler {
 public:
  // Receives the final reply to a request. kUnavailable: the connection closed first.
  using Answered = std::function<void(Result<std::string>)>;

  // on_record: receives each RECORD that precedes a reply, and each note (continuation.h).
  RemoteBoltClient(BoltVersion version, const env::TaskRunner& io, const env::Clock& clock,
                   std::function<void(std::string_view)> on_record)
      : talk_(version), io_(io), clock_(clock), on_record_(std::move(on_record)) {}

  // Requests made before flush() are pipelined after the handshake.
  void open(std::shared_ptr<env::Connection> connection);
  void ask(std::string_view request, Answered done);
  void tell(std::string_view message) { talk_.send(message); }  // a message that gets no reply
  void flush();
  // No callback follows. Destructors call it, so its role is not checked.
  void hang_up();
  bool has_ended() const { return connection_ == nullptr; }
  void pause_reading(bool pause);
  void set_on_record(std::function<void(std::string_view)> on_record) { on_record_ = std::move(on_record); }
  bool is_idle() const { return !has_ended() && answers_.empty() && !paused_; }
  // How long the peer has been silent while a reply is pending and reading is not paused.
  env::Duration silence(env::Duration now) const {
    return answers_.empty() || paused_ ? env::Duration(0) : now - last_heard_;
  }

 private:
  void on_data(std::string_view bytes) override;
  void on_closed(const Error& reason) override;
  void end(const std::string& why);

  BoltConversation talk_;
  const env::TaskRunner& io_;
  const env::Clock& clock_;
  std::function<void(std::string_view)> on_record_;
  std::shared_ptr<env::Connection> connection_;
  std::deque<Answered> answers_;  // awaited, in order
  env::Duration last_heard_{0};
  bool paused_ = false;
};

}  // namespace graft::server
