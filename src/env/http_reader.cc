#include "env/http_reader.h"

#include "env/host.h"
#include "env/posix/asio.h"

#include <boost/beast/core/string.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>

namespace graft::env {

namespace http = boost::beast::http;

struct HttpReader::Parser : http::request_parser<http::string_body> {
  Parser() {
    header_limit(kMaxHeadBytes);
    body_limit(kMaxBodyBytes);
  }
  size_t head_bytes = 0;  // Beast's limit misses a head that arrives line by line
};

HttpReader::HttpReader() = default;
HttpReader::~HttpReader() = default;

HttpReader::State HttpReader::feed(std::string* in) {
  if (parser_ == nullptr || done_) parser_ = std::make_unique<Parser>();
  done_ = false;
  std::string_view rest = *in;
  if (put(&rest) == State::kRefused) return State::kRefused;
  parser_->head_bytes += in->size() - rest.size();
  if (parser_->head_bytes + (parser_->is_header_done() ? 0 : rest.size()) > kMaxHeadBytes) return refuse(431);
  in->erase(0, in->size() - rest.size());
  done_ = parser_->is_header_done();
  return done_ ? State::kDone : State::kWaiting;
}

HttpReader::State HttpReader::feed_body(std::string* in) {
  parser_->eager(true);
  std::string_view rest = *in;
  while (!parser_->is_done() && !rest.empty()) {
    // In a debug build, Beast asserts that it is never given a part of the shortest chunked body twice.
    constexpr std::string_view kEmptyChunkedBody = "0\r\n\r\n";
    if (parser_->chunked() && rest.starts_with('0') && rest.size() < kEmptyChunkedBody.size()) break;
    const size_t before = rest.size();
    if (put(&rest) == State::kRefused) return State::kRefused;
    if (rest.size() == before) break;
  }
  in->erase(0, in->size() - rest.size());
  return parser_->is_done() ? State::kDone : State::kWaiting;
}

// Beast does not limit chunk headers or trailers, but it only consumes them whole. Limiting what it sees limits them.
HttpReader::State HttpReader::put(std::string_view* in) {
  if (in->empty()) return State::kWaiting;
  const std::string_view window = in->substr(0, kMaxHeadBytes);
  SystemError error;
  const size_t taken = parser_->put(asio::buffer(window.data(), window.size()), error);
  in->remove_prefix(taken);
  if (error && error != http::error::need_more)
    return refuse(error == http::error::header_limit ? 431 : error == http::error::body_limit ? 413 : 400);
  return taken == 0 && window.size() == kMaxHeadBytes ? refuse(431) : State::kWaiting;
}

HttpReader::State HttpReader::refuse(int status) {
  refusal_ = status;
  return State::kRefused;
}

std::string_view HttpReader::body() const { return parser_->get().body(); }
std::string HttpReader::take_body() { return std::move(parser_->get().body()); }

std::string_view HttpReader::method() const { return parser_->get().method_string(); }

std::string_view HttpReader::path() const {
  const std::string_view target = parser_->get().target();
  return target.substr(0, target.find('?'));
}

std::string_view HttpReader::header(std::string_view name) const { return parser_->get()[name]; }
std::string HttpReader::host() const { return host_of_header(header("Host")); }
WebHeaders HttpReader::web_headers() const { return WebHeaders::of(parser_->get()); }
bool HttpReader::is_whole() const { return parser_->is_done(); }
bool HttpReader::keeps_alive() const { return is_whole() && parser_->keep_alive(); }
bool HttpReader::takes_chunks() const { return parser_->get().version() >= 11; }
bool HttpReader::expects_continue() const {
  return boost::beast::iequals(parser_->get()[http::field::expect], "100-continue");
}

std::string host_of_header(std::string_view header) {
  const bool v6 = header.starts_with('[');
  const std::string_view host = header.substr(0, v6 ? header.find(']') + 1 : header.find(':'));
  const std::string_view bare = v6 && !host.empty() ? host.substr(1, host.size() - 2) : host;
  const bool zone = bare.find('%') != std::string_view::npos;  // is_host accepts anything after it
  const std::string_view port = header.substr(host.size());
  if (!port.empty() && (port[0] != ':' || port.find_first_not_of("0123456789", 1) != std::string_view::npos)) return {};
  return is_host(bare) && !zone ? std::string(host) : std::string();
}

}  // namespace graft::env
