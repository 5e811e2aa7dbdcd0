#include "apoc/files/export_file.h"

#include <absl/cleanup/cleanup.h>
#include <absl/strings/ascii.h>
#include <absl/strings/escaping.h>
#include <fmt/format.h>

#include "base/user_text.h"
#include "base/utf8.h"
#include "env/percent_encoding.h"

namespace graft::cypher::apoc {
namespace {

constexpr size_t kMaxExportPathBytes = 4096;

// A percent sign that begins no escape stands for itself.
std::string path_in_export_url(std::string_view name) {
  if (!name.starts_with("file:") && !name.starts_with("FILE:")) return std::string(name);
  return env::percent_decoded(name.substr(name.find(':') + 1));
}

// An ending such as .csv.gz counts as one extension.
size_t export_extension_start(std::string_view path) {
  const size_t dot = path.find_last_of("./");
  if (dot == std::string_view::npos || path[dot] == '/') return path.size();
  return path.substr(dot) == ".gz" ? export_extension_start(path.substr(0, dot)) : dot;
}

Status check_export_privileges(const graph::AccessRights* rights) {
  if (rights == nullptr) return {};
  // PUBLIC has LOAD, so that privilege alone would let every login write files.
  const bool loads = rights->allows(graph::PrivilegeAction::kLoad);
  if (loads && rights->is_granted_for_some(graph::PrivilegeAction::kTraverse)) return {};
  return Error{ErrorCode::kForbidden,
               fmt::format("Export to files needs {}, and is not allowed for {}.",
                           loads ? "a MATCH or TRAVERSE privilege on this database" : "the LOAD privilege",
                           rights->description())};
}

}  // namespace

ExportFile::ExportFile(QueryContext& context, std::string_view name, std::string_view part)
    : context_(context), state_(context.options().procedures->state<ExportState>()) {
  if (name.size() > kMaxExportPathBytes) throw_error(ErrorCode::kArgument, "A file's path has at most 4096 bytes");
  context.check();
  path_ = path_in_export_url(name);
  path_.insert(export_extension_start(path_), part);
  require(open());
}

ExportFile::~ExportFile() {
  if (!temporary_.empty())
    static_cast<void>(state_->services.files.remove(temporary_));  // the export has failed already
  audit(Error{ErrorCode::kProcedureCallFailed, {}});
}

Status ExportFile::open() {
  GRAFT_TRY(check_export_privileges(context_.options().procedure_context.rights));
  if (state_ == nullptr || state_->services.directory.empty())
    return Error{ErrorCode::kArgument,
                 "Export to files is not enabled: set export_directory (lgraph.json), or pass null as the file and "
                 "{stream: true} (for Arrow, use apoc.export.arrow.stream.*)"};
  GRAFT_TRY(locate());
  GRAFT_TRY(check_owner());
  GRAFT_TRY(check_room(0));
  const std::string path = fmt::format("{}/{}{:016x}", folder_, state_->services.unfinished_prefix, context_.random());
  GRAFT_TRY_ASSIGN(file_, state_->services.files.open(path, env::OpenMode::kCreateNew));
  temporary_ = path;
  return {};
}

Status ExportFile::locate() {
  env::FileSystem& files = state_->services.files;
  GRAFT_TRY_ASSIGN(std::string root, files.real_path(state_->services.directory));
  if (!root.ends_with('/')) root += '/';
  const std::string parent = path_.substr(0, path_.rfind('/') + 1);
  // A folder outside the export directory gets the same error whether or not it exists. If the file itself is a
  // symbolic link, the final rename replaces the link instead of following it.
  Result<std::string> folder = files.real_path(root + parent);
  if (!folder.ok() && parent.starts_with('/')) folder = files.real_path(parent);
  if (!folder.ok() || !(*folder + "/").starts_with(root) || path_.find('\0') != std::string::npos)
    return Error{ErrorCode::kArgument, "The file must be in the export_directory, or in an existing folder below it"};
  folder_ = *folder;
  name_ = path_.substr(parent.size());
  path_ = (folder_ + "/" + name_).substr(root.size());
  GRAFT_TRY(ExportOwners::check_not_reserved(path_));
  GRAFT_TRY_ASSIGN(const bool is_folder, files.exists(folder_ + "/" + name_ + "/"));
  if (is_folder) return Error{ErrorCode::kArgument, "The export's path names a folder: add the name of a file"};
  return {};
}

Status ExportFile::check_owner() const {
  const ExportOwners owners(state_->services.files, folder_, context_.view());
  const graph::AccessRights* rights = context_.options().procedure_context.rights;
  GRAFT_TRY_ASSIGN(const bool allowed, rights == nullptr ? Result<bool>(true) : owners.may_write(*rights, name_));
  if (!allowed) {
    return Error{ErrorCode::kForbidden,
                 fmt::format("The export's file exists and belongs to somebody else, so {} may not replace it. Choose "
                             "another name, or have the file deleted.",
                             rights->description())};
  }
  // The copies of a database have the same jobs, with the same names of files.
  if (!context_.options().is_stored) return {};
  GRAFT_TRY_ASSIGN(const std::string source, owners.source_of(name_));
  if (source.empty() || source == context_.options().database) return {};
  return Error{ErrorCode::kForbidden,
               "The export's file holds an export of another database, which a job or trigger never replaces. Put the "
               "database's name into the file's name, as in CALL db.info() YIELD name CALL apoc.export.csv.all(name + "
               "'.csv', {}) YIELD file RETURN file."};
}

Status ExportFile::check_room(uint64_t bytes) const {
  if (state_->services.has_room(folder_, bytes)) return {};
  return Error{ErrorCode::kExternalResource,
               "the remaining disk space is kept for commits. Delete old exports, or put the export_directory on "
               "another disk"};
}

void ExportFile::append(std::string_view bytes) {
  const uint64_t in_flight = state_->bytes_in_flight += bytes.size();
  const absl::Cleanup landed = [&] { state_->bytes_in_flight -= bytes.size(); };
  require(check_room(in_flight));
  require(file_->write_at(size_, bytes));
  size_ += bytes.size();
}

void ExportFile::close() {
  if (file_ != nullptr) require(std::exchange(file_, nullptr)->sync());
  require(check_owner());
}

void ExportFile::finish() {
  if (file_ != nullptr) close();
  require(publish());
  require(state_->services.files.sync_directory(folder_));
  audit({});
}

Status ExportFile::publish() {
  const MutexLock lock(state_->publishing);
  GRAFT_TRY(check_owner());  // another user may have taken the name meanwhile
  const ExecutionOptions& options = context_.options();
  const ExportOwners owners(state_->services.files, folder_, context_.view());
  GRAFT_TRY(owners.publish(options.procedure_context.rights, options.database, name_, temporary_));
  temporary_.clear();
  return {};
}

void ExportFile::require(const Status& status) {
  if (status.ok()) return;
  Error error = status.error();
  // kIo would tell the client that the server's own storage has failed.
  if (error.code != ErrorCode::kForbidden && error.code != ErrorCode::kArgument)
    error = {ErrorCode::kExternalResource,
             "The export cannot be written: " + escape_controls(abbreviated(error.message, 500))};
  audit(error);
  throw_error(error);
}

void ExportFile::audit(const Status& outcome) {
  if (state_ != nullptr && !std::exchange(audited_, true))
    state_->services.audit(context_.options(), abbreviated(path_, kMaxExportPathBytes), outcome);
}

}  // namespace graft::cypher::apoc
