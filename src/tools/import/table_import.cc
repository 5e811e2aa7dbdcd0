#include "tools/import/table_import.h"

#include <re2/re2.h>

#include "tables/bad_input.h"
#include "tools/import/folder_tables.h"
#include "tools/import/key_review.h"
#include "tools/import/mapping_plan.h"

namespace graft::tools {
namespace {

constexpr const char* kPostgresScheme = R"(^postgres(?:ql)?(?:\+\w+)?://)";

Result<std::unique_ptr<TableSet>> open_table_set(env::FileSystem& files, const TableImport& import) {
  GRAFT_CHECK(import.origin != TableOrigin::kNone);
  if (import.origin == TableOrigin::kSqlite) return open_sqlite_tables(import.path);
  if (import.origin == TableOrigin::kPostgres) return open_postgres_tables(import.login);
  return open_folder_tables(files, import.path, import.defaults);
}

Result<MappingChoice> choose_with_warnings(env::FileSystem& files, const TableSet& tables,
                                           const MappingOptions& options) {
  GRAFT_TRY(check_mapping_options(tables.schema(), options));
  Status reviewed;
  MappingChoice choice = choose_mapping(tables.schema(), options, [&](RelationalSchema* guessed) {
    reviewed = review_guessed_keys(files, tables, guessed);
  });
  GRAFT_TRY(reviewed);
  for (const std::string& warning : choice.warnings) fmt::print(stderr, "Warning: {}\n", escape_controls(warning));
  return choice;
}

void print_mapping(const Mapping& mapping) {
  for (const std::string& line : describe_mapping(mapping)) fmt::print("{}\n", escape_controls(line));
}

}  // namespace

TableOrigin find_table_origin(env::FileSystem& files, const std::string& from) {
  if (RE2::PartialMatch(from, kPostgresScheme)) return TableOrigin::kPostgres;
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

void adapt_postgres_uri(TableImport* import) {
  static const RE2 kSchema("([?&])schema=([^&@]*)(?:&|$)");
  std::string& uri = import->login.uri;
  RE2::Replace(&uri, kPostgresScheme, "postgresql://");
  std::string separator, schema;
  if (!RE2::PartialMatch(uri, kSchema, &separator, &schema)) return;
  RE2::Replace(&uri, kSchema, separator);
  if (uri.ends_with(separator)) uri.pop_back();
  if (import->mapping.schemas.empty() && import->mapping.tables.empty()) import->mapping.schemas = {schema};
}

Result<ImportPlan> plan_tables(env::FileSystem& files, const TableImport& import, const std::string& mapping_path) {
  GRAFT_TRY_ASSIGN(const auto tables, open_table_set(files, import));
  const RelationalSchema& schema = tables->schema();
  GRAFT_TRY_ASSIGN(const MappingChoice choice, choose_with_warnings(files, *tables, import.mapping));
  if (!choice.ambiguities.empty())
    return bad_input("{}: add the right foreign key to the file of --write-mapping, and give that file with --mapping",
                     choice.ambiguities.front());
  const Mapping& mapping = choice.mapping;
  GRAFT_TRY(with_place(mapping_path.empty() ? "--from" : mapping_path, check_mapping(mapping, schema)));
  print_mapping(mapping);
  return plan_mapping(*tables, mapping);
}

Status write_proposed_mapping(env::FileSystem& files, const TableImport& import, const std::string& mapping_path) {
  GRAFT_TRY_ASSIGN(const auto tables, open_table_set(files, import));
  GRAFT_TRY_ASSIGN(const MappingChoice choice, choose_with_warnings(files, *tables, import.mapping));
  for (const std::string& ambiguity : choice.ambiguities)
    fmt::print(stderr, "Warning: {}. Add the right foreign key to the mapping.\n", escape_controls(ambiguity));
  GRAFT_TRY(write_mapping(files, mapping_path, choice.mapping));
  print_mapping(choice.mapping);
  fmt::print("Wrote {0}, and imported nothing. To import by that file, give --mapping {0}.\n",
             escape_controls(mapping_path));
  return {};
}

}  // namespace graft::tools
