#include "server/admin/export_support.h"

#include <algorithm>
#include <deque>

namespace graft::server {
namespace {

// Members may share the folder, so each member marks its own unfinished files.
std::string unfinished_export_prefix(const Config& config) {
  return fmt::format("{}m{:x}-", cypher::ExportOwners::kUnfinishedPrefix,
                     checksum64(config.directory, config.bolt_raft_node_id));
}

// Removes the files that this member was writing when it was killed. Follows no symbolic link.
void remove_unfinished_exports(const ExportSupport& support) {
  constexpr size_t kMaxEntries = 100'000;
  if (support.config.export_directory.empty()) return;
  env::FileSystem& files = support.own_files;
  const Result<std::string> root = files.real_path(support.config.export_directory);
  if (!root.ok()) return;
  const std::string own = unfinished_export_prefix(support.config);
  std::deque<std::string> waiting{*root};
  for (size_t seen = 0; !waiting.empty() && seen <= kMaxEntries; ++seen, waiting.pop_front()) {
    const std::string& folder = waiting.front();
    if (const Result<std::string> real = files.real_path(folder); !real.ok() || *real != folder) continue;
    const Result<std::vector<std::string>> names = files.list(folder);
    if (!names.ok()) continue;
    for (const std::string& name : *names) {
      const std::string path = fmt::format("{}/{}", folder, name);
      if (name.starts_with(own)) static_cast<void>(files.remove(path));  // the next start tries again
      else if (!name.starts_with('.')) waiting.push_back(path);
    }
  }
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

cypher::ExportServices export_services(const ExportSupport& support) {
  remove_unfinished_exports(support);
  return {.files = support.statement_files,
          .directory = support.config.export_directory,
          .has_room = std::bind_front(export_leaves_room, support),
          .audit = std::bind_front(audit_export, support),
          .unfinished_prefix = unfinished_export_prefix(support.config)};
}

}  // namespace graft::server
