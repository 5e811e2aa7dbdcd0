#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "env/web_headers.h"

namespace graft::env {

// Reads one connection's HTTP requests (RFC 9112), using Boost.Beast: first the head, then the body on demand. A
// connection whose request has an unread body must be closed after the answer.
class HttpReader {
 public:
  // Leaves room for a bearer token of 32 KiB. The limit also applies to each chunk header, and to the trailers.
  static constexpr uint32_t kMaxHeadBytes = 48 << 10;
  static constexpr uint64_t kMaxBodyBytes = 64 << 20;
  enum class State { kWaiting, kDone, kRefused };

  HttpReader();
  ~HttpReader();

  // Consumes bytes from *in up to the end of the next request's head. After kDone the accessors below describe that
  // request, until the next call.
  State feed(std::string* in);
  // After the head: consumes the body. After kDone, take_body() has it.
  State feed_body(std::string* in);
  std::string_view body() const;  // read so far
  std::string take_body();

  std::string_view method() const;                       // "GET"
  std::string_view path() const;                         // as sent, without the query
  std::string_view header(std::string_view name) const;  // empty when there is none
  std::string host() const;                              // from the Host header, without the port; empty if invalid
  WebHeaders web_headers() const;
  bool is_whole() const;                    // false: a body is still to be read
  bool keeps_alive() const;                 // false if the client asks to close, or the body is unread
  bool takes_chunks() const;                // the answer's length need not be known: HTTP/1.1
  bool expects_continue() const;            // the client sends its body after "100 Continue"
  int refusal() const { return refusal_; }  // kRefused: the status, 400, 413 or 431

 private:
  struct Parser;
  State put(std::string_view* in);
  State refuse(int status);
  std::unique_ptr<Parser> parser_;
  bool done_ = false;
  int refusal_ = 0;
};

// The host in a Host header, without the port; empty if invalid. An IPv6 address keeps its brackets.
std::string host_of_header(std::string_view header);

}  // namespace graft::env
