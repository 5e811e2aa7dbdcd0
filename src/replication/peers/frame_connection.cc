#include "replication/peers/frame_connection.h"

#include <utility>
#include "replication/peers/frame_compression.h"

namespace graft::replication {

void FrameConnection::attach(std::shared_ptr<env::MemberConnection> connection) {
  MutexLock lock(mutex_);
  connection_ = std::move(connection);
}

std::shared_ptr<env::MemberConnection> FrameConnection::connection() const {
  MutexLock lock(mutex_);
  return connection_;
}

std::shared_ptr<ClientStream> FrameConnection::stream() const {
  MutexLock lock(mutex_);
  return stream_;
}

std::string FrameConnection::peer() const {
  auto c = connection();
  return c ? c->peer() : "a closed connection";
}

std::string FrameConnection::peer_key() const {
  auto c = connection();
  return c ? c->peer_key() : std::string();
}

void FrameConnection::keep_buffers() {
  if (auto c = connection()) c->keep_buffers();
}

void FrameConnection::send(FrameType type, std::string_view body) {
  if (type == FrameType::kSnapshotChunk && compresses_) return send_compressed(type, body, {&body, 1});
  if (auto c = connection()) c->send(encode_frame(type, body));
}

void FrameConnection::send_compressed(FrameType type, std::string_view body, std::span<const std::string_view> parts) {
  const std::string compressed = compress_body(body, parts);
  if (auto c = connection()) c->send(encode_frame(type, compressed.empty() ? body : compressed, !compressed.empty()));
}

size_t FrameConnection::unsent_bytes() const {
  auto c = connection();
  return c ? c->unsent_bytes() : 0;
}

void FrameConnection::set_handler(std::function<void(Frame)> on_frame, std::function<void(const Error&)> on_closed) {
  GRAFT_CHECK(raft_role_.is_current());
  on_frame_ = on_frame ? std::make_shared<const std::function<void(Frame)>>(std::move(on_frame)) : nullptr;
  on_closed_ = std::move(on_closed);
}

void FrameConnection::close() {
  finished_ = true;
  on_frame_ = nullptr;
  on_closed_ = nullptr;
  drained_ = nullptr;
  if (auto c = connection()) c->close();
}

void FrameConnection::abort() {
  auto c = connection();
  close();
  if (c) c->abort();
}

void FrameConnection::fail(const Error& reason) {
  if (auto c = connection()) c->abort();
  finish(reason);
}

void FrameConnection::hand_over(const std::shared_ptr<ClientStream>& stream) {
  GRAFT_CHECK(raft_role_.is_current());
  set_handler(nullptr, nullptr);
  MutexLock lock(mutex_);
  stream_ = stream;
  stream->open(connection_);
}

void FrameConnection::on_data(std::string_view bytes) {
  if (const auto to = stream()) return to->on_data(bytes);
  if (broken_) return;
  const bool trusted = trusted_;
  received_bytes_ = true;
  reader_.feed(bytes);
  Frames frames;
  size_t frame_bytes = 0;
  std::optional<Error> problem;
  while (!problem) {
    auto frame = reader_.next(trusted ? kMaxFrameBytes : kMaxStrangerFrameBytes);
    if (!frame.ok()) {
      problem = frame.error();
    } else if (!*frame) {
      break;
    } else {
      frame_bytes += (*frame)->body.size() + kFrameHeaderBytes;
      frames.push_back(std::move(**frame));
    }
  }
  if (!frames.empty()) {
    if ((undelivered_bytes_ += frame_bytes) > (trusted ? max_undelivered_bytes_ : kMaxStrangerFrameBytes)) {
      if (auto c = connection()) c->pause_reading();
      reading_paused_ = true;  // set after pausing: the thread that sees it resumes reading
    }
    raft_role_.post([self = shared_from_this(), frames = std::move(frames), frame_bytes]() mutable {
      self->deliver(std::move(frames), frame_bytes);
    });
  }
  if (problem) {
    broken_ = true;
    raft_role_.post([self = shared_from_this(), error = *problem] { self->fail(error); });
  }
}

void FrameConnection::deliver(Frames frames, size_t bytes) {
  GRAFT_CHECK(raft_role_.is_current());
  for (Frame& frame : frames) {
    if (finished_ || !on_frame_) break;
    const auto on_frame = on_frame_;
    (*on_frame)(std::move(frame));
  }
  if ((undelivered_bytes_ -= bytes) <= max_undelivered_bytes_ / 2 && reading_paused_.exchange(false)) {
    if (auto c = connection()) c->resume_reading();
  }
}

void FrameConnection::on_sent() {
  std::shared_ptr<ClientStream> stream;
  {
    const MutexLock lock(mutex_);
    if (stream_ == nullptr && !watches_queue_) return;
    stream = stream_;
  }
  if (stream != nullptr) return stream->on_sent();
  report_drained();
}

void FrameConnection::watch_queue(bool on) {
  {
    const MutexLock lock(mutex_);
    watches_queue_ = on;
  }
  if (on && unsent_bytes() == 0) report_drained();  // on_sent() may have come just before
}

void FrameConnection::report_drained() {
  raft_role_.post([self = shared_from_this()] {
    if (!self->finished_ && self->drained_) std::function<void()>(self->drained_)();
  });
}

void FrameConnection::on_closed(const Error& reason) {
  std::shared_ptr<ClientStream> stream;
  {
    MutexLock lock(mutex_);
    connection_ = nullptr;
    stream = std::exchange(stream_, nullptr);
  }
  if (stream != nullptr) stream->on_closed(reason);
  raft_role_.post([self = shared_from_this(), reason] { self->finish(reason); });
}

void FrameConnection::finish(const Error& reason) {
  GRAFT_CHECK(raft_role_.is_current());
  if (finished_) return;
  finished_ = true;
  auto on_closed = std::exchange(on_closed_, nullptr);
  on_frame_ = nullptr;
  drained_ = nullptr;
  if (on_closed) on_closed(reason);
}

}  // namespace graft::replication
