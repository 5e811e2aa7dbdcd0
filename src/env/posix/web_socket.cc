#include "env/posix/web_socket.h"

#include <atomic>
#include <deque>
#include <optional>

#include <fmt/format.h>

#include "base/secret.h"
#include "env/http_reader.h"
#include "env/posix/stream_connection.h"

#include <boost/beast/core/bind_handler.hpp>
#include <boost/beast/core/buffers_to_string.hpp>
#include <boost/beast/http/empty_body.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/websocket/rfc6455.hpp>
#include <boost/beast/websocket/stream.hpp>

namespace graft::env {
namespace {

namespace beast = boost::beast;
namespace websocket = beast::websocket;

constexpr Duration kHandshakeTime = std::chrono::seconds(5);  // opening and closing
constexpr size_t kReadBytes = 16 << 10;
constexpr size_t kMaxWaiting = 256 << 10;  // bytes received that Beast has not taken yet
constexpr size_t kMaxUnsentPongs = 4096;

// The stream that Beast reads and writes: received bytes, and the connection's queue. io thread only.
class Wire {
 public:
  using executor_type = asio::io_context::executor_type;
  explicit Wire(std::shared_ptr<StreamConnection> connection) : connection_(std::move(connection)) {}

  executor_type get_executor() { return connection_->context().get_executor(); }
  size_t waiting() const { return in_.size() - taken_; }

  void feed(std::string_view bytes) {
    in_.erase(0, taken_);
    taken_ = 0;
    in_.append(bytes);
    answer_reader();
  }

  void end() {
    ended_ = true;
    answer_reader();
  }

  template <class Buffers, class Handler>
  void async_read_some(const Buffers& buffers, Handler&& handler) {
    // std::function requires copyable callables; Beast's handlers are move-only.
    auto reader = std::make_shared<std::decay_t<Handler>>(std::forward<Handler>(handler));
    reader_ = [this, buffers, reader] {
      const size_t n = asio::buffer_copy(buffers, asio::buffer(in_) + taken_);
      wipe(in_.data() + taken_, n);  // may be a login
      taken_ += n;
      complete(std::move(*reader), n == 0 && ended_ ? asio::error::eof : SystemError(), n);
    };
    answer_reader();
  }

  template <class Buffers, class Handler>
  void async_write_some(const Buffers& buffers, Handler&& handler) {
    std::string bytes = beast::buffers_to_string(buffers);
    const size_t n = bytes.size();
    connection_->send(std::move(bytes));
    complete(std::forward<Handler>(handler), SystemError(), n);
  }

  // Beast requires these two names.
  template <class Handler>
  friend void async_teardown(beast::role_type, Wire& wire, Handler&& handler) {
    wire.connection_->close();
    asio::post(wire.get_executor(), beast::bind_front_handler(std::forward<Handler>(handler), SystemError()));
  }
  friend void beast_close_socket(Wire& wire) { wire.connection_->abort(); }

 private:
  void answer_reader() {
    if (!reader_ || (waiting() == 0 && !ended_)) return;
    std::exchange(reader_, nullptr)();
  }

  template <class Handler>
  void complete(Handler&& handler, SystemError error, size_t n) {
    asio::post(get_executor(), beast::bind_front_handler(std::forward<Handler>(handler), error, n));
  }

  const std::shared_ptr<StreamConnection> connection_;
  std::string in_;
  size_t taken_ = 0;
  bool ended_ = false;
  std::function<void()> reader_;
};

// Also true for a prefix of an HTTP method: capitals, then a space. The longest is OPTIONS.
bool begins_with_method(std::string_view bytes) {
  const size_t end = bytes.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ");
  return end == std::string_view::npos ? bytes.size() <= 7 : bytes[end] == ' ';
}

// A client's connection as the handler sees it.
//
//   kDetecting --first byte is a letter--> kRequest --upgrade--> kWebSocket
//        └────────── else ──> kPlain           └───── else ────> kAnswered, and closed
class ClientStream final : public Connection, public std::enable_shared_from_this<ClientStream> {
 public:
  ClientStream(std::shared_ptr<StreamConnection> connection, uint16_t page_port, OriginCheck check_origin)
      : connection_(std::move(connection)), page_port_(page_port), check_origin_(std::move(check_origin)) {}

  void send(std::string bytes) override {
    if (state_ != State::kWebSocket) return connection_->send(std::move(bytes));
    unsent_ += bytes.size();
    post([bytes = std::move(bytes)](ClientStream& self) mutable {
      self.queue_.push_back(std::move(bytes));
      self.write_next();
    });
  }
  size_t unsent_bytes() const override { return unsent_ + connection_->unsent_bytes(); }

