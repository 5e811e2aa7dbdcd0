#include "replication/recovery/leftover_files.h"

#include <vector>

#include <absl/strings/numbers.h>
#include <absl/strings/str_split.h>
#include <fmt/format.h>

#include "graph/access/database_records.h"
#include "graph/catalog/catalog_data.h"

namespace graft::replication {
namespace {

bool is_set_aside_by_server(const std::string& name) {
  return name.starts_with("damaged-") || name.starts_with("set-aside-");
}

// The names are DATABASE-INDEX.hnsw, perhaps followed by .tmp. An erasure gives all indexes new ids.
bool is_stale_vector_file(const std::string& name, const storage::VersionRef& version) {
  const std::vector<std::string> parts = absl::StrSplit(name, absl::ByAnyChar("-."));
  graph::DatabaseNo database = 0;
  graph::IndexId index = 0;
  if (parts.size() < 3 || parts[2] != "hnsw" || !absl::SimpleAtoi(parts[0], &database) ||
      !absl::SimpleAtoi(parts[1], &index))
    return false;
  const graph::GraphView view(version.in(database));
  return !graph::database_of(view) || view.catalog_data().index(index) == nullptr;
}

Status remove_entries_if(env::FileSystem& fs, const std::string& directory, const auto& is_unwanted) {
  GRAFT_TRY_ASSIGN(const bool exists, fs.exists(directory));
  if (!exists) return {};
  GRAFT_TRY_ASSIGN(const std::vector<std::string> names, fs.list(directory));
  for (const std::string& name : names) {
    if (is_unwanted(name)) GRAFT_TRY(fs.remove_tree(fmt::format("{}/{}", directory, name)));
  }
  return fs.sync_directory(directory);
}

}  // namespace

Status remove_leftover_files(env::FileSystem& fs, const std::string& directory, const storage::VersionRef& version) {
  GRAFT_TRY(remove_entries_if(fs, directory, is_set_aside_by_server));
  return remove_entries_if(fs, directory + "/vectors",
                           [&](const std::string& name) { return is_stale_vector_file(name, version); });
}

Result<std::string> list_leftover_folders(env::FileSystem& fs, const std::string& directory) {
  GRAFT_TRY_ASSIGN(std::vector<std::string> names, fs.list(directory));
  std::erase_if(names, [](const std::string& name) {
    return !is_set_aside_by_server(name) && !name.starts_with("before-recovery-");
  });
  return fmt::format("{}", fmt::join(names, ", "));
}

}  // namespace graft::replication
