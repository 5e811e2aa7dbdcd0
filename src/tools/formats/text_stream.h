#pragma once

#include <memory>
#include <string>

#include "env/input/input_file.h"

namespace graft::tools {

// Reads a text file byte by byte, for formats that are not made of lines. Not thread-safe.
class TextStream {
 public:
  static constexpr int kEnd = -1;
  static constexpr size_t kMaxPartBytes = 64 << 20;  // the limit that callers apply to one value or statement

  // Skips a byte order mark. See InputFile::read_start_of_text for `encoding`.
  static Result<TextStream> open(env::FileSystem& files, const std::string& path, const std::string& encoding);

  // Returns kEnd at the end of the file, and after an error. status() tells the two apart.
  int peek() { return at_ < buffer_.size() || refill() ? static_cast<unsigned char>(buffer_[at_]) : kEnd; }
  int take() {
    const int byte = peek();
    if (byte != kEnd) ++at_;
    if (byte == '\n') ++line_;
    return byte;
  }
  int peek_after_blanks();

  uint64_t line() const { return line_; }
  const Status& status() const { return status_; }
  // Returns the read error if there was one, and otherwise `problem` with its location.
  Error error(uint64_t line, std::string_view problem) const;

 private:
  bool refill();

  std::unique_ptr<env::InputFile> file_;
  std::string buffer_;
  size_t at_ = 0;
  uint64_t line_ = 1;
  bool more_ = false;
  Status status_;
};

}  // namespace graft::tools
