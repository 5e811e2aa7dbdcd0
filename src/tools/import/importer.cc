#include "tools/import/importer.h"

#include <algorithm>
#include <set>
#include <utility>

#include "graph/value/cypher_text.h"
#include "tables/bad_input.h"
#include "tables/columns.h"
#include "tables/progress.h"
#include "tools/import/graph_rows.h"
#include "tools/import/missing_nodes.h"
#include "tools/import/related_sources.h"

namespace graft::tools {
namespace {

constexpr size_t kLongestReason = 1000;

void print_line(std::FILE* stream, const std::string& text) {
  if (stream != nullptr) fmt::print(stream, "{}\n", escape_controls(text));
}

// The property by which all relationships refer to these nodes, as in R:P.title:P.title; or empty.
std::string only_key_of_ends(const ImportPlan& plan, const ImportSource& nodes) {
  std::set<std::string> keys;
  for (const ImportSource& source : plan.sources) {
    if (source.nodes() || nodes.names.empty()) continue;
    for (const std::string& where : {source.start, source.end}) {
      if (where.empty() || where == nodes.names.front()) return "";
      if (where.starts_with(nodes.names.front() + '.')) keys.insert(where.substr(nodes.names.front().size() + 1));
    }
  }
  return keys.size() == 1 ? *keys.begin() : "";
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
  const Status done = run_steps(plan);
  const Status closed = bad_rows_ ? bad_rows_->close() : Status();
  GRAFT_TRY(done);
  GRAFT_TRY(closed);
  ids_.clear();  // free the memory for the sink
  linker_ = nullptr;
  plan = {};  // ends the snapshot of a source database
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
  for (ImportSource* source : sources) {
    if (source->mapped) continue;
    if (source->nodes()) source->wanted_id = only_key_of_ends(plan, *source);
    GRAFT_TRY(find_columns(*source, plan.sources, !sources.back()->nodes()));
    GRAFT_TRY(source->nodes() ? ids_.declare_nodes(*source) : ids_.declare_ends(*source));
  }
  GRAFT_TRY(check_named_columns(plan.sources));
  linker_ = std::make_unique<KeyLinker>(plan.sources, std::bind_front(&Importer::add_links, this));
  for (ImportSource* source : sources) {
    GRAFT_TRY(load(*source));
    GRAFT_TRY(linker_->finish(*source));
  }
  linker_->report(std::bind_front(print_line, options_.reports), std::bind_front(&Importer::warn, this));
  return {};
}

Status Importer::find_columns(ImportSource& source, const std::vector<ImportSource>& all, bool needs_ids) {
  source.start_nodes = ids_.describe(source.start);
  source.end_nodes = ids_.describe(source.end);
  if (!source.nodes()) note_related_sources(files_, all, &source);
  if (source.header_kind == ImportSource::Header::kConfigured) {
    GRAFT_TRY_ASSIGN(const auto catalog, sink_.catalog());
    return with_place(source.paths.front(), columns_from_schema(&source, *catalog));
  }
  GRAFT_TRY(reader_.find_columns(source, needs_ids));
  return source.nodes() ? prefer_referenced_id(reader_, all, &source) : Status();
}

Status Importer::settle_guesses(ImportSource& source) {
  if (source.plain && !source.nodes() && !source.mapped) {
    GRAFT_TRY_ASSIGN(const NodeIds::Index* starts, ids_.of_end(source, SourceColumn::Role::kStart));
    GRAFT_TRY_ASSIGN(const NodeIds::Index* ends, ids_.of_end(source, SourceColumn::Role::kEnd));
    GRAFT_TRY(reader_.review_ends(source, starts->ids, ends->ids));
  }
  GRAFT_TRY(reader_.infer_types(source));
  if (source.plain)
    print_line(options_.reports, fmt::format("{}: read as {}", source.paths.front(), describe_columns(source)));
  return {};
}

Status Importer::create_missing_nodes(ImportSource& source) {
  GRAFT_TRY_ASSIGN(NodeIds::Index* const starts, ids_.of_end(source, SourceColumn::Role::kStart));
  GRAFT_TRY_ASSIGN(NodeIds::Index* const ends, ids_.of_end(source, SourceColumn::Role::kEnd));
  MissingNodes of_starts(*starts), of_others(*ends);
  MissingNodes& of_ends = starts == ends ? of_starts : of_others;
  bool stopped = false;  // at the bad row that will end the import
  const auto collect = [&](const ImportBatch& batch) {
    const bool stops = !options_.continue_on_error && !batch.bad.empty();
    for (size_t i = 0; i < batch.rows.size() && !stopped; ++i) {
      if (stops && batch.rows[i].place > batch.bad.begin()->first) break;
      of_starts.see(batch.end_keys[2 * i], batch.text_starts);
      of_ends.see(batch.end_keys[2 * i + 1], batch.text_ends);
    }
    stopped = stopped || stops;
    return Status();
  };
  for (const std::string& path : source.paths) {
    const RowParser parser(source, path, nullptr, nullptr);
    const auto parse = [&](std::unique_ptr<TableBlock> block) { return parser.parse(std::move(block)); };
    GRAFT_TRY(reader_.read(source, path, "ends of " + path, parse, collect));
  }
  const uint64_t before = counts_.nodes;
  const auto add = [&](ImportBatch* batch) -> Status {
    GRAFT_TRY(ids_.add_nodes(batch, options_.continue_on_error));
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
  GRAFT_TRY(settle_guesses(source));
  source.sample = {};
  const IdSpace *starts = nullptr, *ends = nullptr;
  if (!source.nodes() && !source.mapped) {
    if (source.create_nodes) GRAFT_TRY(create_missing_nodes(source));
    GRAFT_TRY_ASSIGN(const NodeIds::Index* of_starts, ids_.of_end(source, SourceColumn::Role::kStart));
    GRAFT_TRY_ASSIGN(const NodeIds::Index* of_ends, ids_.of_end(source, SourceColumn::Role::kEnd));
    starts = &of_starts->ids;
    ends = &of_ends->ids;
  }
  const uint64_t& count = source.nodes() ? counts_.nodes : counts_.relationships;
  for (const std::string& path : source.paths) {
    const RowParser parser(source, path, starts, ends);
    const auto parse = [&](std::unique_ptr<TableBlock> block) { return parser.parse(std::move(block)); };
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
  const auto use = [&](ImportBatch batch) { return add(options, path, std::move(batch)); };
  for (const graph::EntityKind entity : {graph::EntityKind::kNode, graph::EntityKind::kRelationship}) {
    options.entity = entity;
    GRAFT_TRY(rows.read(entity, ids_.of_space("").ids, use));
  }
  return {};
}

Status Importer::add(const ImportSource& source, const std::string& path, ImportBatch batch) {
  const SourceColumn* id = source.nodes() ? source.column(SourceColumn::Role::kId) : nullptr;
  IdSpace* space = id != nullptr ? &ids_.of_space(id->space).ids : nullptr;
  if (space != nullptr && id->type.element == graph::ValueType::kString) ids_.of_space(id->space).texts = true;
  if (space != nullptr) GRAFT_TRY(reject_repeated_keys(source, path, space, &batch));
  if (!options_.continue_on_error && !batch.bad.empty())
    std::erase_if(batch.rows, [&](const ImportBatch::Row& row) { return row.place > batch.bad.begin()->first; });
  if (source.mapped && !source.nodes()) linker_->find_ends(source, &batch);
  const size_t all = batch.rows.size() + batch.bad.size();
  if (!batch.rows.empty())
    GRAFT_TRY(with_place(path, source.nodes() ? ids_.add_nodes(&batch, options_.continue_on_error)
                                              : sink_.add(source.entity, &batch, options_.continue_on_error)));
  if (space != nullptr)
    for (const ImportBatch::Row& row : batch.rows) space->set(row.key, row.node);
  (source.nodes() ? counts_.nodes : counts_.relationships) += all - batch.bad.size();
  if (source.mapped && source.nodes()) GRAFT_TRY(linker_->add_nodes(source, batch));
  return report_bad_rows(source, path, batch);
}

// The key of a mapped file is usually a guess, so a repeated value speaks against the key and not against the row.
Status Importer::reject_repeated_keys(const ImportSource& source, const std::string& path, IdSpace* space,
                                      ImportBatch* batch) {
  auto malformed = std::exchange(batch->bad, {});
  reject_duplicate_ids(*source.column(SourceColumn::Role::kId), space, batch);
  if (source.mapped && !batch->bad.empty() && std::exchange(doubted_key_, &source) != &source) {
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
      if (source.mapped && source.column(SourceColumn::Role::kId) != nullptr)
        error.message += "\nIf the table's key or a type is wrong, edit the file of --write-mapping instead.";
      if (row.lacks_node && source.header_kind <= ImportSource::Header::kNone && !source.create_nodes)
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
