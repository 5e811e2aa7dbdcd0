#include "tools/import/journal_file.h"

#include <utility>

#include "base/checksum.h"
#include "base/codec.h"

namespace graft::tools {

Result<std::unique_ptr<JournalFile>> JournalFile::open(env::FileSystem& files, const std::string& path,
                                                       std::vector<std::string>* records) {
  GRAFT_TRY_ASSIGN(auto lock, files.lock(path));
  GRAFT_TRY_ASSIGN(auto file, files.open(path, env::OpenMode::kCreate));
  GRAFT_TRY_ASSIGN(const std::string content, files.read_file(path));
  std::unique_ptr<JournalFile> self(new JournalFile(std::move(lock), std::move(file)));
  for (ByteReader in(content); !in.done();) {
    const std::string_view record = in.bytes();
    if (in.u64() != checksum64(record) || !in.ok()) break;
    records->emplace_back(record);
    self->size_ = content.size() - in.remaining();
  }
  GRAFT_TRY(self->file_->truncate(self->size_));
  return self;
}

Status JournalFile::append(std::string_view record) {
  ByteWriter out(&unwritten_);
  out.bytes(record);
  out.u64(checksum64(record));
  GRAFT_TRY(file_->write_at(size_, unwritten_));
  size_ += std::exchange(unwritten_, {}).size();
  return {};
}

Status JournalFile::clear() {
  size_ = 0;
  unwritten_.clear();
  return file_->truncate(0);
}

}  // namespace graft::tools
