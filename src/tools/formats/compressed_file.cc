#include "tools/formats/compressed_file.h"

#define ZLIB_CONST
#include <zlib.h>
#include <zstd.h>

#include <algorithm>
#include <span>

namespace graft::tools {

class Decompressor {
 public:
  virtual ~Decompressor() = default;
  // Advances both buffers past the bytes read and written. Returns true at the end of a frame.
  virtual Result<bool> step(std::string_view* in, std::span<char>* out) = 0;
};

namespace {

constexpr int kGzipWindow = 16 + MAX_WBITS;  // zlib's way to ask for gzip's header
constexpr size_t kCompressedReadBytes = 64 << 10;
// Each buffer becomes a frame of its own, so that an open file holds no compressor.
constexpr size_t kOutputFrameBytes = 1 << 20;

void set_zlib_buffers(z_stream* stream, std::string_view in, std::span<char> out) {
  stream->next_in = reinterpret_cast<const Bytef*>(in.data());
  stream->avail_in = static_cast<uInt>(in.size());
  stream->next_out = reinterpret_cast<Bytef*>(out.data());
  stream->avail_out = static_cast<uInt>(out.size());
}

class GzipDecompressor final : public Decompressor {
 public:
  GzipDecompressor() { GRAFT_CHECK(inflateInit2(&stream_, kGzipWindow) == Z_OK); }
  ~GzipDecompressor() override { inflateEnd(&stream_); }

  Result<bool> step(std::string_view* in, std::span<char>* out) override {
    set_zlib_buffers(&stream_, *in, *out);
    const int code = inflate(&stream_, Z_NO_FLUSH);
    in->remove_prefix(in->size() - stream_.avail_in);
    *out = out->last(stream_.avail_out);
    if (code == Z_OK || code == Z_BUF_ERROR) return false;
    if (code != Z_STREAM_END) return Error{ErrorCode::kCorruption, zError(code)};
    inflateReset(&stream_);
    return true;
  }

 private:
  z_stream stream_{};
};

class ZstdDecompressor final : public Decompressor {
 public:
  ~ZstdDecompressor() override { ZSTD_freeDCtx(context_); }

  Result<bool> step(std::string_view* in, std::span<char>* out) override {
    ZSTD_inBuffer from{in->data(), in->size(), 0};
    ZSTD_outBuffer to{out->data(), out->size(), 0};
    const size_t code = ZSTD_decompressStream(context_, &to, &from);
    if (ZSTD_isError(code) != 0) return Error{ErrorCode::kCorruption, ZSTD_getErrorName(code)};
    in->remove_prefix(from.pos);
    *out = out->subspan(to.pos);
    return code == 0;
  }

 private:
  ZSTD_DCtx* const context_ = ZSTD_createDCtx();
};

std::string gzip_frame(std::string_view bytes) {
  z_stream stream{};
  GRAFT_CHECK(deflateInit2(&stream, Z_BEST_SPEED, Z_DEFLATED, kGzipWindow, MAX_MEM_LEVEL, Z_DEFAULT_STRATEGY) == Z_OK);
  std::string frame(deflateBound(&stream, bytes.size()), '\0');
  set_zlib_buffers(&stream, bytes, frame);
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

InputFile::InputFile() = default;
InputFile::~InputFile() = default;

Result<std::unique_ptr<InputFile>> InputFile::open(env::FileSystem& files, const std::string& path) {
  std::unique_ptr<InputFile> input(new InputFile);
  input->path_ = path;
  GRAFT_TRY_ASSIGN(input->file_, files.open(path, env::OpenMode::kRead));
  GRAFT_TRY_ASSIGN(input->size_, input->file_->size());
  std::string magic;
  GRAFT_TRY(input->read_raw(4, &magic));
  input->position_ = 0;
  if (magic.starts_with("\x1f\x8b")) input->decompressor_ = std::make_unique<GzipDecompressor>();
  // pzstd begins with a skippable frame.
  if (magic == "\x28\xb5\x2f\xfd" || magic == "\x50\x2a\x4d\x18")
    input->decompressor_ = std::make_unique<ZstdDecompressor>();
  return input;
}

Status InputFile::read_raw(size_t bytes, std::string* out) {
  bytes = std::min<uint64_t>(bytes, size_ - position_);
  out->resize(out->size() + bytes);
  GRAFT_TRY(file_->read_at(position_, out->data() + out->size() - bytes, bytes));
  position_ += bytes;
  return {};
}

Result<bool> InputFile::read(size_t bytes, std::string* out) {
  if (decompressor_ == nullptr) {
    GRAFT_TRY(read_raw(bytes, out));
    return position_ < size_;
  }
  out->resize(out->size() + bytes);
  std::span<char> room = std::span(*out).last(bytes);
  while (!room.empty()) {
    if (unread_.empty()) {
      buffer_.clear();
      GRAFT_TRY(read_raw(kCompressedReadBytes, &buffer_));
      unread_ = buffer_;
      if (unread_.empty() && between_frames_) break;
    }
    const size_t before = unread_.size() + room.size();
    const Result<bool> ended = decompressor_->step(&unread_, &room);
    if (!ended.ok()) return Error{ErrorCode::kCorruption, path_ + " is damaged: " + ended.error().message};
    if (!*ended && unread_.size() + room.size() == before)
      return Error{ErrorCode::kCorruption, path_ + " is cut off: copy it again"};
    between_frames_ = *ended;
  }
  out->resize(out->size() - room.size());
  return room.empty();
}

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
