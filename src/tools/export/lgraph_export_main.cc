// lgraph_export: writes one version of a running database to files. docs/migrate/export.md

#include <fmt/core.h>

#include <CLI/CLI.hpp>

#include "base/user_text.h"
#include "base/version.h"
#include "env/duration_text.h"
#include "env/posix/file_system.h"
#include "env/posix/machine.h"
#include "tables/progress.h"
#include "tools/client/tugraph_usage.h"
#include "tools/export/exporter.h"
#include "tools/export/query_export.h"

int main(int argc, char** argv) {
  using namespace graft;
  if (const std::string advice = tools::tugraph_export_advice({argv, argv + argc}); !advice.empty()) {
    std::fputs(advice.c_str(), stderr);
    return 1;
  }
  CLI::App app("Writes the graph and its schema to files, as of one moment, while writes go on.", "lgraph_export");
  app.footer(R"(Examples:
  lgraph_export --to export
  lgraph_export --to export --format jsonl --compress zst --uri bolt://192.0.2.3
  lgraph_export --to export --database sales@-PT10M
  lgraph_export --to people.parquet --query 'MATCH (p:Person) RETURN p.name AS name'
  lgraph_import --from export --to data      # makes an exact copy)");
  app.set_version_flag("--version", std::string(kVersion));
  tools::ExportOptions options;
  tools::Target target;
  app.add_option("--to", options.directory, "A new or empty directory; with --query, a new file")
      ->type_name("PATH")
      ->required();
  std::string query;
  app.add_option("--query", query, "Write the result of this statement instead")
      ->type_name("CYPHER")
      ->check(tools::refuse_empty);
  app.add_option("--format", options.format)
      ->check(CLI::IsMember({"csv", "jsonl", "parquet", "cypher"}))
      ->capture_default_str();
  app.add_option("--compress", options.compression)->check(CLI::IsMember({"gz", "zst"}));
  app.add_flag("--spreadsheet", options.spreadsheet, "CSV for spreadsheets, not for lgraph_import: =1+1 stays text");
  app.add_flag("--data-only", options.data_only,
               "Leave out the schema, triggers and denials. Needed by a user who is no administrator");
  target.add_stale_option(app);
  target.add_options(app, "By default the user's home database; NAME@MOMENT is its past");
  app.add_option("-g,--graph", target.database)->check(tools::refuse_empty)->group("");  // TuGraph's
  CLI11_PARSE(app, argc, argv);

  env::raise_descriptor_limit();  // each combination of labels has an open file
  env::PosixFileSystem files;
  const env::PosixClock clock;
  const env::Duration begun = clock.monotonic();
  if (!query.empty()) {
    if (app.count("--format") == 0) options.format = tools::format_of_extension(options.directory);
    const Result<uint64_t> rows = tools::export_query(files, target, query, options);
    if (!rows.ok()) fmt::print(stderr, "lgraph_export: {}\n", escape_controls_in_lines(rows.error().message));
    else
      fmt::print("Exported {} to {} in {}.\n", tools::counted(*rows, "row"), options.directory,
                 env::duration_text(clock.monotonic() - begun));
    return rows.ok() ? 0 : 1;
  }
  const Result<tools::ExportCounts> counts = tools::export_database(files, target, options);
  if (!counts.ok()) {
    fmt::print(stderr, "lgraph_export: {}\n", escape_controls_in_lines(counts.error().message));
    return 1;
  }
  fmt::print("Exported {} and {} to {} in {}.\n", tools::counted(counts->nodes, "node"),
             tools::counted(counts->relationships, "relationship"), options.directory,
             env::duration_text(clock.monotonic() - begun));
}
