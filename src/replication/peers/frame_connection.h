#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <span>
#include <string>

#include <absl/container/inlined_vector.h>

#include "base/mutex.h"
#include "env/member_transport.h"
#include "env/task_runner.h"
#include "replication/peers/client_stream.h"
#include "replication/peers/peer_transport.h"

namespace graft::replication {

// Frames over a connection. The io role splits and checks the bytes; the raft role gets the frames, in order. When too
// many wait for delivery, reading pauses.
class FrameConnection final : public FrameChannel,
                              public env::ConnectionHandler,
                              public std::enable_shared_from_this<FrameConnection> {
 public:
  FrameConnection(env::TaskRunner& raft_role, size_t max_undelivered_bytes)
      : raft_role_(raft_role), max_undelivered_bytes_(max_undelivered_bytes) {}

  void attach(std::shared_ptr<env::MemberConnection> connection);  // io role, before any data
  // The other side is a member: it may send large frames, and many of them.
  void trust() { trusted_ = true; }
  void keep_buffers();  // see env::MemberConnection
  // Whether large frames should be compressed: the other side can read them, and is far enough away to repay the time.
  void set_compression(bool on) { compresses_ = on; }
  bool compresses() const { return compresses_; }
  // parts: see compress_body.
  void send_compressed(FrameType type, std::string_view body, std::span<const std::string_view> parts);
  // Whether any bytes have arrived since the last call, even if they complete no frame.
  bool has_received_bytes() { return received_bytes_.exchange(false); }
  // Raft role. `drained` is called whenever the send queue has become empty, but only while that queue is watched.
  void set_drained(std::function<void()> drained) { drained_ = std::move(drained); }
  void watch_queue(bool on);  // any role
  // Closes at once, from our side: no callback follows.
  void abort();
  // As if the other side had closed, with this reason.
  void fail(const Error& reason);
  // Routes all further input to the stream. Call before the peer sends anything beyond the frames already handled.
  void hand_over(const std::shared_ptr<ClientStream>& stream);
  std::string peer() const;
  std::string peer_key() const;  // see env::MemberConnection

  void send(FrameType type, std::string_view body) override;
  size_t unsent_bytes() const override;
  void set_handler(std::function<void(Frame)> on_frame, std::function<void(const Error&)> on_closed) override;
  void close() override;

 private:
  using Frames = absl::InlinedVector<Frame, 1>;

  void on_data(std::string_view bytes) override;
  void on_sent() override;
  void on_closed(const Error& reason) override;
  void deliver(Frames frames, size_t bytes);
  void report_drained();
  void finish(const Error& reason);
  std::shared_ptr<env::MemberConnection> connection() const;
  std::shared_ptr<ClientStream> stream() const;

  env::TaskRunner& raft_role_;
  const size_t max_undelivered_bytes_;
  std::atomic<bool> trusted_{false}, compresses_{false}, received_bytes_{false};
  std::atomic<size_t> undelivered_bytes_{0};
  std::atomic<bool> reading_paused_{false};

  mutable Mutex mutex_;
  std::shared_ptr<env::MemberConnection> connection_ ABSL_GUARDED_BY(mutex_);
  std::shared_ptr<ClientStream> stream_ ABSL_GUARDED_BY(mutex_);  // after hand_over
  bool watches_queue_ ABSL_GUARDED_BY(mutex_) = false;

  FrameReader reader_;   // io role
  bool broken_ = false;  // io role

  bool finished_ = false;                                       // raft role from here on
  std::shared_ptr<const std::function<void(Frame)>> on_frame_;  // shared with a running call, which may replace it
  std::function<void(const Error&)> on_closed_;
  std::function<void()> drained_;
};

}  // namespace graft::replication
