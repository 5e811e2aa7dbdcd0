#include "tools/import/folder_tables.h"

#include <absl/strings/str_join.h>
#include <re2/re2.h>

#include "tables/bad_input.h"
#include "tables/in_memory.h"
#include "tables/key_words.h"
#include "tables/text_blocks.h"
#include "tools/import/importer.h"

namespace graft::tools {
namespace {

constexpr std::string_view kUsualListsOfRows[] = {"data", "rows", "records", "results", "items"};
constexpr size_t kRowPrefixBytes = 256;

// Returns the empty string if the entry is neither a file with such an extension, nor a folder of such files.
std::string table_name_of_entry(env::FileSystem& files, const std::string& path, const RE2& table_file) {
  const std::string entry = path.substr(path.rfind('/') + 1);
  if (std::string name; RE2::FullMatch(entry, table_file, &name)) return name;
  const auto parts = files.list(path);
  const auto is_part = [&](const std::string& part) {
    return RE2::FullMatch(part, table_file) || part.find('=') != std::string::npos;
  };
  return parts.ok() && std::ranges::any_of(*parts, is_part) ? entry : "";
}

// Settings, mappings and descriptions of the data are JSON too. Those are a single object, or have no row that a graph
// can hold. Beside tables of other formats, a JSON file has to be a table beyond doubt.
Status check_is_json_table(env::FileSystem& files, const std::string& path, const std::string& name,
                           const ImportSource& defaults, bool is_beside_tables) {
  ImportPlan plan;
  GRAFT_TRY(add_table_files(files, {path}, defaults, &plan));
  ImportSource& source = plan.sources.at(0);
  AtOnceRunner runner;
  SourceReader reader(files, runner, [](const std::string&) {}, false, open_typed_table);
  RoleGuess roles;
  GRAFT_TRY(reader.find_columns(source, &roles));
  const std::string& first = source.paths.front();
  GRAFT_TRY_ASSIGN(const auto table, reader.open_after_header(source, first));
  GRAFT_TRY_ASSIGN(auto block, table->next());
  if (block == nullptr || !source.plain) return bad_input("{} has no rows of a table", first);
  const ImportBatch batch = RowParser(source, first).parse(std::move(block));
  if (batch.rows.empty() || (is_beside_tables && !batch.bad.empty()))
    return bad_input("{}: {}", first, batch.bad.empty() ? "no rows" : batch.bad.begin()->second.reason);
  GRAFT_TRY_ASSIGN(TextBlocks text, TextBlocks::open(files, first, source.text.skip_lines));
  GRAFT_TRY_ASSIGN(const std::string_view start, text.peek());
  const size_t begin = start.find_first_not_of(" \t\r\n"), end = start.find_last_not_of(" \t\r\n") + 1;
  const std::string_view row = batch.rows.front().source;
  if (begin < end && row.starts_with(start.substr(begin, end - begin)))
    return bad_input("{} is a single object", first);
  if (!is_beside_tables || begin >= end || start[begin] != '{') return {};
  const size_t first_row = start.find(row.substr(0, kRowPrefixBytes));
  const auto precedes_rows = [&](std::string_view member) {
    return start.substr(0, first_row).find(fmt::format("\"{}\"", member)) != std::string_view::npos;
  };
  if (first_row == begin || precedes_rows(name) || std::ranges::any_of(kUsualListsOfRows, precedes_rows)) return {};
  return bad_input("its list of objects is not called '{}', so the file may only describe the data", name);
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
    static const RE2 kTableFile(R"((?is)(.+)\.(?:csv|tsv|parquet|jsonl|ndjson)(?:\.gz|\.zst|\.zip)?)", RE2::Latin1);
    static const RE2 kJsonFile(R"((?is)(.+)\.json(?:\.gz|\.zst|\.zip)?)", RE2::Latin1);
    std::vector<std::string> left_out;
    std::vector<std::pair<std::string, std::string>> json_files;  // with the names of their tables
    for (const std::string& entry : entries) {
      if (entry.starts_with('.')) continue;
      const std::string path = fmt::format("{}{}{}", folder, folder.ends_with('/') ? "" : "/", entry);
      const std::string name = table_name_of_entry(files, path, kTableFile);
      const std::string json_name = table_name_of_entry(files, path, kJsonFile);
      if ((name.empty() && json_name.empty()) || is_empty_table_file(files, path)) left_out.push_back(entry);
      else if (name.empty()) json_files.emplace_back(path, json_name);
      else GRAFT_TRY(add_table(files, name, path, defaults));
    }
    const bool has_tables = !sources_.empty();
    for (const auto& [path, name] : json_files) {
      const auto is_namesake = [&own = name](const auto& other) {
        return is_noun_or_plural(own, other.first) || is_noun_or_plural(other.first, own);
      };
      const Status is_table = std::ranges::any_of(sources_, is_namesake)
                                  ? bad_input("another file has the table '{}'", name)
                                  : check_is_json_table(files, path, name, defaults, has_tables);
      if (is_table.ok()) GRAFT_TRY(add_table(files, name, path, defaults));
      else schema_.warnings.push_back(fmt::format("{} is left out: {}.", path, is_table.error().message));
    }
    if (sources_.empty())
      return bad_input("{} has no export.json, and no tables in .csv, .tsv, .json, .jsonl or .parquet files{}{}",
                       folder, schema_.warnings.empty() ? "" : ". ", absl::StrJoin(schema_.warnings, " "));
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
