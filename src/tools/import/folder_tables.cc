#include "tools/import/folder_tables.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_join.h>
#include <re2/re2.h>

#include "tables/bad_input.h"
#include "tables/columns.h"
#include "tables/in_memory.h"
#include "tools/formats/shell_word.h"
#include "tools/import/importer.h"

namespace graft::tools {
namespace {

// Returns the empty string if the entry is neither a file with a table's extension, nor a folder with such a file.
std::string table_name_of_entry(env::FileSystem& files, const std::string& path) {
  static const RE2 kTableFile(R"((?is)([^.].*)\.(?:csv|tsv|parquet|json|jsonl|ndjson)(?:\.gz|\.zst|\.zip)?)",
                              RE2::Latin1);
  const std::string entry = path.substr(path.rfind('/') + 1);
  if (std::string name; RE2::FullMatch(entry, kTableFile, &name)) return name;
  const auto parts = files.list(path);
  const auto is_part = [&](const std::string& part) {
    return part.find('=') != std::string::npos || !table_name_of_entry(files, path + '/' + part).empty();
  };
  return !entry.starts_with('.') && parts.ok() && std::ranges::any_of(*parts, is_part) ? entry : "";
}

bool begins_with_letter(const std::string& text) {
  return !text.empty() &&
         (absl::ascii_isalpha(static_cast<unsigned char>(text[0])) || static_cast<unsigned char>(text[0]) >= 0x80);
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
  Status open(env::FileSystem& files, const std::string& folder, const ImportSource& defaults,
              const MappingOptions& options) {
    GRAFT_TRY_ASSIGN(const auto entries, files.list(folder));
    std::vector<std::string> left_out;
    Error unread{ErrorCode::kInvalidArgument, ""};
    std::string skips;
    for (const std::string& entry : entries) {
      if (entry.starts_with('.')) continue;
      const std::string path = fmt::format("{}{}{}", folder, folder.ends_with('/') ? "" : "/", entry);
      const std::string name = table_name_of_entry(files, path);
      if (name.empty() || is_empty_table_file(files, path)) {
        left_out.push_back(entry);
      } else if (!is_table_chosen({.name = name}, options)) {
        schema_.tables.push_back({.name = name, .label = name});
      } else if (const Status added = add_table(files, name, path, defaults); !added.ok()) {
        unread.message += added.error().message + '\n';
        skips += " --skip-table " + escape_controls(shell_word(name));
      }
    }
    if (!skips.empty())
      return Error{unread.code, unread.message + "To import the folder without such files, give" + skips};
    if (sources_.empty())
      return bad_input("{} has no export.json, and no tables in .csv, .tsv, .json, .jsonl or .parquet files", folder);
    if (!left_out.empty())
      schema_.warnings.push_back(
          fmt::format("these files are left out, because they are empty or not named like tables: {}.",
                      absl::StrJoin(left_out, ", ")));
    schema_.declares_keys = false;
    return {};
  }

  const RelationalSchema& schema() const override { return schema_; }
  std::vector<ImportSource> sources(const std::string& table) const override {
    return sources_.contains(table) ? sources_.at(table) : std::vector<ImportSource>();
  }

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
    SourceReader reader(files, runner, [](const std::string&) {}, false, open_typed_table);
    for (ImportSource& source : plan.sources) {
      GRAFT_TRY(reader.find_columns(source));
      if (!source.plain)
        return bad_input(
            "{} has the header of a graph's file, but its folder has no export.json: finish the export, or give the "
            "files with --nodes and --relationships",
            path);
      GRAFT_TRY(with_place(path, check_source_columns(source)));
      for (size_t i = 0; i < source.columns.size(); ++i) {
        const SourceColumn& column = source.columns[i];
        if (!column.name.empty() && table.column(column.name) == nullptr)
          table.columns.push_back({column.name, source.sample.columns[i].size() == source.sample.rows,
                                   std::ranges::any_of(source.sample.columns[i], begins_with_letter)});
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
                                                     const ImportSource& defaults, const MappingOptions& options) {
  auto tables = std::make_unique<FolderTables>();
  GRAFT_TRY(tables->open(files, folder, defaults, options));
  return {std::move(tables)};
}

}  // namespace graft::tools