  void pause_reading() override {
    paused_ = true;
    connection_->pause_reading();
  }
  void resume_reading() override {
    if (!paused_.exchange(false)) return;
    if (state_ != State::kWebSocket) return connection_->resume_reading();
    post([](ClientStream& self) { self.read_next(); });
  }

  void close() override {
    if (state_ != State::kWebSocket) return connection_->close();
    post([](ClientStream& self) {
      self.closing_ = true;
      self.write_next();
    });
  }
  void abort() override { connection_->abort(); }
  std::string peer() const override { return connection_->peer(); }
  WebHeaders web_headers() const override { return headers_; }

  // Called by the connection on its io thread.
  void received(ConnectionHandler& handler, std::string_view bytes) {
    if (state_ == State::kDetecting) {
      const bool letter = bytes[0] >= 'A' && bytes[0] <= 'Z';  // of an HTTP method; Bolt begins with 0x60
      state_ = letter ? State::kRequest : State::kPlain;
    }
    if (state_ == State::kPlain) return handler.on_data(bytes);
    if (state_ == State::kRequest) return read_request(bytes);
    if (state_ == State::kAnswered) return;
    socket_->next_layer().feed(bytes);
    hold_back();
  }
  void sent(ConnectionHandler& handler) {
    unsent_pongs_ = 0;
    if (unsent_ == 0) handler.on_sent();
  }
  void ended() {
    if (socket_) socket_->next_layer().end();
  }
  void set_handler(std::weak_ptr<ConnectionHandler> handler) { handler_ = std::move(handler); }

 private:
  enum class State : uint8_t { kDetecting, kPlain, kRequest, kAnswered, kWebSocket };
  using Parser = beast::http::request_parser<beast::http::empty_body>;

  template <class Work>
  void post(Work work) {
    asio::post(connection_->context(), [self = shared_from_this(), work = std::move(work)]() mutable { work(*self); });
  }

  // A completion handler for Beast; it must not keep this object alive.
  template <class Work>
  auto then(Work work) {
    return [weak = weak_from_this(), work](const SystemError& error, size_t n = 0) {
      if (const auto self = weak.lock()) work(*self, error, n);
    };
  }

  void read_request(std::string_view bytes) {
    if (parser_ == nullptr) {
      parser_ = std::make_unique<Parser>();
      if (!begins_with_method(bytes)) return explain(false);
    }
    head_.append(bytes);
    SystemError error;
    const size_t taken = parser_->put(asio::buffer(head_), error);
    head_.erase(0, taken);
    head_bytes_ += taken;
    if (head_bytes_ > HttpReader::kMaxHeadBytes) return explain(false);
    if (error == beast::http::error::need_more) return;
    if (!error && websocket::is_upgrade(parser_->get())) return upgrade();
    explain(!error);
  }

  void upgrade() {
    headers_ = WebHeaders::of(parser_->get());
    const Status allowed = check_origin_(headers_.origin, headers_.host);
    if (!allowed.ok()) return answer("403 Forbidden", allowed.error().message + "\n");
    state_ = State::kWebSocket;
    socket_.emplace(connection_);
    socket_->set_option(websocket::stream_base::timeout{kHandshakeTime, websocket::stream_base::none(), false});
    socket_->read_message_max(0);  // Bolt has its own limits, and messages are passed on in pieces
    socket_->auto_fragment(false);
    socket_->binary(true);
    // Beast answers every ping, even if the client reads nothing.
    socket_->control_callback([weak = weak_from_this()](websocket::frame_type type, beast::string_view) {
      const auto self = weak.lock();
      if (self != nullptr && type == websocket::frame_type::ping && ++self->unsent_pongs_ == kMaxUnsentPongs)
        self->abort();
    });
    socket_->async_accept(parser_->get(), then([](ClientStream& self, const SystemError& error, size_t) {
                            if (error) return self.connection_->close();
                            self.open_ = true;
                            self.buffer_.resize(kReadBytes);
                            self.read_next();
                            self.write_next();
                          }));
    parser_.reset();
    if (!head_.empty()) socket_->next_layer().feed(std::exchange(head_, {}));
  }

  void explain(bool understood) {
    const std::string host = understood ? host_of_header(parser_->get()[beast::http::field::host]) : std::string();
    const std::string text = host.empty()
                                 ? fmt::format("This port speaks Bolt. Graft Browser is on port {}.\n", page_port_)
                                 : fmt::format("This port speaks Bolt. Graft Browser is at {}://{}:{}/\n",
                                               connection_->is_tls() ? "https" : "http", host, page_port_);
    answer(understood ? "200 OK" : "400 Bad Request", text);
  }

