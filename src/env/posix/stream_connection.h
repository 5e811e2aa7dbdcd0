#pragma once

// Internal to env/posix: one TCP connection, plain or TLS.
//
//   kDetecting --first byte 0x16--> kHandshaking --> kOpen --close()--> kClosing --all sent, or 5 s--> kDraining
//        ├────────── else ─────────────────────────────^
//        └── else, if TLS is required ──> kClosing
//   between members it begins with kHandshaking
//   any state --error, end of stream, abort()--> kClosed
//
// kDraining: our side is shut down and on_closed was called; further input is read and discarded briefly, because
// closing a socket with unread bytes would make the system drop our last output. All but the send queue belongs to the
// connection's io thread.

#include <atomic>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <string>

#include "env/member_transport.h"
#include "env/posix/io_thread.h"
#include "env/posix/tls.h"

namespace graft::env {

class StreamConnection final : public MemberConnection, public std::enable_shared_from_this<StreamConnection> {
 public:
  StreamConnection(IoThread& thread, Tcp::socket socket);
  ~StreamConnection() override;

  // On the io thread. tls: null for connections that never start TLS.
  void start(std::shared_ptr<ConnectionHandler> handler, std::shared_ptr<TlsContext> tls);
  // On the io thread: the client's side of a connection to a member. opened: after the handshake; else on_closed.
  void start_client(std::shared_ptr<ConnectionHandler> handler, const TlsContext& tls, std::function<void()> opened);
  void fail(Error reason);  // on the io thread
  void release();           // when the thread ends: no more calls to the handler

  void send(std::string bytes) override;
  size_t unsent_bytes() const override { return unsent_.load(std::memory_order_relaxed); }
  void pause_reading() override;
  void resume_reading() override;
  void close() override;
  void abort() override;
  std::string peer() const override { return peer_; }
  std::string peer_key() const override { return peer_key_; }
  void keep_buffers() override;
  asio::io_context& context() const { return thread_.context(); }
  bool is_tls() const override { return tls_ != nullptr; }

 private:
  enum class State { kDetecting, kHandshaking, kOpen, kClosing, kDraining, kClosed };

  void begin(std::shared_ptr<ConnectionHandler> handler);
  void wait_readable();
  void wait_writable();
  void on_readable();
  void on_writable();
  void detect();
  void refuse_plain(char first);
  void handshake();
  void handshake_done();
  void read_some();
  void deliver(std::string_view bytes);
  void drain();
  void flush();       // sends queued bytes, as far as the socket takes them
  void take_queue();  // outbox_ -> sending_
  IoResult write_front();
  void sent(size_t bytes);
  void begin_close();
  void finish_close();
  IoResult read(char* out, size_t n);

  IoThread& thread_;
  Tcp::socket socket_;
  std::string peer_;
  std::shared_ptr<ConnectionHandler> handler_;
  std::shared_ptr<TlsContext> tls_context_;
  std::unique_ptr<TlsSession> tls_;
  std::function<void()> opened_;  // start_client's callback, until called
  std::string peer_key_;
  State state_ = State::kDetecting;
  bool waiting_readable_ = false;
  bool waiting_writable_ = false;
  std::atomic<bool> paused_{false};
  bool read_wants_write_ = false;  // TLS only
  TimerId deadline_ = 0;

  std::deque<std::string> sending_;
  size_t front_sent_ = 0;  // bytes of sending_.front() already sent

  std::mutex mutex_;
  std::deque<std::string> outbox_;
  bool flush_posted_ = false;
  std::atomic<size_t> unsent_{0};
  std::atomic<bool> done_{false};  // send() drops
};

}  // namespace graft::env
