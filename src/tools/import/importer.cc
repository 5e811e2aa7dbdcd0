#include "tools/import/importer.h"

#include <absl/strings/match.h>

#include <algorithm>

#include "env/ordered_tasks.h"
#include "tools/client/progress.h"
#include "tools/formats/bad_input.h"
#include "tools/formats/cypher_text.h"
#include "tools/import/columns.h"

namespace graft::tools {
namespace {

Status with_place(const std::string& place, Status status) {
  if (status.ok()) return status;
  return Error{status.error().code, place + ": " + status.error().message};
}

// The ids of the other rows are reserved until the sink has made their nodes.
void reject_duplicate_ids(const SourceColumn& id, IdSpace* space, ImportBatch* batch) {
  std::erase_if(batch->rows, [&](const ImportBatch::Row& row) {
    const bool taken = space->find(row.key) != graph::kNoId;
    if (!taken) space->set(row.key, 0);
    else
      batch->reject(row, fmt::format("another node has the id {}{}", to_text(row.key),
                                     id.name.empty() ? "" : fmt::format(" in '{}'", id.name)));
    return taken;
  });
}

}  // namespace

Result<Importer::Counts> Importer::run(ImportPlan plan) {
  const Status done = run_steps(plan);
  const Status closed = bad_rows_ ? bad_rows_->close() : Status();
  GRAFT_TRY(done);
  GRAFT_TRY(closed);
  spaces_.clear();  // free the memory for the sink
  GRAFT_TRY(sink_.finish());
  return counts_;
}

Status Importer::run_steps(ImportPlan& plan) {
  for (const std::string& statement : plan.schema) GRAFT_TRY(with_place(statement, sink_.change_schema(statement)));
  std::vector<ImportSource*> sources;  // nodes first
  for (bool nodes : {true, false})
    for (ImportSource& source : plan.sources)
      if (source.nodes() == nodes) sources.push_back(&source);
  for (ImportSource* source : sources) {
    GRAFT_TRY(find_columns(*source, !sources.back()->nodes()));
    if (source->nodes()) GRAFT_TRY(prepare_ids(*source));
    for (const SourceColumn& column : source->columns)
      if (column.is_end()) GRAFT_TRY(imported_space(*source, column));
  }
  for (ImportSource* source : sources) GRAFT_TRY(load(*source));
  return {};
}

Result<std::unique_ptr<TableReader>> Importer::open(ImportSource& source, const std::string& path) {
  if (source.format == TableFormat::kCsv) return read_csv(files_, path, &source.text);
  if (source.format == TableFormat::kJsonLines)
    return read_json_lines(files_, path, source.text.skip_lines, source.header);
  return read_parquet(files_, path);
}

// parse(block) runs on the pool; use(its result) runs here, in the order of the file.
template <class Parse, class Use>
Status Importer::read(ImportSource& source, const std::string& path, const std::string& title, Parse parse, Use use) {
  GRAFT_TRY_ASSIGN(const auto file, files_.open(path, env::OpenMode::kRead));
  GRAFT_TRY_ASSIGN(const uint64_t size, file->size());
  GRAFT_TRY_ASSIGN(const auto reader, open(source, path));
  const bool may_have_header = source.header_kind != ImportSource::Header::kConfigured;
  if (may_have_header && reader->header() == source.header) {
    reader->skip_header();
  } else if (may_have_header && std::ranges::is_permutation(reader->header(), source.header)) {
    return bad_input("{} has its columns in another order than {}: give it an option of its own", path,
                     source.paths.front());
  }
  Progress progress(title, Progress::Unit::kBytes, size);
  env::OrderedTasks<decltype(parse(nullptr))> tasks(pool_);
  for (uint64_t position = 0;; position = reader->position()) {
    Result<std::unique_ptr<TableBlock>> block = reader->next();
    const bool more = block.ok() && *block != nullptr;
    if (more) tasks.add([&parse, own = std::move(*block)]() mutable { return parse(std::move(own)); });
    while (more ? tasks.full() : !tasks.empty()) GRAFT_TRY(use(tasks.take()));
    if (!more) return block.ok() ? Status() : block.error();
    progress.advance(reader->position() - position);
  }
}

Status Importer::find_columns(ImportSource& source, bool needs_ids) {
  const std::string& path = source.paths.front();
  if (source.header_kind == ImportSource::Header::kConfigured) {
    GRAFT_TRY_ASSIGN(const auto catalog, sink_.catalog());
    return with_place(path, columns_from_schema(&source, *catalog));
  }
  GRAFT_TRY_ASSIGN(const auto reader, open(source, path));
  source.header = reader->header();
  if (source.header.empty())
    return bad_input("{} {}", path,
                     source.format == TableFormat::kJsonLines ? "must have one JSON object on each line" : "is empty");
  return with_place(path, columns_from_header(&source, needs_ids));
}

// Scans all rows: a sample would let a late row fail the import.
Status Importer::infer_types(ImportSource& source) {
  std::vector<size_t> open;
  for (size_t i = 0; i < source.columns.size(); ++i)
    if (source.columns[i].stored() && !source.columns[i].type.declared()) open.push_back(i);
  if (open.empty()) return {};
  std::vector<TypeInference> all(source.columns.size());
  const auto look = [&](std::unique_ptr<TableBlock> block) {
    std::vector<TypeInference> seen(source.columns.size());
    for (TableRow row; block->next(&row);)
      if (RowParser::check_shape(row, seen.size()).ok())
        for (size_t i : open) seen[i].see(row.texts[i]);
    return seen;
  };
  const auto merge = [&](const std::vector<TypeInference>& seen) {
    for (size_t i : open) all[i].merge(seen[i]);
    return Status();
  };
  for (const std::string& path : source.paths) GRAFT_TRY(read(source, path, "types of " + path, look, merge));
  for (size_t i : open) {
    SourceColumn& column = source.columns[i];
    column.type = all[i].type();
    if (column.role == SourceColumn::Role::kId && column.type.element != graph::ValueType::kInteger)
      column.type = {graph::ValueType::kString};  // the ids 1.1 and 1.10 differ
  }
  return {};
}

Status Importer::prepare_ids(const ImportSource& source) {
  const SourceColumn* id = source.column(SourceColumn::Role::kId);
  if (id == nullptr) return {};
  ImportedIds& space = spaces_[id->space];
  if (!id->stored() || source.names.empty()) return {};
  const std::string& label = source.names.front();
  if (!space.stored_as.emplace(label, id->name).second) return {};
  if (sink_.online()) return sink_.find_nodes(label, id->name, &space.ids);
  if (!source.plain) return {};
  return sink_.change_schema(
      fmt::format("CREATE CONSTRAINT FOR (n:{}) REQUIRE n.{} IS UNIQUE", cypher_name(label), cypher_name(id->name)));
}

// Returns null if the database must be queried.
Result<const IdSpace*> Importer::imported_space(const ImportSource& source, const SourceColumn& end) const {
  std::string known;
  for (const auto& [name, space] : spaces_) {
    known += fmt::format("{}'{}'", known.empty() ? "" : ", ", name);
    const bool alike =
        end.space.empty() ? spaces_.size() == 1 : source.start.empty() && absl::EqualsIgnoreCase(name, end.space);
    if (spaces_.contains(end.space) ? name != end.space : !alike) continue;
    const auto by_name = [&](const auto& stored) { return stored.second == end.name; };
    if (end.name.empty() || space.stored_as.empty() || std::ranges::any_of(space.stored_as, by_name)) return &space.ids;
    if (!sink_.online())
      return bad_input("{} refers to {}.{}, but their id is '{}': mark the right column with :ID({})",
                       source.paths.front(), name, end.name, space.stored_as.begin()->second, name);
  }
  if (sink_.online() && !end.space.empty()) return nullptr;
  const std::string& path = source.paths.front();
  if (!end.space.empty())
    return bad_input("{} refers to the ids of '{}', but the node files have {}", path, end.space,
                     known.empty() ? "none" : "those of " + known);
  if (known.empty() && !sink_.online()) return bad_input("{} refers to nodes: give them with --nodes", path);
  return bad_input("{0}: name the labels of its ends: --relationships {1}:START_LABEL:END_LABEL={0}", path,
                   source.names.empty() ? "TYPE" : source.names.front());
}

Result<const IdSpace*> Importer::end_space(const ImportSource& source, SourceColumn::Role role) {
  if (source.nodes()) return nullptr;
  const SourceColumn& end = *source.column(role);
  GRAFT_TRY_ASSIGN(const IdSpace* imported, imported_space(source, end));
  if (imported != nullptr) return imported;
  const std::string key = end.name.empty() ? "id" : end.name;
  const auto [existing, is_new] = existing_.try_emplace({end.space, key});
  if (is_new) GRAFT_TRY(sink_.find_nodes(end.space, key, &existing->second));
  return &existing->second;
}

Status Importer::load(ImportSource& source) {
  if (source.plain && source.format == TableFormat::kCsv) GRAFT_TRY(infer_types(source));
  if (source.plain) fmt::print("{}: read as {}\n", source.paths.front(), describe_columns(source));
  GRAFT_TRY_ASSIGN(const IdSpace* starts, end_space(source, SourceColumn::Role::kStart));
  GRAFT_TRY_ASSIGN(const IdSpace* ends, end_space(source, SourceColumn::Role::kEnd));
  const RowParser parser(source, starts, ends);
  const auto parse = [&](std::unique_ptr<TableBlock> block) { return parser.parse(std::move(block)); };
  const uint64_t& count = source.nodes() ? counts_.nodes : counts_.relationships;
  for (const std::string& path : source.paths) {
    const uint64_t before = count;
    GRAFT_TRY(read(source, path, path, parse, [&](ImportBatch batch) { return add(source, path, std::move(batch)); }));
    fmt::print("{}: {}\n", path, counted(count - before, source.nodes() ? "node" : "relationship"));
  }
  return {};
}

Status Importer::add(const ImportSource& source, const std::string& path, ImportBatch batch) {
  const SourceColumn* id = source.nodes() ? source.column(SourceColumn::Role::kId) : nullptr;
  IdSpace* space = id != nullptr ? &spaces_.at(id->space).ids : nullptr;
  if (space != nullptr) reject_duplicate_ids(*id, space, &batch);
  if (!options_.continue_on_error && !batch.bad.empty())
    std::erase_if(batch.rows, [&](const ImportBatch::Row& row) { return row.line > batch.bad.begin()->first; });
  const size_t all = batch.rows.size() + batch.bad.size();
  if (!batch.rows.empty()) GRAFT_TRY(with_place(path, sink_.add(source.entity, &batch, options_.continue_on_error)));
  if (space != nullptr)
    for (const ImportBatch::Row& row : batch.rows) space->set(row.key, row.node);
  (source.nodes() ? counts_.nodes : counts_.relationships) += all - batch.bad.size();
  return report_bad_rows(path, batch);
}

Status Importer::report_bad_rows(const std::string& path, const ImportBatch& batch) {
  for (const auto& [line, row] : batch.bad) {
    if (!options_.continue_on_error)
      return bad_input("{}:{}: {}\n{} Correct the row, or skip such rows with --continue-on-error.", path, line,
                       row.reason,
                       sink_.online() ? "The rows before it are in the database." : "Nothing was imported.");
    if (!bad_rows_) {
      if (files_.open(options_.bad_rows, env::OpenMode::kRead).ok()) GRAFT_TRY(files_.remove(options_.bad_rows));
      GRAFT_TRY_ASSIGN(bad_rows_, OutputFile::create(files_, options_.bad_rows));
      GRAFT_TRY(bad_rows_->write("file,line,reason,row\n"));
    }
    std::string text;
    append_csv_field(path, &text);
    text += fmt::format(",{},", line);
    append_csv_field(row.reason, &text);
    text += ',';
    append_csv_field(row.source, &text);
    GRAFT_TRY(bad_rows_->write(text + '\n'));
    ++counts_.skipped;
  }
  return {};
}

}  // namespace graft::tools
