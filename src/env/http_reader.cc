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
};

HttpReader::HttpReader() = default;
HttpReader::~HttpReader() = default;

HttpReader::State HttpReader::feed(std::string* in) {
  if (parser_ == nullptr || done_) parser_ = std::make_unique<Parser>();
  done_ = false;
  if (put(in) == State::kRefused) return State::kRefused;
  done_ = parser_->is_header_done();
  return done_ ? State::kDone : State::kWaiting;
}

HttpReader::State HttpReader::feed_body(std::string* in) {
  parser_->eager(true);
  while (!parser_->is_done() && !in->empty()) {
    const size_t before = in->size();
    if (put(in) == State::kRefused) return State::kRefused;
    if (in->size() == before) break;
  }
  return parser_->is_done() ? State::kDone : State::kWaiting;
}

HttpReader::State HttpReader::put(std::string* in) {
  if (in->empty()) return State::kWaiting;
  SystemError error;
  in->erase(0, parser_->put(asio::buffer(*in), error));
  if (!error || error == http::error::need_more) return State::kWaiting;
  refusal_ = error == http::error::header_limit ? 431 : error == http::error::body_limit ? 413 : 400;
  return State::kRefused;
}

size_t HttpReader::body_bytes() const { return parser_->get().body().size(); }
std::string HttpReader::take_body() { return std::move(parser_->get().body()); }

std::string_view HttpReader::method() const { return parser_->get().method_string(); }

std::string_view HttpReader::path() const {
  const std::string_view target = parser_->get().target();
  return target.substr(0, target.find('?'));
}

std::string_view HttpReader::header(std::string_view name) const { return parser_->get()[name]; }
std::string HttpReader::host() const { return host_of_header(header("Host")); }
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
  return is_host(bare) && !zone ? std::string(host) : std::string();
}

}  // namespace graft::env
