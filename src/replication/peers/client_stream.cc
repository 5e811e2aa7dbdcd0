#include "replication/peers/client_stream.h"

#include <utility>

#include "base/secret.h"
#include "env/printable.h"

namespace graft::replication {

void ClientStream::set_handler(std::shared_ptr<env::ConnectionHandler> handler) {
  MutexLock lock(mutex_);
  handler_ = std::move(handler);
}

bool ClientStream::try_claim(env::TaskRunner& io, const std::string& client,
                             std::shared_ptr<env::ConnectionHandler> handler) {
  {
    MutexLock lock(mutex_);
    GRAFT_CHECK(client_ == kSpare && handler_ == nullptr);
    if (connection_ == nullptr) return false;
    io_ = &io;
    client_ = client;
    handler_ = std::move(handler);
  }
  send(client + '\n');
  return true;
}

std::string ClientStream::peer() const {
  MutexLock lock(mutex_);
  return client_;
}

void ClientStream::accept(env::Transport::Accept accept) {
  io_.load()->post([self = shared_from_this(), accept = std::move(accept)] {
    if (self->peer() == kSpare) self->accept_ = accept;
    else self->serve(accept);
  });
}

void ClientStream::serve(const env::Transport::Accept& accept) {
  std::shared_ptr<env::ConnectionHandler> handler = accept(shared_from_this());
  handler == nullptr ? abort() : set_handler(std::move(handler));
}

// Returns the bytes that follow the address.
std::string_view ClientStream::take_address(std::string_view bytes) {
  const size_t end = bytes.find('\n');
  address_ = env::printable(address_.append(bytes.substr(0, end)));  // which limits the length too
  if (end == std::string_view::npos) return {};
  {
    MutexLock lock(mutex_);
    client_ = address_;
  }
  serve(std::exchange(accept_, nullptr));
  return bytes.substr(end + 1);
}

void ClientStream::open(std::shared_ptr<env::MemberConnection> connection) {
  if (connection == nullptr) return on_closed({ErrorCode::kUnavailable, "connection closed by the peer"});
  MutexLock lock(mutex_);
  connection_ = std::move(connection);
}

std::shared_ptr<env::ConnectionHandler> ClientStream::handler() const {
  MutexLock lock(mutex_);
  return handler_ != nullptr ? handler_ : closing_.lock();
}

std::shared_ptr<env::MemberConnection> ClientStream::connection() const {
  MutexLock lock(mutex_);
  return connection_;
}

// ---- to the other member

void ClientStream::send(std::string bytes) {
  if (const auto open = connection()) open->send(std::move(bytes));
}

size_t ClientStream::unsent_bytes() const {
  const auto open = connection();
  return open == nullptr ? 0 : open->unsent_bytes();
}

void ClientStream::close() {
  if (const auto open = connection()) open->close();
  on_closed({ErrorCode::kCancelled, "connection closed"});
}

void ClientStream::abort() {
  if (const auto open = connection()) open->abort();
  on_closed({ErrorCode::kCancelled, "connection aborted"});
}

// ---- from the other member

void ClientStream::on_data(std::string_view bytes) {
  {
    MutexLock lock(mutex_);
    undelivered_ += bytes.size();
    steer();
  }
  io_.load()->post(
      [self = shared_from_this(), copy = std::string(bytes)]() mutable { self->deliver(std::move(copy)); });
}

void ClientStream::deliver(std::string bytes) {
  GRAFT_CHECK(io_.load()->is_current());
  const size_t size = bytes.size();
  const std::string_view data = accept_ != nullptr ? take_address(bytes) : bytes;
  if (const auto to = handler(); to != nullptr && !data.empty()) to->on_data(data);
  wipe(&bytes);  // may contain a password
  MutexLock lock(mutex_);
  undelivered_ -= size;
  steer();
}

void ClientStream::on_sent() {
  io_.load()->post([self = shared_from_this()] {
    if (const auto to = self->handler()) to->on_sent();
  });
}

// Handler and connection refer to each other: the task that reports the close owns the handler, so that nothing leaks
// if the task never runs. The bytes that were received before are delivered first.
void ClientStream::on_closed(const Error& reason) {
  std::shared_ptr<env::ConnectionHandler> to;
  {
    MutexLock lock(mutex_);
    to = std::exchange(handler_, nullptr);
    if (to != nullptr) closing_ = to;
    connection_ = nullptr;
  }
  if (to == nullptr) return;
  io_.load()->post([self = shared_from_this(), to = std::move(to), reason] {
    {
      MutexLock lock(self->mutex_);
      self->closing_.reset();
    }
    to->on_closed(reason);
  });
}

void ClientStream::pause(bool paused) {
  MutexLock lock(mutex_);
  handler_pauses_ = paused;
  steer();
}

void ClientStream::steer() {
  const bool pause = handler_pauses_ || undelivered_ > kMaxUndelivered;
  if (connection_ == nullptr || pause == paused_) return;
  paused_ = pause;
  pause ? connection_->pause_reading() : connection_->resume_reading();
}

}  // namespace graft::replication
