#pragma once

// A client connection that one member forwards to another (Purpose::kClient) as raw bytes, without frames. At both
// ends, code on the io role sees an ordinary connection. This class bridges the member transport and that role.

#include <atomic>
#include <memory>
#include <string>

#include "base/mutex.h"
#include "env/member_transport.h"
#include "env/task_runner.h"

namespace graft::replication {

class ClientStream final : public env::Connection,
                           public env::ConnectionHandler,
                           public std::enable_shared_from_this<ClientStream> {
 public:
  // The client of a stream that is opened ahead, which saves the round trips of TCP, TLS and the greeting.
  static constexpr const char* kSpare = "spare";

  // client: the client's "address:port". io must outlive the stream.
  ClientStream(env::TaskRunner& io, std::string client) : io_(&io), client_(std::move(client)) {}

  // Gives an open spare to a client, and sends the client's address as a line. Returns false if the spare has closed.
  // Call on the transport's role.
  bool try_claim(env::TaskRunner& io, const std::string& client, std::shared_ptr<env::ConnectionHandler> handler);

  // The handler is called on the io role. Call before open().
  void set_handler(std::shared_ptr<env::ConnectionHandler> handler);
  // Gets the handler from `accept`, on the io role, before any data arrives. Without a handler the stream closes.
  void accept(env::Transport::Accept accept);
  // Call once, before any data arrives. Null: the connection has already closed.
  void open(std::shared_ptr<env::MemberConnection> connection);

  // ---- env::Connection
  void send(std::string bytes) override;
  size_t unsent_bytes() const override;
  void pause_reading() override { pause(true); }
  void resume_reading() override { pause(false); }
  void close() override;
  void abort() override;
  std::string peer() const override;

  // ---- env::ConnectionHandler: from the members' transport
  void on_data(std::string_view bytes) override;
  void on_sent() override;
  void on_closed(const Error& reason) override;

 private:
  static constexpr size_t kMaxUndelivered = 1 << 20;

  std::shared_ptr<env::ConnectionHandler> handler() const;
  std::shared_ptr<env::MemberConnection> connection() const;
  void serve(const env::Transport::Accept& accept);
  std::string_view take_address(std::string_view bytes);
  void deliver(std::string bytes);
  void pause(bool paused);
  void steer() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  std::atomic<env::TaskRunner*> io_;
  env::Transport::Accept accept_;  // io role; of a spare, until the client is known
  std::string address_;            // io role; the part of that line that has arrived
  mutable Mutex mutex_;
  std::string client_ ABSL_GUARDED_BY(mutex_);
  std::shared_ptr<env::MemberConnection> connection_ ABSL_GUARDED_BY(mutex_);
  std::shared_ptr<env::ConnectionHandler> handler_ ABSL_GUARDED_BY(mutex_);  // null at the end
  std::weak_ptr<env::ConnectionHandler> closing_ ABSL_GUARDED_BY(mutex_);  // the handler, until it is told of the close
  size_t undelivered_ ABSL_GUARDED_BY(mutex_) = 0;                         // bytes on their way to the io role
  bool handler_pauses_ ABSL_GUARDED_BY(mutex_) = false;
  bool paused_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace graft::replication
