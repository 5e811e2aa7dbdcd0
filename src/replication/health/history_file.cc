#include "replication/health/history_file.h"

#include "env/trace_limited.h"

namespace graft::replication {

std::string HistoryFile::load() const {
  Result<std::string> bytes = fs_.read_file(path_);
  return bytes.ok() ? std::move(*bytes) : std::string();
}

void HistoryFile::store(std::string bytes) {
  {
    MutexLock lock(mutex_);
    if (!std::exchange(pending_, std::move(bytes)).empty()) return;
  }
  background_.post([this] {
    const Status written = write_pending();
    if (written.ok()) return;
    env::trace_limited(env::TraceLevel::kWarning, "cluster", "{} is not stored: {}", path_, written.error().message);
  });
}

Status HistoryFile::write_pending() {
  GRAFT_CHECK(background_.is_current());
  std::string bytes;
  {
    MutexLock lock(mutex_);
    bytes.swap(pending_);
  }
  const std::string temporary = path_ + ".tmp";
  GRAFT_TRY_ASSIGN(const std::unique_ptr<env::File> file, fs_.open(temporary, env::OpenMode::kCreate));
  GRAFT_TRY(file->truncate(0));
  GRAFT_TRY(file->write_at(0, bytes));
  return fs_.rename(temporary, path_);
}

}  // namespace graft::replication
