#pragma once

#include "tools/export/graph_reader.h"

namespace graft::tools {

struct ExportOptions {
  std::string directory;
  std::string format = "csv";  // or jsonl, parquet, cypher
  std::string compression;     // or gz, zst
  bool spreadsheet = false;    // CSV in which no cell is a formula, without a manifest
  bool data_only = false;      // without the schema, the triggers and the denials

  std::string extension() const { return format + (compression.empty() ? "" : ".") + compression; }
};

struct ExportCounts {
  uint64_t nodes = 0, relationships = 0;
};

// Writes one version of the database into a new or empty directory. The manifest or script is renamed into place last.
Result<ExportCounts> export_database(env::FileSystem& files, const Target& target, const ExportOptions& options);

// The two forms of export; call within a transaction. `manifest` comes from read_schema. This one writes a file for
// each combination of labels and for each type, then the manifest.
Result<ExportCounts> export_tables(env::FileSystem& files, Client& client, const ExportOptions& options,
                                   ExportManifest manifest);
// One script, with a statement on each line.
Result<ExportCounts> export_script(env::FileSystem& files, Client& client, const ExportOptions& options,
                                   const ExportManifest& manifest);

}  // namespace graft::tools
