#pragma once

// Files that are read or written from beginning to end, plain or compressed with gzip or Zstandard. One thread each.

#include <memory>
#include <string>
#include <string_view>

#include "env/file.h"

namespace graft::tools {

class Decompressor;

class InputFile {
 public:
  // Detects the compression from the first bytes.
  static Result<std::unique_ptr<InputFile>> open(env::FileSystem& files, const std::string& path);
  ~InputFile();

  // Appends `bytes` bytes to *out, or what is left. False: end of file. kCorruption: damaged or truncated.
  Result<bool> read(size_t bytes, std::string* out);
  uint64_t position() const { return position_; }  // offset in the file on disk
  const std::string& path() const { return path_; }

 private:
  InputFile();
  Status read_raw(size_t bytes, std::string* out);

  std::string path_;
  std::unique_ptr<env::File> file_;
  uint64_t size_ = 0, position_ = 0;
  std::unique_ptr<Decompressor> decompressor_;  // null: plain
  std::string buffer_;
  std::string_view unread_;  // of buffer_
  bool between_frames_ = false;
};

class OutputFile {
 public:
  // A new file; compressed if its name ends in .gz or .zst.
  static Result<OutputFile> create(env::FileSystem& files, const std::string& path);

  Status write(std::string_view bytes);
  Status close();  // writes what is buffered and makes the file durable

 private:
  Status flush();

  std::string path_;
  std::unique_ptr<env::File> file_;
  uint64_t size_ = 0;
  std::string buffer_;
};

}  // namespace graft::tools