  void answer(std::string_view status, const std::string& text) {
    state_ = State::kAnswered;
    connection_->send(
        fmt::format("HTTP/1.1 {}\r\nContent-Type: text/plain; charset=utf-8\r\nX-Content-Type-Options: nosniff\r\n"
                    "Content-Length: {}\r\nConnection: close\r\n\r\n{}",
                    status, text.size(), text));
    connection_->close();
  }

  void read_next() {
    hold_back();
    if (!open_ || reading_ || paused_) return;
    reading_ = true;
    socket_->async_read_some(asio::buffer(buffer_), then([](ClientStream& self, const SystemError& error, size_t n) {
                               self.reading_ = false;
                               if (error) return self.connection_->close();
                               if (self.socket_->got_text()) return self.connection_->abort();  // Bolt is binary
                               const std::shared_ptr<ConnectionHandler> handler = self.handler_.lock();
                               if (handler != nullptr && n > 0) handler->on_data({self.buffer_.data(), n});
                               wipe(self.buffer_.data(), n);
                               self.read_next();
                             }));
  }

  void hold_back() {
    if (paused_ || socket_->next_layer().waiting() > kMaxWaiting) return connection_->pause_reading();
    connection_->resume_reading();
  }

  void write_next() {
    if (!open_ || writing_) return;
    if (queue_.empty()) {
      if (!closing_) return;
      writing_ = true;
      return socket_->async_close(websocket::close_code::normal, then([](ClientStream& self, const SystemError&,
                                                                         size_t) { self.connection_->close(); }));
    }
    writing_ = true;
    socket_->async_write(asio::buffer(queue_.front()),
                         then([](ClientStream& self, const SystemError& error, size_t) { self.written(error); }));
  }

  void written(const SystemError& error) {
    writing_ = false;
    unsent_ -= queue_.front().size();
    queue_.pop_front();
    if (error) return connection_->close();
    if (!queue_.empty() || closing_) return write_next();
    // The connection may have sent everything before this was recorded here.
    if (const auto handler = handler_.lock(); handler != nullptr && unsent_bytes() == 0) handler->on_sent();
  }

  const std::shared_ptr<StreamConnection> connection_;
  const uint16_t page_port_;
  const OriginCheck check_origin_;
  std::atomic<State> state_{State::kDetecting};
  std::atomic<bool> paused_{false};
  std::atomic<size_t> unsent_{0};  // not given to the connection yet

  // io thread only.
  std::weak_ptr<ConnectionHandler> handler_;
  WebHeaders headers_;
  std::string head_;
  size_t head_bytes_ = 0;  // Beast's limit misses a head that arrives line by line
  size_t unsent_pongs_ = 0;
  std::unique_ptr<Parser> parser_;
  std::optional<websocket::stream<Wire, false>> socket_;  // false: no compression
  std::vector<char> buffer_;
  std::deque<std::string> queue_;
  bool open_ = false, reading_ = false, writing_ = false, closing_ = false;
};

// Owns the client's handler, which owns the stream: neither keeps itself alive.
class ClientHandler final : public ConnectionHandler {
 public:
  ClientHandler(std::shared_ptr<ClientStream> stream, std::shared_ptr<ConnectionHandler> handler)
      : stream_(std::move(stream)), handler_(std::move(handler)) {}
  void on_data(std::string_view bytes) override { stream_->received(*handler_, bytes); }
  void on_sent() override { stream_->sent(*handler_); }
  void on_closed(const Error& reason) override {
    stream_->ended();
    handler_->on_closed(reason);
  }

 private:
  const std::shared_ptr<ClientStream> stream_;
  const std::shared_ptr<ConnectionHandler> handler_;
};

}  // namespace

Result<std::unique_ptr<Listener>> WebSocketTransport::listen_spread(const Address& address, const TlsFiles* tls,
                                                                    std::vector<Accept> accepts) {
  for (Accept& each : accepts) {
    each = [accept = each, port = page_port_, check = check_origin_](std::shared_ptr<Connection> connection) {
      auto stream = std::make_shared<ClientStream>(std::static_pointer_cast<StreamConnection>(std::move(connection)),
                                                   port, check);
      std::shared_ptr<ConnectionHandler> handler = accept(stream);
      if (handler == nullptr) return handler;
      stream->set_handler(handler);
      return std::shared_ptr<ConnectionHandler>(std::make_shared<ClientHandler>(std::move(stream), std::move(handler)));
    };
  }
  return transport_.listen_spread(address, tls, std::move(accepts));
}

void WebSocketTransport::connect(const Address& address, Duration timeout, std::shared_ptr<ConnectionHandler> handler,
                                 std::function<void(std::shared_ptr<Connection>)> connected) {
  transport_.connect(address, timeout, std::move(handler), std::move(connected));
}

}  // namespace graft::env
