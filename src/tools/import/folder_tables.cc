#include "tools/import/folder_tables.h"

#include <absl/strings/str_join.h>
#include <re2/re2.h>

#include "tables/bad_input.h"
#include "tables/in_memory.h"
#include "tools/import/importer.h"

namespace graft::tools {
namespace {

// Returns the empty string if the extension is not that of a table.
std::string table_name_of_file(const std::string& file) {
  static const RE2 kTableFile(R"((?is)(.+)\.(?:csv|tsv|parquet|jsonl|ndjson)(?:\.gz|\.zst|\.zip)?)", RE2::Latin1);
  std::string name;
  RE2::FullMatch(file, kTableFile, &name);
  return name;
}

bool is_folder_of_parts(env::FileSystem& files, const std::string& path) {
  const auto names = files.list(path);
  return names.ok() && std::ranges::any_of(*names, [](const std::string& name) {
           return !table_name_of_file(name).empty() || name.find('=') != std::string::npos;
         });
}

// The shell of SQLite writes not even a header for a table without rows.
bool is_empty_table_file(env::FileSystem& files, const std::string& path) {
  const auto file = files.open(path, env::OpenMode::kRead);
  if (!file.ok() || files.list(path).ok()) return false;
  const Result<uint64_t> size = (*file)->size();
  return size.ok() && *size == 0;
}

class FolderTables final : public TableSet {
 public:
  Status open(env::FileSystem& files, const std::string& folder, const ImportSource& defaults) {
    GRAFT_TRY_ASSIGN(const auto entries, files.list(folder));
    std::vector<std::string> left_out;
    for (const std::string& entry : entries) {
      if (entry.starts_with('.')) continue;
      const std::string path = fmt::format("{}{}{}", folder, folder.ends_with('/') ? "" : "/", entry);
      std::string name = table_name_of_file(entry);
      if (name.empty() && is_folder_of_parts(files, path)) name = entry;
      if (name.empty() || is_empty_table_file(files, path)) left_out.push_back(entry);
      else GRAFT_TRY(add_table(files, name, path, defaults));
    }
    if (sources_.empty())
      return bad_input("{} has no export.json, and no tables in .csv, .tsv, .jsonl or .parquet files", folder);
    if (!left_out.empty())
      schema_.warnings.push_back(
          fmt::format("these files are left out, because they are empty or not named like tables: {}.",
                      absl::StrJoin(left_out, ", ")));
    schema_.declares_keys = false;
    return {};
  }

  const RelationalSchema& schema() const override { return schema_; }
  std::vector<ImportSource> sources(const std::string& table) const override { return sources_.at(table); }

 private:
  Status add_table(env::FileSystem& files, const std::string& name, const std::string& path,
                   const ImportSource& defaults) {
    if (sources_.contains(name))
      return bad_input("{} and {} are both the table '{}': move one away", sources_.at(name).front().paths.front(),
                       path, name);
    ImportPlan plan;
    GRAFT_TRY(add_table_files(files, {path}, defaults, &plan));
    RelationalTable table{.name = name, .label = name};
    AtOnceRunner runner;
    SourceReader reader(files, runner, [&](const std::string& text) { table.warning = text; }, false, open_typed_table);
    for (ImportSource& source : plan.sources) {
      RoleGuess roles;
      GRAFT_TRY(reader.find_columns(source, &roles));
      if (!source.plain)
        return bad_input(
            "{} has the header of a graph's file, but its folder has no export.json: finish the export, or give the "
            "files with --nodes and --relationships",
            path);
      for (size_t i = 0; i < source.columns.size(); ++i) {
        SourceColumn& column = source.columns[i];
        if (column.role == SourceColumn::Role::kId) column.role = SourceColumn::Role::kProperty;  // the mapping decides
        if (!column.name.empty() && table.column(column.name) == nullptr)
          table.columns.push_back({column.name, source.sample.columns[i].size() == source.sample.rows});
      }
    }
    schema_.tables.push_back(std::move(table));
    sources_[name] = std::move(plan.sources);
    return {};
  }

  RelationalSchema schema_;
  std::map<std::string, std::vector<ImportSource>> sources_;
};

}  // namespace

Result<std::unique_ptr<TableSet>> open_folder_tables(env::FileSystem& files, const std::string& folder,
                                                     const ImportSource& defaults) {
  auto tables = std::make_unique<FolderTables>();
  GRAFT_TRY(tables->open(files, folder, defaults));
  return {std::move(tables)};
}

}  // namespace graft::tools
