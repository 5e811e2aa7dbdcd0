#include "env/input/decompressor.h"

#define ZLIB_CONST
#include <zlib.h>
#include <zstd.h>

namespace graft::env {
namespace {

class ZlibDecompressor final : public Decompressor {
 public:
  explicit ZlibDecompressor(int window) { GRAFT_CHECK(inflateInit2(&stream_, window) == Z_OK); }
  ~ZlibDecompressor() override { inflateEnd(&stream_); }

  Result<bool> step(std::string_view* in, std::span<char>* out) override {
    stream_.next_in = reinterpret_cast<const Bytef*>(in->data());
    stream_.avail_in = static_cast<uInt>(in->size());
    stream_.next_out = reinterpret_cast<Bytef*>(out->data());
    stream_.avail_out = static_cast<uInt>(out->size());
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

}  // namespace

// zlib's windowBits parameter also selects the header format.
std::unique_ptr<Decompressor> Decompressor::create(Compression compression) {
  switch (compression) {
    case Compression::kGzip: return std::make_unique<ZlibDecompressor>(16 + MAX_WBITS);
    case Compression::kZlib: return std::make_unique<ZlibDecompressor>(MAX_WBITS);
    case Compression::kDeflate: return std::make_unique<ZlibDecompressor>(-MAX_WBITS);
    case Compression::kZstd: break;
  }
  return std::make_unique<ZstdDecompressor>();
}

}  // namespace graft::env
