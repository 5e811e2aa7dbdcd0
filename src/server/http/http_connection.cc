#include "server/http/http_connection.h"

#include <fmt/format.h>

#include "server/http/rest_api.h"

namespace graft::server {
namespace {

constexpr size_t kMaxUnsent = 256 << 10;            // response bytes; beyond this, wait for the client to read
constexpr size_t kMaxRead = 64 << 10;               // of later requests, while one is being answered
constexpr size_t kMaxCopied = 512 << 10;            // copying a longer piece would hold up the io role
constexpr size_t kFreeBodyBytes = size_t{1} << 20;  // larger bodies are charged to the statement memory pool

std::string_view reason_of(int status) {
  switch (status) {
    case 200: return "OK";
    case 201: return "Created";
    case 202: return "Accepted";
    case 301: return "Moved Permanently";
    case 304: return "Not Modified";
    case 400: return "Bad Request";
    case 401: return "Unauthorized";
    case 403: return "Forbidden";
    case 404: return "Not Found";
    case 405: return "Method Not Allowed";
    case 406: return "Not Acceptable";
    case 413: return "Content Too Large";
    case 415: return "Unsupported Media Type";
    case 429: return "Too Many Requests";
    case 431: return "Request Header Fields Too Large";
    case 500: return "Internal Server Error";
    case 503: return "Service Unavailable";
    default: return "Unknown";
  }
}

std::string refusal_text(int status) {
  if (status == 413) return fmt::format("A request's body may have {} MB.\n", env::HttpReader::kMaxBodyBytes >> 20);
  if (status != 431) return "This is not a request that this server understands.\n";
  return fmt::format("A request's head, each chunk header and the trailers may have {} kB each.\n",
                     env::HttpReader::kMaxHeadBytes >> 10);
}

// length: the header that tells where the body ends.
std::string head_of(const HttpAnswer& answer, bool keeps_alive, const std::string& length) {
  std::string out =
      fmt::format("HTTP/1.1 {} {}\r\n{}X-Content-Type-Options: nosniff\r\nConnection: {}\r\n", answer.status,
                  reason_of(answer.status), answer.headers, keeps_alive ? "keep-alive" : "close");
  if (answer.status != 304) out += fmt::format("Content-Type: {}\r\n{}", answer.type, length);
  return out + "\r\n";
}

std::string length_of(const HttpAnswer& answer) { return fmt::format("Content-Length: {}\r\n", answer.body.size()); }

}  // namespace

HttpConnection::HttpConnection(std::shared_ptr<env::Connection> connection,
                               std::shared_ptr<const HttpServices> services, std::function<void()> closed,
                               bool forwarded)
    : connection_(std::move(connection)),
      services_(std::move(services)),
      closed_(std::move(closed)),
      forwarded_(forwarded),
      active_(services_->clock.monotonic()),
      body_memory_(services_->memory) {}

env::Duration HttpConnection::idle(env::Duration now) const {
  const bool client_waits = responder_ != nullptr && !reading_body_ && connection_->unsent_bytes() == 0;
  return client_waits && !responder_->is_logging_in() ? env::Duration(0) : now - active_;
}

// ---- bytes in

void HttpConnection::on_data(std::string_view bytes) {
  GRAFT_CHECK(services_->io.is_current());
  if (over_) return;
  if (reading_body_) active_ = services_->clock.monotonic();
  run_or_abort(*this, [&] {
    in_.append(bytes);
    serve();
  });
}

void HttpConnection::on_sent() {
  GRAFT_CHECK(services_->io.is_current());
  active_ = services_->clock.monotonic();
  if (!over_) run_or_abort(*this, [&] { responder_ != nullptr ? responder_->on_sent() : serve(); });
}

void HttpConnection::on_closed(const Error&) {
  GRAFT_CHECK(services_->io.is_current());
  over_ = true;
  responder_.reset();
  closed_();
}

void HttpConnection::serve() {
  while (!over_ && responder_ == nullptr && connection_->unsent_bytes() < kMaxUnsent) {
    const auto state = reader_.feed(&in_);
    if (state == env::HttpReader::State::kWaiting) return connection_->resume_reading();
    if (state == env::HttpReader::State::kRefused) return refuse();
    start_answer();
  }
  if (reading_body_) return take_body();
  // Keep reading while the client waits: it is the only way to detect a disconnect.
  const bool full = responder_ == nullptr || in_.size() > kMaxRead;
  if (!over_) full ? connection_->pause_reading() : connection_->resume_reading();
}

void HttpConnection::take_body() {
  const auto state = reader_.feed_body(&in_);
  if (state == env::HttpReader::State::kRefused) return refuse();
  const size_t bytes = reader_.body().size();
  const bool has_room = body_memory_.resize(bytes > kFreeBodyBytes ? bytes : 0);
  if (has_room && state == env::HttpReader::State::kWaiting) {
    responder_->on_partial_body(reader_.body());
    return connection_->resume_reading();
  }
  reading_body_ = false;
  if (has_room) return responder_->on_body(reader_.take_body());
  responder_->on_body(body_memory_.refusal("a request of this size"));
}

// ---- answers

void HttpConnection::start_answer() {
  active_ = services_->clock.monotonic();
  responder_ = services_->respond(reader_, *this);
  if (responder_ != nullptr) return;
  const bool head = reader_.method() == "HEAD";
  const bool known = head || reader_.method() == "GET";
  const HttpAnswer answer = known ? services_->answer(reader_, base_url())
                                  : HttpAnswer{405, "text/plain; charset=utf-8",
                                               "Only GET and HEAD are answered here.\n", "Allow: GET, HEAD\r\n"};
  connection_->send(head_of(answer, reader_.keeps_alive(), length_of(answer)) + (head ? "" : answer.body));
  if (!reader_.keeps_alive()) close();
}

void HttpConnection::refuse() {
  const std::string text = refusal_text(reader_.refusal());
  const HttpAnswer answer =
      rest_refusal(reader_, text).value_or(HttpAnswer{reader_.refusal(), "text/plain; charset=utf-8", text});
  connection_->send(head_of(answer, false, length_of(answer)) + answer.body);
  close();
}

void HttpConnection::read_body() {
  GRAFT_CHECK(services_->io.is_current());
  if (reader_.expects_continue() && !reader_.is_whole()) connection_->send("HTTP/1.1 100 Continue\r\n\r\n");
  reading_body_ = true;
  services_->io.post([weak = weak_from_this()] {
    const auto self = weak.lock();
    if (self != nullptr && !self->over_) run_or_abort(*self, [&] { self->serve(); });
  });
}

void HttpConnection::send(const HttpAnswer& answer) {
  GRAFT_CHECK(services_->io.is_current());
  stays_ = reader_.keeps_alive();
  connection_->send(head_of(answer, stays_, length_of(answer)) + answer.body);
  answered();
}

// If the client does not support chunked encoding, closing the connection ends the body.
void HttpConnection::begin(const HttpAnswer& head) {
  GRAFT_CHECK(services_->io.is_current());
  chunked_ = reader_.takes_chunks();
  stays_ = chunked_ && reader_.keeps_alive();
  connection_->send(head_of(head, stays_, chunked_ ? "Transfer-Encoding: chunked\r\n" : ""));
}

void HttpConnection::write(std::string piece) {
  GRAFT_CHECK(services_->io.is_current());
  if (piece.empty()) return;
  if (!chunked_) return connection_->send(std::move(piece));
  if (piece.size() < kMaxCopied) return connection_->send(fmt::format("{:x}\r\n{}\r\n", piece.size(), piece));
  connection_->send(fmt::format("{:x}\r\n", piece.size()));
  connection_->send(std::move(piece));
  connection_->send("\r\n");
}

void HttpConnection::end() {
  GRAFT_CHECK(services_->io.is_current());
  if (chunked_) connection_->send("0\r\n\r\n");
  answered();
}

// Called by the responder, so its destruction is deferred until it has returned.
void HttpConnection::answered() {
  services_->io.post([weak = weak_from_this()] {
    const auto self = weak.lock();
    if (self == nullptr || self->over_) return;
    self->responder_.reset();
    self->body_memory_.resize(0);
    self->active_ = self->services_->clock.monotonic();
    run_or_abort(*self, [&] { self->stays_ ? self->serve() : self->close(); });
  });
}

void HttpConnection::end_connection(bool at_once) {
  GRAFT_CHECK(services_->io.is_current());
  over_ = true;
  // A stream between members drops undelivered bytes when it closes, so the member that reads the response closes it.
  if (forwarded_ && !at_once) return;
  at_once ? connection_->abort() : connection_->close();
}

}  // namespace graft::server
