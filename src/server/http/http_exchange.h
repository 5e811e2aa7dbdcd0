#pragma once

// HTTP responses. A response is either immediate, or comes from a responder that reads the request body, waits, and
// streams its output. All on the io role.

#include <exception>
#include <memory>
#include <string>
#include <string_view>

#include "base/result.h"
#include "env/memory_shortage.h"
#include "env/printable.h"
#include "env/trace_limited.h"
#include "server/http/base_url.h"

namespace graft::server {

struct HttpAnswer {
  int status = 200;
  std::string type = "text/plain; charset=utf-8";
  std::string body;
  std::string headers = {};  // more headers, each ended by \r\n
};

// Lets pages of any origin read the answer. With the wildcard a browser adds no stored login: the page has to know one.
inline constexpr std::string_view kCorsHeaders =
    "Access-Control-Allow-Origin: *\r\nAccess-Control-Expose-Headers: neo4j-cluster-affinity, Location\r\n";

// A member puts this prefix before the client's address to declare that a forwarded connection carries HTTP. An older
// member expects Bolt nevertheless, and closes the connection.
inline constexpr std::string_view kForwardedHttpPrefix = "http/";

// Sends the response to the client. Outlives the responder.
class HttpReply {
 public:
  virtual ~HttpReply() = default;
  virtual void read_body() = 0;  // HttpResponder::on_body follows, unless the client disconnects
  // Call one of these: send the whole response, or only its head, followed by write() and end().
  virtual void send(const HttpAnswer& answer) = 0;
  virtual void begin(const HttpAnswer& head) = 0;
  virtual void write(std::string piece) = 0;
  virtual void end() = 0;
  virtual void abort() = 0;  // the client sees a truncated response
  virtual size_t unsent_bytes() const = 0;
  virtual std::string peer() const = 0;   // "address:port"
  virtual bool is_forwarded() const = 0;  // the request has come through another member
  virtual BaseUrl base_url() const = 0;
};

// Runs work for one connection. If it throws or runs out of memory, aborts that connection and returns false.
template <class Work>
bool run_or_abort(HttpReply& reply, Work&& work) {
  try {
    const env::Expendable expendable;
    work();
    return true;
  } catch (const std::exception& e) {
    env::trace_limited(env::TraceLevel::kWarning, "http", "{}: closing: {}", reply.peer(),
                       env::printable(e.what(), 200));
    reply.abort();
    return false;
  }
}

// Destroyed when the response is complete or the client disconnects.
class HttpResponder {
 public:
  virtual ~HttpResponder() = default;
  virtual void on_partial_body(std::string_view /*so_far*/) {}
  // kOutOfMemory: not enough memory for the body.
  virtual void on_body(Result<std::string> body) = 0;
  virtual void on_sent() = 0;  // all output has been sent to the client
  // Meanwhile the connection counts as idle, so that strangers cannot hold all connections.
  virtual bool is_logging_in() const { return false; }
};

// A responder for a request that has already been answered.
class Answered final : public HttpResponder {
 public:
  void on_body(Result<std::string>) override {}
  void on_sent() override {}
};

}  // namespace graft::server
