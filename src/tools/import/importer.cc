#include "tools/import/importer.h"

#include <algorithm>
#include <utility>

#include "graph/value/cypher_text.h"
#include "tables/bad_input.h"
#include "tables/columns.h"
#include "tables/progress.h"
#include "tools/import/file_mapper.h"
#include "tools/import/graph_rows.h"
#include "tools/import/missing_nodes.h"

namespace graft::tools {
namespace {

constexpr size_t kLongestReason = 1000;

void print_line(std::FILE* stream, const std::string& text) {
  if (stream != nullptr) fmt::print(stream, "{}\n", escape_controls(text));
}

}  // namespace

Result<std::unique_ptr<TableReader>> open_typed_table(env::FileSystem& files, const ImportSource& source,
                                                      const std::string& path) {
  if (source.format == TableFormat::kDatabase) return source.open_rows();
  if (source.format == TableFormat::kJsonLines)
    return read_json_lines(files, path, source.text.skip_lines, source.header);
  if (source.format == TableFormat::kNetworkxEdges) return read_networkx_edges(files, path, source.text.skip_lines);
  return read_parquet(files, path);
}

Result<Importer::Counts> Importer::run(ImportPlan plan) {
  linker_.emplace(sink_, std::bind_front(&Importer::add_links, this));
  const Status done = run_steps(plan);
  const Status closed = bad_rows_ ? bad_rows_->close() : Status();
  GRAFT_TRY(done);
  GRAFT_TRY(closed);
  linker_.reset();  // frees the memory for the sink
  plan = {};        // ends the snapshot of a source database
  GRAFT_TRY(sink_.finish());
  return counts_;
}

Status Importer::run_steps(ImportPlan& plan) {
  for (const std::string& warning : plan.warnings) warn(warning);
  for (const std::string& statement : plan.schema) GRAFT_TRY(with_place(statement, sink_.change_schema(statement)));
  if (plan.graph != nullptr) return load_graph(*plan.graph, plan.graph_options);
  std::vector<ImportSource*> sources;  // nodes first
  for (bool nodes : {true, false})
    for (ImportSource& source : plan.sources)
      if (source.nodes() == nodes) sources.push_back(&source);
  FileMapper mapper(files_, reader_, sink_, *linker_, plan.sources);
  for (ImportSource* source : sources) GRAFT_TRY(mapper.propose(*source));
  GRAFT_TRY(check_named_columns(plan.sources));
  for (const ImportSource* source : sources) linker_->expect(*source);
  for (ImportSource* source : sources) {
    GRAFT_TRY(mapper.confirm(*source));
    GRAFT_TRY(load(*source));
    GRAFT_TRY(linker_->finish(*source));
  }
  linker_->report(std::bind_front(print_line, options_.reports), std::bind_front(&Importer::warn, this));
  return {};
}

Status Importer::create_missing_nodes(ImportSource& source) {
  const IndexName &starts = source.mapping.references[0].key, &ends = source.mapping.references[1].key;
  MissingNodes of_starts(linker_->index(starts)), of_others(linker_->index(ends));
  MissingNodes& of_ends = starts == ends ? of_starts : of_others;
  bool stopped = false;  // at the bad row that will end the import
  const auto collect = [&](const ImportBatch& batch) {
    const bool stops = !options_.continue_on_error && !batch.bad.empty();
    for (size_t i = 0; i < batch.rows.size() && !stopped; ++i) {
      if (stops && batch.rows[i].place > batch.bad.begin()->first) break;
      of_starts.see(batch.row_keys[batch.rows[i].first_key], batch.text_starts);
      of_ends.see(batch.row_keys[batch.rows[i].first_key + 1], batch.text_ends);
    }
    stopped = stopped || stops;
    return Status();
  };
  for (const std::string& path : source.paths) {
    const RowParser parser(source, path);
    const auto parse = [&](std::unique_ptr<TableBlock> block) { return parser.parse(std::move(block)); };
    GRAFT_TRY(reader_.read(source, path, "ends of " + path, parse, collect));
  }
  const uint64_t before = counts_.nodes;
  const auto add = [&](ImportBatch* batch) -> Status {
    GRAFT_TRY(linker_->add_nodes({}, batch, options_.continue_on_error));
    counts_.nodes += batch->rows.size() - batch->bad.size();
    if (batch->bad.empty() || options_.continue_on_error) return {};  // their relationships will be bad rows
    return bad_input("a node cannot be created: {}", abbreviated(batch->bad.begin()->second.reason, kLongestReason));
  };
  for (MissingNodes* missing : {&of_starts, &of_others})
    GRAFT_TRY(with_place(source.paths.front(), missing->create(add)));
  print_line(options_.reports,
             fmt::format("{}: {} for its ends", source.paths.front(), counted(counts_.nodes - before, "new node")));
  return {};
}

Status Importer::load(ImportSource& source) {
  GRAFT_TRY(reader_.infer_types(source));
  if (source.plain)
    print_line(options_.reports, fmt::format("{}: read as {}", source.paths.front(), describe_columns(source)));
  source.sample = {};
  if (source.create_nodes && !source.nodes() && !source.mapping.of_table) GRAFT_TRY(create_missing_nodes(source));
  const uint64_t& count = source.nodes() ? counts_.nodes : counts_.relationships;
  for (const std::string& path : source.paths) {
    const RowParser parser(source, path);
    const auto parse = [&](auto block) { return linker_->find_ends(source, parser.parse(std::move(block))); };
    const uint64_t before = count;
    uint64_t without_end = 0;
    GRAFT_TRY(reader_.read(source, path, path, parse, [&](ImportBatch batch) {
      without_end += batch.without_end;
      return add(source, path, std::move(batch));
    }));
    if (without_end != 0)
      print_line(options_.reports,
                 fmt::format("{}: no relationship for {} with an empty end", path, counted(without_end, "row")));
    print_line(options_.reports,
               fmt::format("{}: {}", path, counted(count - before, source.nodes() ? "node" : "relationship")));
  }
  return {};
}

Status Importer::load_graph(GraphSource& graph, ImportSource options) {
  GraphRows rows(graph, options);
  GRAFT_TRY_ASSIGN(const auto warnings, rows.survey());
  for (const std::string& warning : warnings) warn(warning);
  const std::string& path = options.paths.front();
  if (!options.default_label.empty() && !graph.id_property().empty() && !sink_.online())
    GRAFT_TRY(
        sink_.change_schema(fmt::format("CREATE INDEX FOR (n:{}) ON (n.{})", graph::quoted_name(options.default_label),
                                        graph::quoted_name(graph.id_property()))));
  options.columns = {{.role = SourceColumn::Role::kId}};
  const auto use = [&](ImportBatch batch) { return add(options, path, linker_->find_ends(options, std::move(batch))); };
  options.entity = graph::EntityKind::kNode;
  options.mapping = {.keys = {SourceKey()}};  // all nodes share the id space without a name
  linker_->expect(options);
  GRAFT_TRY(rows.read(options.entity, use));
  GRAFT_TRY(linker_->finish(options));
  options.entity = graph::EntityKind::kRelationship;
  options.mapping = {.references = {{.required = true}, {.required = true}}};
  return rows.read(options.entity, use);
}

Status Importer::add(const ImportSource& source, const std::string& path, ImportBatch batch) {
  if (source.nodes()) GRAFT_TRY(reject_repeated_keys(source, path, &batch));
  else linker_->drop_dangling(source, &batch);
  if (!options_.continue_on_error && !batch.bad.empty())
    std::erase_if(batch.rows, [&](const ImportBatch::Row& row) { return row.place > batch.bad.begin()->first; });
  const size_t all = batch.rows.size() + batch.bad.size();
  if (!batch.rows.empty())
    GRAFT_TRY(with_place(path, source.nodes()
                                   ? linker_->add_nodes(source.mapping.keys, &batch, options_.continue_on_error)
                                   : sink_.add(source.entity, &batch, options_.continue_on_error)));
  (source.nodes() ? counts_.nodes : counts_.relationships) += all - batch.bad.size();
  if (source.nodes()) GRAFT_TRY(linker_->link_nodes(source, batch));
  return report_bad_rows(source, path, batch);
}

// The key of a mapped file is usually a guess, so a repeated value speaks against the key and not against the row.
Status Importer::reject_repeated_keys(const ImportSource& source, const std::string& path, ImportBatch* batch) {
  const SourceColumn* id = source.column(SourceColumn::Role::kId);
  if (id == nullptr) return {};
  KeyLinker::Index& index = linker_->index({.owner = id->space});
  if (id->type.element == graph::ValueType::kString) index.texts = true;
  auto malformed = std::exchange(batch->bad, {});
  reject_duplicate_ids(*id, &index.ids, batch);
  if (source.mapping.of_table && !batch->bad.empty() && std::exchange(doubted_key_, &source) != &source) {
    const ImportBatch::BadRow& row = batch->bad.begin()->second;
    const Error doubt = bad_input(
        "{}:{}: {}. If that column is not the table's key, change or empty \"key\" in the file of --write-mapping, and "
        "give that file with --mapping.",
        path, row.line, abbreviated(row.reason, kLongestReason));
    if (!options_.continue_on_error) return doubt;
    warn(doubt.message);
  }
  batch->bad.merge(malformed);
  return {};
}

Status Importer::add_links(const ImportSource& source, ImportBatch* batch) {
  const std::string& path = source.paths.front();
  GRAFT_TRY(with_place(path, sink_.add(graph::EntityKind::kRelationship, batch, options_.continue_on_error)));
  counts_.relationships += batch->rows.size() - batch->bad.size();
  return report_bad_rows(source, path, *batch);
}

Status Importer::report_bad_rows(const ImportSource& source, const std::string& path, const ImportBatch& batch) {
  for (const auto& [place, row] : batch.bad) {
    if (!options_.continue_on_error) {
      Error error = bad_input("{}:{}: {}", path, row.line, abbreviated(row.reason, kLongestReason));
      error.message += sink_.online() ? "\nThe rows before it are in the database." : "\nNothing was imported.";
      error.message += " Correct the row, or skip such rows with --continue-on-error.";
      if (source.mapping.of_table && source.column(SourceColumn::Role::kId) != nullptr)
        error.message += "\nIf the table's key or a type is wrong, edit the file of --write-mapping instead.";
      if (row.lacks_node && source.header_kind <= ImportSource::Header::kNone && !source.create_nodes &&
          source.column(SourceColumn::Role::kStart) != nullptr)
        error.message += "\nTo make a node for each unknown end, give --create-nodes.";
      return error;
    }
    if (!bad_rows_) {
      if (files_.open(options_.bad_rows, env::OpenMode::kRead).ok()) GRAFT_TRY(files_.remove(options_.bad_rows));
      GRAFT_TRY_ASSIGN(bad_rows_, OutputFile::create(files_, options_.bad_rows));
      GRAFT_TRY(bad_rows_->write("file,line,reason,row\n"));
    }
    std::string text;
    append_csv_field(path, &text);
    text += fmt::format(",{},", row.line);
    append_csv_field(row.reason, &text);
    text += ',';
    append_csv_field(row.source, &text);
    GRAFT_TRY(bad_rows_->write(text + '\n'));
    ++counts_.skipped;
  }
  return {};
}

void Importer::warn(const std::string& text) const { print_line(options_.warnings, "Warning: " + text); }

}  // namespace graft::tools
