#include "server/audit/audit_file.h"

#include <fmt/format.h>

#include "env/disk_space.h"

namespace graft::server {

std::string AuditFile::path(uint32_t number) const {
  return number == 0 ? options_.directory + "/audit.log" : fmt::format("{}/audit.{}.log", options_.directory, number);
}

Status AuditFile::append(std::string_view lines) {
  if (file_ == nullptr) GRAFT_TRY(open());
  if (damaged_ || (size_ > 0 && size_ + lines.size() > options_.max_bytes)) GRAFT_TRY(rotate());
  Status status = file_->write_at(size_, lines);
  if (status.ok()) {
    size_ += lines.size();
    return {};
  }
  // The lines may have been partly written.
  damaged_ = !file_->truncate(size_).ok() || !env::lacks_room(status);
  return status;
}

Status AuditFile::sync() {
  if (file_ == nullptr) return {};
  Status status = file_->sync();
  damaged_ |= !status.ok();
  return status;
}

Status AuditFile::open() {
  GRAFT_TRY(files_.create_directories(options_.directory));
  GRAFT_TRY_ASSIGN(std::unique_ptr<env::File> file, files_.open(path(0), env::OpenMode::kCreate));
  GRAFT_TRY_ASSIGN(size_, file->size());
  char last = '\n';
  if (size_ > 0) GRAFT_TRY(file->read_at(size_ - 1, &last, 1));
  if (last != '\n') {  // the process ended in the middle of a line
    GRAFT_TRY(file->write_at(size_, "\n"));
    ++size_;
  }
  GRAFT_TRY(files_.sync_directory(options_.directory));
  file_ = std::move(file);
  damaged_ = false;
  return {};
}

Status AuditFile::rotate() {
  file_ = nullptr;
  for (uint32_t number = options_.max_files - 1;; --number) {
    GRAFT_TRY_ASSIGN(const bool exists, files_.exists(path(number)));
    if (exists)
      GRAFT_TRY(number + 1 == options_.max_files ? files_.remove(path(number))
                                                 : files_.rename(path(number), path(number + 1)));
    if (number == 0) break;
  }
  return open();
}

}  // namespace graft::server
