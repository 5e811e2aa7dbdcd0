#include "tools/export/exporter.h"

#include "tables/bad_input.h"
#include "tools/export/stored_statements.h"

namespace graft::tools {

Result<ExportCounts> export_database(env::FileSystem& files, const Target& target, const ExportOptions& options) {
  if (options.format == "parquet" && !options.compression.empty())
    return bad_input("Parquet files are compressed already: leave out --compress");
  if (options.spreadsheet && options.format != "csv") return bad_input("--spreadsheet writes CSV: leave out --format");
  if (const std::string problem = unexpanded_path_problem(options.directory); !problem.empty())
    return bad_input("--to: {}", problem);
  GRAFT_TRY_ASSIGN(Client client, Client::connect(target, Client::Mode::kRead));
  const bool with_schema = !options.data_only && !options.spreadsheet;
  if (with_schema) {
    ExportManifest trial;  // before the directory is made
    const auto read = read_schema(client, &trial);
    if (!read.ok() && read.error().code == ErrorCode::kForbidden)
      return bad_input(
          "this user may not read the database's constraints, triggers and denials, which a copy needs. Export as an "
          "administrator, or give --data-only to export the data that this user may see, without them. The server "
          "said: {}",
          read.error().message);
    if (!read.ok()) return read.error();
    warn_of_definitions_in_neo4j(client);
  }
  GRAFT_TRY(files.create_directories(options.directory));
  GRAFT_TRY_ASSIGN(auto present, files.list(options.directory));
  std::erase(present, "lost+found");
  if (!present.empty())
    return bad_input("directory {} is not empty (it contains '{}'): give a new or empty one", options.directory,
                     present.front());
  ExportCounts counts;
  const Status done = read_one_version(client, [&]() -> Status {
    ExportManifest manifest;
    if (with_schema) GRAFT_TRY(read_schema(client, &manifest));
    GRAFT_TRY_ASSIGN(counts, options.format == "cypher" ? export_script(files, client, options, manifest)
                                                        : export_tables(files, client, options, manifest));
    if (!statements_after_data(manifest.description).empty())
      fmt::print("The export contains the triggers, jobs and named routines, with their texts and parameters.\n");
    return {};
  });
  if (done.ok()) return counts;
  // A change of the source shows only after the last file, and the files must not pass for a finished export.
  for (const std::string& last :
       {options.directory + "/export.json", options.directory + "/graph." + options.extension()})
    if (const Result<bool> written = files.exists(last); written.ok() && *written) GRAFT_TRY(files.remove(last));
  return done.error();
}

}  // namespace graft::tools
