#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "env/file.h"

namespace graft::env {

class Decompressor;
class TextDecoder;

// A user's file, read from beginning to end: plain, compressed with gzip or Zstandard, or the only file of a ZIP
// archive. One thread.
class InputFile {
 public:
  // Detects the compression from the first bytes. `name` appears in error messages. Fails with kInvalidArgument for an
  // unsupported ZIP archive.
  static Result<std::unique_ptr<InputFile>> open(std::unique_ptr<File> file, std::string name);
  static Result<std::unique_ptr<InputFile>> open(FileSystem& files, const std::string& path);
  ~InputFile();

  // Appends up to `bytes` bytes to *out. Returns false at the end of the file, and kCorruption if the file is damaged
  // or truncated.
  Result<bool> read(size_t bytes, std::string* out);
  // Use instead of the first read() of a text file. All reads then give UTF-8, converted from the encoding that a byte
  // order mark or else `encoding` names. Without either, the bytes pass unchecked, and the caller validates them. Fails
  // with kInvalidArgument for a known binary format, and for a zero byte in the first line of such unchecked text.
  Result<bool> read_start_of_text(size_t bytes, std::string* out, const std::string& encoding = {});
  uint64_t position() const { return position_; }  // offset in the file on disk
  const std::string& name() const { return name_; }

 private:
  InputFile();
  Status open_zip_entry();
  Result<bool> read_unpacked(size_t bytes, std::string* out);
  Status decode(size_t from, bool is_last, std::string* out);
  Status read_raw(size_t bytes, std::string* out);
  Result<bool> read_compressed(size_t bytes, std::string* out);

  std::string name_;
  std::unique_ptr<File> file_;
  uint64_t end_ = 0, position_ = 0;
  std::unique_ptr<Decompressor> decompressor_;  // null if the file is not compressed
  std::unique_ptr<TextDecoder> decoder_;        // null if the bytes are not converted
  std::string buffer_;
  std::string_view unread_;  // the part of buffer_ that is not yet decompressed
  bool between_frames_ = false;
  std::optional<uint32_t> expected_crc_;  // of a ZIP entry; gzip and Zstandard check their own
  uint32_t crc_ = 0;
};

}  // namespace graft::env
