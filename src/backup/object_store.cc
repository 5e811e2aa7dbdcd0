#include "backup/object_store.h"

#include <utility>

#include <fmt/format.h>

#include "backup/s3_store.h"

namespace graft::backup {
namespace {

class DirectoryStore final : public ObjectStore {
 public:
  DirectoryStore(env::FileSystem& fs, std::string root, uint64_t writer)
      : fs_(fs), root_(std::move(root)), writer_(writer) {}

  std::string location() const override { return root_; }

  Status put(const std::string& name, std::string_view bytes) override {
    const std::string folder = path(name.substr(0, name.find('/')));
    GRAFT_TRY_ASSIGN(const bool exists, fs_.exists(folder));
    if (!exists) {
      GRAFT_TRY(fs_.create_directories(folder));
      GRAFT_TRY(fs_.sync_directory(root_));
    }
    // Not env::replace_file: several processes may write the same name at once.
    const std::string temporary = fmt::format("{}.{:016x}.tmp", path(name), writer_);
    if (Status written = write(temporary, bytes); !written.ok()) {
      static_cast<void>(fs_.remove(temporary));
      return written;
    }
    GRAFT_TRY(fs_.rename(temporary, path(name)));
    return fs_.sync_directory(folder);
  }

  Result<std::string> get(const std::string& name) override { return fs_.read_file(path(name)); }

  Result<std::vector<std::string>> list(const std::string& folder) override {
    GRAFT_TRY_ASSIGN(const bool exists, fs_.exists(path(folder)));
    if (!exists) return std::vector<std::string>();
    return fs_.list(path(folder));
  }

  Status remove(const std::string& name) override {
    GRAFT_TRY_ASSIGN(const bool exists, fs_.exists(path(name)));
    if (!exists) return {};
    GRAFT_TRY(fs_.remove(path(name)));
    return fs_.sync_directory(path(name.substr(0, name.find('/'))));
  }

 private:
  std::string path(const std::string& name) const { return root_ + "/" + name; }

  Status write(const std::string& file_path, std::string_view bytes) {
    GRAFT_TRY_ASSIGN(const auto file, fs_.open(file_path, env::OpenMode::kCreateNew));
    GRAFT_TRY(file->write_at(0, bytes));
    return file->sync();
  }

  env::FileSystem& fs_;
  const std::string root_;
  const uint64_t writer_;
};

}  // namespace

Result<std::unique_ptr<ObjectStore>> open_object_store(const std::string& location, env::FileSystem& fs,
                                                       env::Random& random, RetryHooks hooks) {
  if (location.starts_with(kS3Scheme)) return open_s3_store(location, fs, random, std::move(hooks));
  if (location.empty() || location == "-" || location.find("://") != std::string::npos) {
    return Error{ErrorCode::kInvalidArgument,
                 fmt::format("'{}' is not a repository location: give a directory or s3://BUCKET/PREFIX", location)};
  }
  return std::unique_ptr<ObjectStore>(std::make_unique<DirectoryStore>(fs, location, random.next()));
}

}  // namespace graft::backup
