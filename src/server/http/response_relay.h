#pragma once

// Passes another member's HTTP response on to a client, as the bytes arrive. This class is no general HTTP parser: it
// reads only the forms that HttpConnection writes. Io role.

#include <cstdint>
#include <string>
#include <string_view>

#include "server/http/http_exchange.h"

namespace graft::server {

class ResponseRelay {
 public:
  // kContinue: the member asks for the request's body. Call feed() again afterwards, because more may have arrived.
  enum class State : uint8_t { kWaiting, kContinue, kDone, kMalformed };

  explicit ResponseRelay(HttpReply& reply) : reply_(reply) {}

  State feed(std::string_view bytes);
  bool has_begun() const { return has_begun_; }  // the client has been sent a part of the response

 private:
  enum class Part : uint8_t { kStatus, kHeaders, kBody, kChunkSize };

  State take_line(std::string_view line);
  State take_header(std::string_view line);
  State end_head();
  State finish();

  HttpReply& reply_;
  std::string in_;
  HttpAnswer answer_;
  Part part_ = Part::kStatus;
  size_t remaining_bytes_ = 0;  // of the body or the current chunk
  bool chunked_ = false;
  bool has_begun_ = false;
};

}  // namespace graft::server
