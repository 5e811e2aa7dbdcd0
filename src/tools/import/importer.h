#pragma once

#include <cstdio>
#include <optional>

#include "tables/source_reader.h"
#include "tools/formats/table_files.h"
#include "tools/import/key_linker.h"

namespace graft::tools {

// Opens a table in any format but CSV.
Result<std::unique_ptr<TableReader>> open_typed_table(env::FileSystem& files, const ImportSource& source,
                                                      const std::string& path);

// Carries out a plan: the schema, the headers of all files, nodes, relationships. Files are read here, parsed on the
// pool and given to the sink in order, so the same input always gives the same graph.
class Importer {
 public:
  struct Options {
    bool continue_on_error = false;
    std::string bad_rows = "bad-rows.csv";            // written if rows are skipped
    std::FILE *reports = stdout, *warnings = stderr;  // null: none
  };
  struct Counts {
    uint64_t nodes = 0, relationships = 0, skipped = 0;
  };

  Importer(env::FileSystem& files, env::TaskRunner& pool, ImportSink& sink, Options options)
      : files_(files),
        reader_(
            files, pool, [this](const std::string& text) { warn(text); }, true, open_typed_table),
        sink_(sink),
        options_(std::move(options)) {}

  Result<Counts> run(ImportPlan plan);

 private:
  Status run_steps(ImportPlan& plan);
  Status create_missing_nodes(ImportSource& source);
  Status load(ImportSource& source);
  Status load_graph(GraphSource& graph, ImportSource options);
  Status add(const ImportSource& source, const std::string& path, ImportBatch batch);
  Status reject_repeated_keys(const ImportSource& source, const std::string& path, ImportBatch* batch);
  Status add_links(const ImportSource& source, ImportBatch* batch);
  Status report_bad_rows(const ImportSource& source, const std::string& path, const ImportBatch& batch);
  void warn(const std::string& text) const;

  env::FileSystem& files_;
  SourceReader reader_;
  ImportSink& sink_;
  const Options options_;
  std::optional<KeyLinker> linker_;
  std::optional<OutputFile> bad_rows_;
  Counts counts_;
  const ImportSource* doubted_key_ = nullptr;  // the last source whose repeated key has been reported
};

}  // namespace graft::tools
