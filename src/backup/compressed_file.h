#pragma once

// The envelope of a repository's blobs and log segments (docs/internals/file-formats.md).

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "base/result.h"

struct ZSTD_CCtx_s;

namespace graft::backup {

enum class FileVersion : uint8_t {
  kOriginal = 1,          // a log segment, or a blob that has the blob_name() of its content
  kPackNamedByPages = 2,  // a pack that has the pack_name() of its pages
};

// Reuses its buffer and Zstandard's tables for all files. For one thread at a time.
class FileCompressor {
 public:
  FileCompressor();

  // The returned file is valid until the next call.
  std::string_view compress(std::string_view content, FileVersion version);

 private:
  std::unique_ptr<ZSTD_CCtx_s, size_t (*)(ZSTD_CCtx_s*)> context_;
  std::unique_ptr<char[]> buffer_;  // a string would be filled with zeros, although most of its pages stay unused
  size_t capacity_ = 0;
};

struct DecompressedFile {
  FileVersion version = FileVersion::kOriginal;
  std::string content;
};
// Fails with kCorruption, or with kUnsupported if a newer program has written the file.
Result<DecompressedFile> decompress_file(std::string_view file);

}  // namespace graft::backup
