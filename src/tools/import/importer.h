#pragma once

#include <cstdio>
#include <optional>

#include "tables/source_reader.h"
#include "tools/formats/table_files.h"
#include "tools/import/file_mapper.h"
#include "tools/import/missing_nodes.h"
#include "tools/import/row_check.h"
#include "tools/import/row_matcher.h"

namespace graft::tools {

// Opens a table in any format but CSV.
Result<std::unique_ptr<TableReader>> open_typed_table(env::FileSystem& files, const ImportSource& source,
                                                      const std::string& path);

// Carries out a plan: the schema, the headers of all files, nodes, relationships. Files are read here, parsed on the
// pool and given to the sink in order, so the same input always gives the same graph. A running
// database keeps each batch, so a first pass then checks all rows without storing any.
class Importer {
 public:
  struct Options {
    bool continue_on_error = false;
    std::string bad_rows = "bad-rows.csv";            // written if rows are skipped
    std::FILE *reports = stdout, *warnings = stderr;  // null: none
    bool has_id_type = false;                         // the user has given --id-type
    bool skips_dangling = false, merges = false;
  };
  struct Counts {
    uint64_t nodes = 0, relationships = 0, skipped = 0;
    std::array<uint64_t, 2> changed{}, unchanged{};  // by --merge, of the nodes and of the relationships
    uint64_t replaced = 0;                           // the former links of changed foreign keys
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
  Status create_schema(const std::vector<std::string>& statements);
  Status check_and_store(const ImportPlan& plan, const std::function<Status()>& pass);
  Status load_sources(ImportPlan& plan);
  Status settle_columns(FileMapper& mapper, ImportSource& source);
  Status check_losses(const ImportPlan& plan);
  Status create_nodes(const std::string& path, MissingNodes* missing);
  Status create_missing_nodes(ImportSource& source);
  Status finish_nodes();
  Status load(ImportSource& source);
  Status load_file(ImportSource& source, const std::string& path);
  Status load_graph(const ImportPlan& plan);
  Status store(graph::EntityKind entity, ImportBatch* batch);
  Status store_changes(graph::EntityKind entity, ImportBatch* batch);
  Status add(const ImportSource& source, const std::string& path, ImportBatch batch);
  Status reject_repeated_keys(const ImportSource& source, const std::string& path, ImportBatch* batch);
  Status add_links(const ImportSource& source, ImportBatch* batch);
  Status report_bad_rows(const ImportSource& source, const std::string& path, const ImportBatch& batch);
  void report_stored(const std::string& text) const;
  void warn(const std::string& text);

  env::FileSystem& files_;
  SourceReader reader_;
  ImportSink& sink_;
  const Options options_;
  std::optional<KeyLinker> linker_;
  std::optional<RowMatcher> matcher_;  // for --merge
  std::unique_ptr<RowCheck> check_;    // during the first pass of an online import
  std::set<std::string> warned_;       // a file may be read several times
  std::optional<OutputFile> bad_rows_;
  Counts counts_;
  std::string timestamp_advice_;
  const ImportSource* doubted_key_ = nullptr;  // the last source whose repeated key has been reported
};

}  // namespace graft::tools
