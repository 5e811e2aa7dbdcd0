#include "backup/compressed_file.h"

#include <zstd.h>

#include <new>

#include "base/checksum.h"
#include "base/codec.h"
#include "base/newer_format.h"

namespace graft::backup {
namespace {

constexpr std::string_view kCompressedMagic = "GRAFTBK";  // the version's digit and the checksum follow
constexpr size_t kCompressedHeaderBytes = kCompressedMagic.size() + 1 + sizeof(uint64_t);
constexpr int kNewestFileVersion = static_cast<int>(FileVersion::kPackNamedByPages);
constexpr int kZstdLevel = 1;
constexpr uint64_t kMaxContentBytes = uint64_t{2} << 30;

}  // namespace

FileCompressor::FileCompressor() : context_(ZSTD_createCCtx(), ZSTD_freeCCtx) {
  if (context_ == nullptr) throw std::bad_alloc();
}

std::string_view FileCompressor::compress(std::string_view content, FileVersion version) {
  const size_t bound = ZSTD_compressBound(content.size());
  if (const size_t needed = kCompressedHeaderBytes + bound; needed > capacity_) {
    const size_t capacity = needed + needed / 8;  // full packs differ a little in size
    buffer_ = std::make_unique_for_overwrite<char[]>(capacity);
    capacity_ = capacity;
  }
  char* const frame = buffer_.get() + kCompressedHeaderBytes;
  const size_t size = ZSTD_compressCCtx(context_.get(), frame, bound, content.data(), content.size(), kZstdLevel);
  GRAFT_CHECK(!ZSTD_isError(size));
  std::string header(kCompressedMagic);
  ByteWriter out(&header);
  out.u8(static_cast<uint8_t>('0' + static_cast<int>(version)));
  out.u64(checksum64({frame, size}));
  header.copy(buffer_.get(), kCompressedHeaderBytes);
  return {buffer_.get(), kCompressedHeaderBytes + size};
}

Result<DecompressedFile> decompress_file(std::string_view file) {
  ByteReader in(file);
  const std::string_view magic = in.raw(kCompressedMagic.size());
  const int version = in.u8() - '0';
  if (magic != kCompressedMagic || version < 1 || version > 9) return Error{ErrorCode::kCorruption, "unknown format"};
  if (version > kNewestFileVersion) return newer_format("it", version, kNewestFileVersion);
  const uint64_t checksum = in.u64();
  const std::string_view frame = in.raw(in.remaining());
  if (!in.ok() || checksum != checksum64(frame)) return Error{ErrorCode::kCorruption, "wrong checksum"};
  const uint64_t size = ZSTD_getFrameContentSize(frame.data(), frame.size());
  if (size > kMaxContentBytes) return Error{ErrorCode::kCorruption, "impossible size"};
  std::string content(size, '\0');
  if (ZSTD_decompress(content.data(), size, frame.data(), frame.size()) != size)
    return Error{ErrorCode::kCorruption, "it cannot be decompressed"};
  return DecompressedFile{static_cast<FileVersion>(version), std::move(content)};
}

}  // namespace graft::backup
