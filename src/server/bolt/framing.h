#pragma once

// Bolt's chunking: a message is a run of chunks (two bytes of size, big-endian, then that many bytes) ended by an empty
// one; an empty chunk between messages is a keep-alive that means nothing.

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include <absl/functional/function_ref.h>

#include "base/result.h"

namespace graft::server {

// Appends a message to *out in chunks.
void append_message(std::string_view message, std::string* out);
// The same without a copy, for the message that `write` appends to *out. If `write` throws, *out is as before.
void append_written_message(absl::FunctionRef<void()> write, std::string* out);

inline constexpr std::string_view kNoop{"\0\0", 2};

// Reassembles messages from a connection's byte stream.
class MessageReader {
 public:
  // Maximum message size in bytes; a longer message is an error. Takes effect with the next chunk.
  void set_limit(size_t bytes) { limit_ = bytes; }

  // Consumes all of `bytes` and appends whole messages to *out. kRequestInvalid: a message exceeds the limit; the
  // caller must close the connection.
  Status feed(std::string_view bytes, std::vector<std::string>* out);
  // Assembles the next message in the memory of `buffer`, unless the reader has a larger buffer already.
  void reuse(std::string buffer);
  bool in_message() const { return !message_.empty() || chunk_left_ > 0; }
  size_t buffered() const { return message_.size(); }  // bytes of the incomplete message

 private:
  size_t limit_ = 64 * 1024;
  std::string header_;     // of the next chunk, while incomplete
  size_t chunk_left_ = 0;  // bytes of the current chunk still to come
  std::string message_;
};

}  // namespace graft::server
