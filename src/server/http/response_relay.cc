#include "server/http/response_relay.h"

#include <algorithm>
#include <charconv>

namespace graft::server {
namespace {

constexpr size_t kMaxRelayBuffer = 256 << 10;  // for a line, for the headers, and for a body that is sent whole

bool consume_http_prefix(std::string_view* text, std::string_view prefix) {
  if (!text->starts_with(prefix)) return false;
  text->remove_prefix(prefix.size());
  return true;
}

bool read_http_number(std::string_view text, auto* number, int base = 10) {
  return std::from_chars(text.data(), text.data() + text.size(), *number, base).ec == std::errc();
}

}  // namespace

ResponseRelay::State ResponseRelay::feed(std::string_view bytes) {
  in_ += bytes;
  std::string_view rest = in_;
  State state = State::kWaiting;
  while (state == State::kWaiting) {
    if (part_ == Part::kBody) {
      const std::string_view piece = rest.substr(0, remaining_bytes_);
      if (has_begun_) reply_.write(std::string(piece));
      else answer_.body += piece;
      rest.remove_prefix(piece.size());
      remaining_bytes_ -= piece.size();
      if (remaining_bytes_ > 0) break;
      if (!chunked_) return finish();
      part_ = Part::kChunkSize;
    }
    const size_t end = rest.find("\r\n");
    if (std::min(end, rest.size()) + answer_.headers.size() > kMaxRelayBuffer) return State::kMalformed;
    if (end == std::string_view::npos) break;
    state = take_line(rest.substr(0, end));
    rest.remove_prefix(end + 2);
  }
  in_.erase(0, in_.size() - rest.size());
  return state;
}

ResponseRelay::State ResponseRelay::take_line(std::string_view line) {
  if (part_ == Part::kHeaders) return line.empty() ? end_head() : take_header(line);
  if (part_ == Part::kStatus) {
    part_ = Part::kHeaders;
    const bool valid = consume_http_prefix(&line, "HTTP/1.1 ") && read_http_number(line, &answer_.status);
    return valid ? State::kWaiting : State::kMalformed;
  }
  if (line.empty()) return State::kWaiting;  // the line break that ends the previous chunk
  if (!read_http_number(line, &remaining_bytes_, 16)) return State::kMalformed;
  part_ = Part::kBody;
  return remaining_bytes_ == 0 ? finish() : State::kWaiting;
}

// Leaves out the headers that the client's own HttpConnection adds.
ResponseRelay::State ResponseRelay::take_header(std::string_view line) {
  if (consume_http_prefix(&line, "Content-Length: "))
    return read_http_number(line, &remaining_bytes_) ? State::kWaiting : State::kMalformed;
  if (consume_http_prefix(&line, "Content-Type: ")) {
    answer_.type = line;
  } else if (line == "Transfer-Encoding: chunked") {
    chunked_ = true;
  } else if (!line.starts_with("Connection:") && !line.starts_with("X-Content-Type-Options:")) {
    answer_.headers.append(line).append("\r\n");
  }
  return State::kWaiting;
}

ResponseRelay::State ResponseRelay::end_head() {
  if (answer_.status == 100) {
    part_ = Part::kStatus;
    return State::kContinue;
  }
  part_ = chunked_ ? Part::kChunkSize : Part::kBody;
  has_begun_ = chunked_ || remaining_bytes_ > kMaxRelayBuffer;
  if (has_begun_) reply_.begin(answer_);
  return State::kWaiting;
}

ResponseRelay::State ResponseRelay::finish() {
  has_begun_ ? reply_.end() : reply_.send(answer_);
  return State::kDone;
}

}  // namespace graft::server
