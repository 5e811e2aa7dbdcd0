#include "tools/formats/text_stream.h"

#include "tables/bad_input.h"

namespace graft::tools {
namespace {

constexpr size_t kStreamBufferBytes = 64 << 10;

}  // namespace

Result<TextStream> TextStream::open(env::FileSystem& files, const std::string& path, const std::string& encoding) {
  TextStream stream;
  GRAFT_TRY_ASSIGN(stream.file_, env::InputFile::open(files, path));
  GRAFT_TRY_ASSIGN(stream.more_, stream.file_->read_start_of_text(kStreamBufferBytes, &stream.buffer_, encoding));
  return stream;
}

bool TextStream::refill() {
  buffer_.clear();
  at_ = 0;
  if (!more_) return false;
  const Result<bool> more = file_->read(kStreamBufferBytes, &buffer_);
  more_ = more.ok() && *more;
  if (!more.ok()) {
    status_ = more.error();
    buffer_.clear();
  }
  return !buffer_.empty();
}

int TextStream::peek_after_blanks() {
  while (peek() == ' ' || peek() == '\t' || peek() == '\r' || peek() == '\n') take();
  return peek();
}

Error TextStream::error(uint64_t line, std::string_view problem) const {
  return status_.ok() ? bad_input("{}:{}: {}", file_->name(), line, problem) : status_.error();
}

}  // namespace graft::tools
