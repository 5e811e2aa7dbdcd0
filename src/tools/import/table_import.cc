#include "tools/import/table_import.h"

#include <re2/re2.h>

#include "tables/bad_input.h"
#include "tables/progress.h"
#include "tools/formats/shell_word.h"
#include "tools/import/folder_tables.h"
#include "tools/import/key_scan.h"
#include "tools/import/mapping_plan.h"

namespace graft::tools {
namespace {

constexpr const char* kPostgresScheme = R"(^postgres(?:ql)?(?:\+\w+)?://)";

// A given mapping chooses the tables that it names.
MappingOptions chosen_files(const TableImport& import) {
  MappingOptions options = import.mapping;
  if (options.given)
    for (const MappedTable& mapped : options.given->tables) options.tables.push_back(mapped.table);
  return options;
}

Result<std::unique_ptr<TableSet>> open_table_set(env::FileSystem& files, const TableImport& import) {
  GRAFT_CHECK(import.origin != TableOrigin::kNone);
  if (import.origin == TableOrigin::kSqlite) return open_sqlite_tables(import.path);
  if (import.origin == TableOrigin::kPostgres) return open_postgres_tables(import.login);
  return open_folder_tables(files, import.path, import.defaults, chosen_files(import));
}

Result<MappingChoice> choose_with_warnings(env::FileSystem& files, const TableSet& tables,
                                           const MappingOptions& options) {
  GRAFT_TRY(check_mapping_options(tables.schema(), options));
  const RunSurvey survey = [&](LinkSurvey* questions) { return survey_tables(files, tables, questions); };
  GRAFT_TRY_ASSIGN(MappingChoice choice, choose_mapping(tables.schema(), options, survey));
  for (const std::string& warning : choice.warnings) fmt::print(stderr, "Warning: {}\n", escape_controls(warning));
  return choice;
}

std::vector<std::string> describe_proposals(const std::vector<SurveyedLink>& proposals, const std::string& command) {
  std::vector<std::string> lines;
  for (const bool is_exact : {true, false}) {
    std::string options;
    for (const SurveyedLink& link : proposals) {
      if ((link.basis == SurveyedLink::Basis::kExact) != is_exact) continue;
      if (options.empty())
        lines.emplace_back(is_exact ? "These columns are not linked, although their names agree exactly with a key:"
                                    : "These columns may be links too. Check each before you give its option:");
      const std::string option = "--link " + shell_word(qualified_columns(link.table, link.key.columns) + '=' +
                                                        qualified_columns(link.key.parent, link.key.parent_columns));
      lines.push_back(fmt::format("  {}  (finds {} of {})", option, count_text(link.counts.found),
                                  counted(link.counts.values, "value")));
      options += ' ' + option;
    }
    if (!is_exact || options.empty()) continue;
    const bool dangles = std::ranges::any_of(proposals, [](const SurveyedLink& link) {
      return link.basis == SurveyedLink::Basis::kExact && link.counts.found != link.counts.values;
    });
    lines.emplace_back("To link them, add --accept-proposals, or run this for a new directory or an empty database:");
    lines.push_back(
        fmt::format("  {}{}{}", command, options,
                    dangles && command.find(" --skip-dangling") == std::string::npos ? " --skip-dangling" : ""));
  }
  return lines;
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
  const Mapping& mapping = choice.mapping;
  GRAFT_TRY(with_place(mapping_path.empty() ? "--from" : mapping_path, check_mapping(mapping, schema)));
  for (const MappedTable& mapped : mapping.tables)
    if (schema.table(mapped.table)->has_row_security && !import.mapping.allows_row_security)
      return bad_input(
          "row-level security may hide rows of '{}'. Connect as a user with BYPASSRLS, or give --enable-row-security "
          "to import only the rows that this user may see",
          mapped.table);
  print_mapping(mapping);
  GRAFT_TRY_ASSIGN(ImportPlan plan, plan_mapping(*tables, mapping));
  plan.closing_lines = describe_proposals(choice.proposals, import.command);
  return plan;
}

Status write_proposed_mapping(env::FileSystem& files, const TableImport& import, const std::string& mapping_path) {
  GRAFT_TRY_ASSIGN(const auto tables, open_table_set(files, import));
  GRAFT_TRY_ASSIGN(const MappingChoice choice, choose_with_warnings(files, *tables, import.mapping));
  GRAFT_TRY(write_mapping(files, mapping_path, choice.mapping));
  print_mapping(choice.mapping);
  for (const std::string& line : describe_proposals(choice.proposals, import.command))
    fmt::print("{}\n", escape_controls(line));
  fmt::print("Wrote {0}, and imported nothing. To import by that file, give --mapping {0}.\n",
             escape_controls(mapping_path));
  return {};
}

}  // namespace graft::tools
