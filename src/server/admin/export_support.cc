#include "server/admin/export_support.h"

#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <deque>

#include "env/trace.h"

namespace graft::server {
namespace {

// Returns relative paths, those of upper folders first. Symbolic links and hidden entries are left out, except
// unfinished exports.
std::vector<std::string> files_in_export_directory(env::FileSystem& files, const std::string& root) {
  constexpr size_t kMaxEntries = 100'000;
  std::vector<std::string> found;
  std::deque<std::string> waiting{root};
  for (size_t seen = 0; !waiting.empty() && seen <= kMaxEntries; ++seen, waiting.pop_front()) {
    const std::string& path = waiting.front();
    if (const Result<std::string> real = files.real_path(path); !real.ok() || *real != path) continue;
    if (const auto names = files.list(path); names.ok()) {
      for (const std::string& name : *names)
        if ((!name.starts_with('.') || name.starts_with(cypher::ExportOwners::kUnfinishedPrefix)) &&
            name.find('\n') == std::string::npos)
          waiting.push_back(fmt::format("{}/{}", path, name));
    } else if (path != root) {
      found.push_back(path.substr(root.size() + 1));
    }
  }
  return found;
}

// Members may share the folder, so each member marks its own unfinished files.
std::string unfinished_export_prefix(const Config& config) {
  return fmt::format("{}m{:x}-", cypher::ExportOwners::kUnfinishedPrefix,
                     checksum64(config.directory, config.bolt_raft_node_id));
}

// Removes the files that this member was writing when it was killed. Those of earlier releases have no member's mark.
void remove_unfinished_exports(const ExportSupport& support) {
  if (!support.may_have_exported) return;
  const Result<std::string> root = support.own_files.real_path(support.config.export_directory);
  if (!root.ok()) return;
  constexpr std::string_view kPrefix = cypher::ExportOwners::kUnfinishedPrefix;
  constexpr size_t kUnmarkedBytes = kPrefix.size() + 16;
  const std::string own = unfinished_export_prefix(support.config);
  for (const std::string& path : files_in_export_directory(support.own_files, *root)) {
    const std::string name = path.substr(path.rfind('/') + 1);
    if (name.starts_with(own) || (name.starts_with(kPrefix) && name.size() == kUnmarkedBytes))
      static_cast<void>(support.own_files.remove(*root + "/" + path));  // the next start tries again
  }
}

// Earlier releases recorded no owners, and their users must be able to repeat their exports. The list is made only
// once, so that the files which an operator adds later are protected.
std::set<std::string> unclaimed_exports(const ExportSupport& support) {
  if (support.config.export_directory.empty()) return {};
  env::FileSystem& files = support.own_files;
  const std::string list = support.config.directory + "/unclaimed-exports";
  if (const Result<std::string> text = files.read_file(list); text.ok())
    return absl::StrSplit(*text, '\n', absl::SkipEmpty());
  std::vector<std::string> found;
  if (const Result<std::string> root = files.real_path(support.config.export_directory);
      root.ok() && support.may_have_exported)
    found = files_in_export_directory(files, *root);
  if (const Status kept = env::replace_file(files, list, absl::StrJoin(found, "\n")); !kept.ok())
    env::trace(env::TraceLevel::kWarning, "server", "the next start lists old exports again: {}", kept.error().message);
  if (!found.empty())
    env::trace(env::TraceLevel::kWarning, "server",
               "{} files in the export_directory have no known owner: each goes to the next user who exports to it. "
               "To protect a file, delete its line in {} and restart",
               found.size(), list);
  return {found.begin(), found.end()};
}

// If one of the two disks has room, then they are different disks or both have room.
bool export_leaves_room(const ExportSupport& support, const std::string& folder, uint64_t bytes) {
  constexpr uint64_t kMarginBytes = uint64_t{2} << 30;  // or a tenth of the disk, as for temporary files
  const auto needed_by_commits = static_cast<uint64_t>(support.metrics->disk_needed.Value());
  const auto has_room = [&](const std::string& path) {
    const Result<env::DiskSpace> space = support.disk.space(path);
    return !space.ok() || space->free >= bytes + needed_by_commits + std::min(kMarginBytes, space->total / 10);
  };
  return has_room(support.config.directory) || has_room(folder);
}

void audit_export(const ExportSupport& support, const cypher::ExecutionOptions& statement, const std::string& file,
                  const Status& outcome) {
  if (support.audit == nullptr) return;
  AuditEntry entry =
      audit_entry(AuditEvent::kExport, statement.procedure_context.user, "", std::string(statement.shape), outcome);
  entry.file = file;
  if (const auto transaction = support.transactions->find(statement.transaction_number)) {
    entry.client = transaction->origin().client_address;
    entry.impersonator = transaction->origin().impersonator;
    if (transaction->database() != graph::kDefaultDatabase) entry.database = transaction->database();
  }
  support.audit->write(entry);
}

}  // namespace

bool may_have_exported(env::FileSystem& files, const Config& config) {
  if (config.export_directory.empty()) return false;
  const Result<bool> has_run = files.exists(config.directory + "/identity");
  return has_run.ok() && *has_run;
}

cypher::ExportServices export_services(const ExportSupport& support) {
  remove_unfinished_exports(support);
  return {.files = support.statement_files,
          .directory = support.config.export_directory,
          .unclaimed = unclaimed_exports(support),
          .has_room = std::bind_front(export_leaves_room, support),
          .audit = std::bind_front(audit_export, support),
          .unfinished_prefix = unfinished_export_prefix(support.config)};
}

}  // namespace graft::server
