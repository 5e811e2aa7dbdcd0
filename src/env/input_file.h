#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "env/file.h"

namespace graft::env {

class Decompressor;

// A user's file, read from beginning to end: plain, compressed with gzip or Zstandard, or the only file of a ZIP
// archive. One thread.
class InputFile {
 public:
  // Detects the compression from the first bytes. name: for messages. kInvalidArgument: packed in another way.
  static Result<std::unique_ptr<InputFile>> open(std::unique_ptr<File> file, std::string name);
  static Result<std::unique_ptr<InputFile>> open(FileSystem& files, const std::string& path);
  ~InputFile();

  // Appends `bytes` bytes to *out, or what is left. False: end of file. kCorruption: damaged or truncated.
  Result<bool> read(size_t bytes, std::string* out);
  // The first read() of a text file. Drops a byte order mark. kInvalidArgument: it is plainly not text in UTF-8.
  Result<bool> read_start_of_text(size_t bytes, std::string* out);
  uint64_t position() const { return position_; }  // offset in the file on disk
  const std::string& name() const { return name_; }

 private:
  InputFile();
  Status open_zip_entry();
  Status read_raw(size_t bytes, std::string* out);
  Result<bool> read_compressed(size_t bytes, std::string* out);

  std::string name_;
  std::unique_ptr<File> file_;
  uint64_t end_ = 0, position_ = 0;
  std::unique_ptr<Decompressor> decompressor_;  // null: plain
  std::string buffer_;
  std::string_view unread_;  // of buffer_
  bool between_frames_ = false;
  std::optional<uint32_t> expected_crc_;  // of a ZIP entry; gzip and Zstandard check their own
  uint32_t crc_ = 0;
};

}  // namespace graft::env
