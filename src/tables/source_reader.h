#pragma once

#include <functional>

#include "env/ordered_tasks.h"
#include "tables/progress.h"
#include "tables/source.h"

namespace graft::tools {

// Reads the files of a source, and decides what their columns are. Both lgraph_import and the browser page depend on
// these steps, which are taken in the order of their declaration.
class SourceReader {
 public:
  using Warn = std::function<void(const std::string& text)>;
  // Opens a table in a format other than CSV.
  using OpenOther = Result<std::unique_ptr<TableReader>> (*)(env::FileSystem& files, const ImportSource& source,
                                                             const std::string& path);

  SourceReader(env::FileSystem& files, env::TaskRunner& pool, Warn warn, bool shows_progress,
               OpenOther open_other = nullptr)
      : files_(files), pool_(pool), warn_(std::move(warn)), shows_progress_(shows_progress), open_other_(open_other) {}

  Status find_columns(ImportSource& source);
  Status infer_types(ImportSource& source);
  template <class Parse, class Use>
  Status read(ImportSource& source, const std::string& path, const std::string& title, Parse parse, Use use);
  Result<std::unique_ptr<TableReader>> open_after_header(ImportSource& source, const std::string& path);
  Result<std::unique_ptr<TableReader>> open(ImportSource& source, const std::string& path);

 private:
  Status take_sample(ImportSource& source);
  Status survey_fields(ImportSource& source);
  static void note_long_decimals(const TableReader& reader, ImportSource* source);

  env::FileSystem& files_;
  env::TaskRunner& pool_;
  const Warn warn_;
  const bool shows_progress_;
  const OpenOther open_other_;
};

// parse(block) runs on the pool; use(its result) runs here, in the order of the file.
template <class Parse, class Use>
Status SourceReader::read(ImportSource& source, const std::string& path, const std::string& title, Parse parse,
                          Use use) {
  const bool is_file = source.format != TableFormat::kDatabase;
  uint64_t size = source.estimated_rows;
  if (is_file) {
    GRAFT_TRY_ASSIGN(const auto file, files_.open(path, env::OpenMode::kRead));
    GRAFT_TRY_ASSIGN(size, file->size());
  }
  GRAFT_TRY_ASSIGN(const auto reader, open_after_header(source, path));
  Progress progress(title, is_file ? Progress::Unit::kBytes : Progress::Unit::kRows, size);
  env::OrderedTasks<decltype(parse(nullptr))> tasks(pool_);
  for (uint64_t position = 0;; position = reader->position()) {
    Result<std::unique_ptr<TableBlock>> block = reader->next();
    const bool more = block.ok() && *block != nullptr;
    if (more) tasks.add([&parse, own = std::move(*block)]() mutable { return parse(std::move(own)); });
    while (more ? tasks.full() : !tasks.empty()) GRAFT_TRY(use(tasks.take()));
    if (!block.ok()) return block.error();
    if (!more) break;
    if (shows_progress_) progress.advance(reader->position() - position);
  }
  for (const std::string& warning : reader->column_warnings()) warn_(warning);
  note_long_decimals(*reader, &source);
  return {};
}

}  // namespace graft::tools
