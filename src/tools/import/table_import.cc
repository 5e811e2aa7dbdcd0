#include "tools/import/table_import.h"

#include "tables/bad_input.h"
#include "tools/import/folder_tables.h"
#include "tools/import/mapping_plan.h"

namespace graft::tools {
namespace {

Result<std::unique_ptr<TableSet>> open_table_set(env::FileSystem& files, const TableImport& import) {
  GRAFT_CHECK(import.origin != TableOrigin::kNone);
  if (import.origin == TableOrigin::kSqlite) return open_sqlite_tables(import.path);
  if (import.origin == TableOrigin::kPostgres) return open_postgres_tables(import.login);
  return open_folder_tables(files, import.path, import.defaults);
}

Status skip_mapped_columns(const ColumnNames& names, const RelationalSchema& schema, Mapping* mapping) {
  for (const std::string& name : names) {
    bool found = false;
    for (MappedTable& mapped : mapping->tables) {
      const RelationalTable* table = schema.table(mapped.table);
      if (table == nullptr || table->column(name) == nullptr) continue;
      found = true;
      mapped.skipped.push_back(name);
      if (std::ranges::count(mapped.key, name) != 0) mapped.key.clear();
    }
    if (!found) return bad_input("--skip-column: none of the tables has a column '{}'", name);
  }
  return {};
}

Mapping propose_with_warnings(const RelationalSchema& schema) {
  std::vector<std::string> warnings = schema.warnings;
  Mapping mapping = propose_mapping(schema, &warnings);
  if (mapping.tables.size() > 1 &&
      std::ranges::all_of(mapping.tables, [](const MappedTable& mapped) { return mapped.foreign_keys.empty(); }))
    warnings.emplace_back(
        "no foreign key was found, so there are no relationships. To add some, edit the file of --write-mapping.");
  for (const std::string& warning : warnings) fmt::print(stderr, "Warning: {}\n", escape_controls(warning));
  return mapping;
}

void print_mapping(const Mapping& mapping) {
  for (const std::string& line : describe_mapping(mapping)) fmt::print("{}\n", escape_controls(line));
}

}  // namespace

TableOrigin find_table_origin(env::FileSystem& files, const std::string& from) {
  if (from.starts_with("postgresql://") || from.starts_with("postgres://")) return TableOrigin::kPostgres;
  if (from.empty()) return TableOrigin::kNone;
  if (const auto names = files.list(from); names.ok()) {
    const bool is_export = std::ranges::count(*names, "export.json") + std::ranges::count(*names, "copy.cypher") != 0;
    return is_export ? TableOrigin::kNone : TableOrigin::kFolder;
  }
  constexpr std::string_view kSqliteMagic("SQLite format 3\0", 16);
  std::string start(kSqliteMagic.size(), ' ');
  const auto file = files.open(from, env::OpenMode::kRead);
  const bool is_sqlite = file.ok() && (*file)->read_at(0, start.data(), start.size()).ok() && start == kSqliteMagic;
  return is_sqlite ? TableOrigin::kSqlite : TableOrigin::kNone;
}

Result<ImportPlan> plan_tables(env::FileSystem& files, const TableImport& import, const std::string& mapping_path) {
  GRAFT_TRY_ASSIGN(const auto tables, open_table_set(files, import));
  const RelationalSchema& schema = tables->schema();
  const bool proposes = mapping_path.empty();
  if (proposes && !schema.ambiguities.empty())
    return bad_input("{}: add the right foreign key to the file of --write-mapping, and give that file with --mapping",
                     schema.ambiguities.front());
  GRAFT_TRY_ASSIGN(Mapping mapping, proposes ? propose_with_warnings(schema) : read_mapping(files, mapping_path));
  GRAFT_TRY(skip_mapped_columns(import.defaults.skipped_columns, schema, &mapping));
  GRAFT_TRY(with_place(proposes ? "--from" : mapping_path, check_mapping(mapping, schema)));
  print_mapping(mapping);
  return plan_mapping(*tables, mapping);
}

Status write_proposed_mapping(env::FileSystem& files, const TableImport& import, const std::string& mapping_path) {
  GRAFT_TRY_ASSIGN(const auto tables, open_table_set(files, import));
  Mapping mapping = propose_with_warnings(tables->schema());
  for (const std::string& ambiguity : tables->schema().ambiguities)
    fmt::print(stderr, "Warning: {}. Add the right foreign key to the mapping.\n", escape_controls(ambiguity));
  GRAFT_TRY(skip_mapped_columns(import.defaults.skipped_columns, tables->schema(), &mapping));
  GRAFT_TRY(write_mapping(files, mapping_path, mapping));
  print_mapping(mapping);
  fmt::print("Wrote {0}, and imported nothing. To import by that file, give --mapping {0}.\n",
             escape_controls(mapping_path));
  return {};
}

}  // namespace graft::tools
