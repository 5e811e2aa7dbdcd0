#pragma once

// A client connection that one member forwards to another (Purpose::kClient) as raw bytes, without frames. At both
// ends, code on the io role sees an ordinary connection. This class bridges the member transport and that role.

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
  // client: the client's "address:port". io must outlive the stream.
  ClientStream(env::TaskRunner& io, std::string client) : io_(io), client_(std::move(client)) {}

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
  std::string peer() const override { return client_; }

  // ---- env::ConnectionHandler: from the members' transport
  void on_data(std::string_view bytes) override;
  void on_sent() override;
  void on_closed(const Error& reason) override;

 private:
  static constexpr size_t kMaxUndelivered = 1 << 20;

  std::shared_ptr<env::ConnectionHandler> handler() const;
  std::shared_ptr<env::MemberConnection> connection() const;
  void deliver(std::string bytes);
  void pause(bool paused);
  void steer() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  env::TaskRunner& io_;
  const std::string client_;
  mutable Mutex mutex_;
  std::shared_ptr<env::MemberConnection> connection_ ABSL_GUARDED_BY(mutex_);
  std::shared_ptr<env::ConnectionHandler> handler_ ABSL_GUARDED_BY(mutex_);  // null at the end
  std::weak_ptr<env::ConnectionHandler> closing_ ABSL_GUARDED_BY(mutex_);  // the handler, until it is told of the close
  size_t undelivered_ ABSL_GUARDED_BY(mutex_) = 0;                         // bytes on their way to the io role
  bool handler_pauses_ ABSL_GUARDED_BY(mutex_) = false;
  bool paused_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace graft::replication
