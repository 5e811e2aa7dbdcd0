#include "env/file.h"

#include "env/file_replacement.h"

namespace graft::env {
namespace {

std::string directory_of(const std::string& path) {
  size_t slash = path.rfind('/');
  if (slash == std::string::npos) return ".";
  return slash == 0 ? "/" : path.substr(0, slash);
}

}  // namespace

Status replace_file(FileSystem& fs, const std::string& path, std::string_view content) {
  return replace_file_with(fs, path, [&](const std::string&) { return std::string(content); });
}

Status replace_file_with(FileSystem& fs, const std::string& path,
                         const std::function<Result<std::string>(const std::string&)>& content_for) {
  const std::string temporary = path + ".tmp";
  // An earlier attempt may have left a file whose sync has failed. A further sync of that file would prove nothing.
  GRAFT_TRY_ASSIGN(const bool is_left, fs.exists(temporary));
  if (is_left) GRAFT_TRY(fs.remove(temporary));
  {
    GRAFT_TRY_ASSIGN(std::unique_ptr<File> file, fs.open(temporary, OpenMode::kCreateNew));
    GRAFT_TRY_ASSIGN(const std::string content, content_for(temporary));
    GRAFT_TRY(file->write_at(0, content));
    GRAFT_TRY(file->sync());
  }
  GRAFT_TRY(fs.rename(temporary, path));
  return fs.sync_directory(directory_of(path));
}

}  // namespace graft::env
