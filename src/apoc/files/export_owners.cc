#include "apoc/files/export_owners.h"

#include <absl/cleanup/cleanup.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>
#include <fmt/format.h>

#include <algorithm>

namespace graft::cypher::apoc {

Result<bool> ExportOwners::may_write(const std::string& name, const graph::AccessRights& rights,
                                     bool is_unclaimed) const {
  GRAFT_TRY_ASSIGN(const bool exists, files_.exists(folder_ + name));
  if (!exists || rights.is_administrator()) return true;
  GRAFT_TRY_ASSIGN(const bool has_owner, files_.exists(records_ + name));
  if (!has_owner) return is_unclaimed;
  GRAFT_TRY_ASSIGN(const std::string record, files_.read_file(records_ + name));
  const std::vector<std::string> lines = absl::StrSplit(record, '\n');
  if (lines.size() < 3) return false;
  const std::string &user = lines[0], &database = lines[1], &roles = lines[2];
  // The name of a dropped user may have been given to another tenant.
  if (user == rights.user()) return rights.allows_in(database, graph::PrivilegeAction::kAccess);
  return database == rights.database() && roles == absl::StrJoin(rights.roles(), ",");
}

// env::replace_file does not fit here, because its temporary name could be the record of another file.
Status ExportOwners::record(const std::string& name, const graph::AccessRights& rights,
                            const std::string& temporary) const {
  GRAFT_TRY(files_.create_directories(records_));
  GRAFT_TRY_ASSIGN(const auto file, files_.open(temporary, env::OpenMode::kCreateNew));
  absl::Cleanup discard = [&] { static_cast<void>(files_.remove(temporary)); };
  GRAFT_TRY(file->write_at(
      0, fmt::format("{}\n{}\n{}\n", rights.user(), rights.database(), absl::StrJoin(rights.roles(), ","))));
  GRAFT_TRY(file->sync());
  GRAFT_TRY(files_.rename(temporary, records_ + name));
  std::move(discard).Cancel();
  return files_.sync_directory(records_);
}

Status ExportOwners::forget_deleted_files() const {
  GRAFT_TRY_ASSIGN(const std::vector<std::string> recorded, files_.list(records_));
  GRAFT_TRY_ASSIGN(const std::vector<std::string> present, files_.list(folder_));
  for (const std::string& name : recorded) {
    if (!std::ranges::binary_search(present, name)) GRAFT_TRY(files_.remove(records_ + name));
  }
  return {};
}

}  // namespace graft::cypher::apoc
