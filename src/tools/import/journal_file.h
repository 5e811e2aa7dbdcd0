#pragma once

#include "env/file.h"

namespace graft::tools {

// A file of checksummed records that one process at a time appends to. For one thread.
class JournalFile {
 public:
  // Creates the file if necessary. Drops a record that a crash has cut off. kUnavailable: another process has the file.
  static Result<std::unique_ptr<JournalFile>> open(env::FileSystem& files, const std::string& path,
                                                   std::vector<std::string>* records);

  // A record that could not be written is written with the next one.
  Status append(std::string_view record);
  Status sync() { return file_->sync(); }
  Status clear();

 private:
  JournalFile(std::shared_ptr<void> lock, std::unique_ptr<env::File> file)
      : lock_(std::move(lock)), file_(std::move(file)) {}

  const std::shared_ptr<void> lock_;
  const std::unique_ptr<env::File> file_;
  uint64_t size_ = 0;
  std::string unwritten_;
};

}  // namespace graft::tools
