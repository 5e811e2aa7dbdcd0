#pragma once

// Files that are written from beginning to end, plain or compressed with gzip or Zstandard. One thread each.

#include <memory>
#include <string>
#include <string_view>

#include "env/file.h"

namespace graft::tools {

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
