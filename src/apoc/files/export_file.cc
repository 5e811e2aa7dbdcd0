#include "apoc/files/export_file.h"

#include <fmt/format.h>

#include "base/utf8.h"
#include "graph/access/access_rights.h"

namespace graft::cypher::apoc {
namespace {

// kIo would tell the client that the server's own storage has failed.
template <class Outcome>
auto written(Outcome outcome) {
  if (!outcome.ok())
    throw_error(ErrorCode::kExternalResource,
                "The export cannot be written: " + abbreviated(outcome.error().message, 500));
  return unwrap(std::move(outcome));
}

}  // namespace

ExportFile::ExportFile(QueryContext& context, std::string_view name)
    : directory_(context.options().procedures->state<ExportDirectory>()) {
  const graph::AccessRights* rights = context.options().procedure_context.rights;
  if (rights != nullptr && !rights->allows(graph::PrivilegeAction::kLoad))
    throw_error(ErrorCode::kForbidden,
                "Export to files needs the LOAD privilege, and is not allowed for " + rights->description() + ".");
  if (directory_ == nullptr)
    throw_error(ErrorCode::kArgument,
                "Export to files is not enabled: set export_directory (lgraph.json), or pass null as the file and "
                "{stream: true} (for Arrow, use apoc.export.arrow.stream.*)");
  if (name.starts_with("file:")) name.remove_prefix(name.find(':') + 1);
  env::FileSystem& files = directory_->files;
  const std::string root = written(files.real_path(directory_->path));
  const size_t base = name.rfind('/') + 1;
  // A folder outside the export directory gets the same error whether or not it exists. If the file itself is a
  // symbolic link, the final rename replaces the link instead of following it.
  const Result<std::string> folder = files.real_path(fmt::format("{}/{}", root, name.substr(0, base)));
  if (!folder.ok() || !(*folder + "/").starts_with(root == "/" ? root : root + "/") ||
      name.find('\0') != std::string_view::npos)
    throw_error(ErrorCode::kArgument, "The file must be in the export_directory, or in an existing folder below it");
  folder_ = *folder;
  path_ = fmt::format("{}/{}", folder_, name.substr(base));
  temporary_ = fmt::format("{}/.export-{:016x}", folder_, context.random());
  file_ = written(files.open(temporary_, env::OpenMode::kCreateNew));
}

ExportFile::~ExportFile() {
  if (file_ != nullptr) static_cast<void>(directory_->files.remove(temporary_));  // the export has failed already
}

void ExportFile::append(std::string_view bytes) {
  written(file_->write_at(size_, bytes));
  size_ += bytes.size();
}

void ExportFile::finish() {
  written(file_->sync());
  written(directory_->files.rename(temporary_, path_));
  file_ = nullptr;
  written(directory_->files.sync_directory(folder_));
}

}  // namespace graft::cypher::apoc
