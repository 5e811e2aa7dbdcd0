#include "tools/formats/compressed_file.h"

#define ZLIB_CONST
#include <zlib.h>
#include <zstd.h>

namespace graft::tools {

namespace {

constexpr int kGzipWindow = 16 + MAX_WBITS;  // zlib's way to ask for gzip's header
// Each buffer becomes a frame of its own, so that an open file holds no compressor.
constexpr size_t kOutputFrameBytes = 1 << 20;

std::string gzip_frame(std::string_view bytes) {
  z_stream stream{};
  GRAFT_CHECK(deflateInit2(&stream, Z_BEST_SPEED, Z_DEFLATED, kGzipWindow, MAX_MEM_LEVEL, Z_DEFAULT_STRATEGY) == Z_OK);
  std::string frame(deflateBound(&stream, bytes.size()), '\0');
  stream.next_in = reinterpret_cast<const Bytef*>(bytes.data());
  stream.avail_in = static_cast<uInt>(bytes.size());
  stream.next_out = reinterpret_cast<Bytef*>(frame.data());
  stream.avail_out = static_cast<uInt>(frame.size());
  GRAFT_CHECK(deflate(&stream, Z_FINISH) == Z_STREAM_END);
  frame.resize(stream.total_out);
  deflateEnd(&stream);
  return frame;
}

std::string zstd_frame(std::string_view bytes) {
  std::string frame(ZSTD_compressBound(bytes.size()), '\0');
  const size_t size = ZSTD_compress(frame.data(), frame.size(), bytes.data(), bytes.size(), ZSTD_CLEVEL_DEFAULT);
  GRAFT_CHECK(ZSTD_isError(size) == 0);
  frame.resize(size);
  return frame;
}

}  // namespace

Result<OutputFile> OutputFile::create(env::FileSystem& files, const std::string& path) {
  OutputFile output;
  output.path_ = path;
  GRAFT_TRY_ASSIGN(output.file_, files.open(path, env::OpenMode::kCreateNew));
  return output;
}

Status OutputFile::write(std::string_view bytes) {
  buffer_ += bytes;
  return buffer_.size() < kOutputFrameBytes ? Status() : flush();
}

Status OutputFile::flush() {
  if (path_.ends_with(".gz")) buffer_ = gzip_frame(buffer_);
  if (path_.ends_with(".zst")) buffer_ = zstd_frame(buffer_);
  GRAFT_TRY(file_->write_at(size_, buffer_));
  size_ += buffer_.size();
  buffer_.clear();
  return {};
}

Status OutputFile::close() {
  GRAFT_TRY(flush());
  return file_->sync();
}

}  // namespace graft::tools
