#include "tools/import/importer.h"

#include <algorithm>
#include <utility>

#include "graph/value/cypher_text.h"
#include "tables/bad_input.h"
#include "tables/columns.h"
#include "tables/progress.h"
#include "tools/import/graph_rows.h"

namespace graft::tools {
namespace {

constexpr size_t kLongestReason = 1000;

void print_line(std::FILE* stream, const std::string& text) {
  if (stream != nullptr) fmt::print(stream, "{}\n", escape_controls(text));
}

// An id space of Neo4j's header, or TuGraph's configuration, leaves no choice about the ends.
bool has_chosen_ends(const ImportSource& source) {
  const auto is_by_property = [](const SourceReference& end) { return end.key.kind == IndexName::Kind::kProperty; };
  return source.header_kind == ImportSource::Header::kInFile &&
         std::ranges::any_of(source.mapping.references, is_by_property);
}

// A comparison with date() or datetime() would find nothing, and give no error. Empty if the batch has no such value.
std::string advice_on_local_timestamps(const ImportBatch& batch) {
  for (size_t i = 0; i < batch.values.size(); ++i) {
    if (batch.values[i].type() != graph::ValueType::kLocalDateTime) continue;
    return fmt::format("Timestamps without a zone compare only with their own type: n.{} > localdatetime('{}').",
                       graph::cypher_name((*batch.keys)[batch.value_keys[i]]), "2026-01-31T12:00");
  }
  return {};
}

}  // namespace

Result<std::unique_ptr<TableReader>> open_typed_table(env::FileSystem& files, const ImportSource& source,
                                                      const std::string& path) {
  if (source.format == TableFormat::kDatabase) return source.open_rows();
  if (source.format == TableFormat::kJsonLines) return read_json_lines(files, path, source);
  if (source.format == TableFormat::kNetworkxEdges) return read_networkx_edges(files, path, source.text);
  return read_parquet(files, path, source);
}

Result<Importer::Counts> Importer::run(ImportPlan plan) {
  linker_.emplace(std::bind_front(&Importer::store, this, graph::EntityKind::kNode),
                  std::bind_front(&Importer::add_links, this));
  if (options_.merges) {
    matcher_.emplace(*sink_.journal());
    linker_->on_dangling(std::bind_front(&RowMatcher::note_dangling, &*matcher_));
  }
  const Status done = run_steps(plan);
  const Status closed = bad_rows_ ? bad_rows_->close() : Status();
  GRAFT_TRY(done);
  GRAFT_TRY(closed);
  linker_.reset();  // frees the memory for the sink
  const std::vector<std::string> closing_lines = std::move(plan.closing_lines);
  plan = {};  // ends the snapshot of a source database
  GRAFT_TRY(sink_.finish());
  if (!timestamp_advice_.empty()) print_line(options_.reports, timestamp_advice_);
  for (const std::string& line : closing_lines) print_line(options_.reports, line);
  return counts_;
}

Status Importer::run_steps(ImportPlan& plan) {
  for (const std::string& warning : plan.warnings) warn(warning);
  // TuGraph's configuration takes the meaning of its columns from the schema.
  const bool needs_schema =
      std::ranges::count(plan.sources, ImportSource::Header::kConfigured, &ImportSource::header_kind) != 0;
  if (!sink_.online() || needs_schema) GRAFT_TRY(create_schema(std::exchange(plan.schema, {})));
  // Nodes are stored before their relationships, which a minimum would refuse. A late rule on cycles saves searches.
  const auto is_early = [](const std::string& statement) {
    return !statement.contains(" REQUIRE COUNT {") && !statement.contains(" REQUIRE acyclic(");
  };
  const auto late = std::ranges::stable_partition(plan.schema, is_early);
  const std::vector<std::string> late_rules(late.begin(), late.end());
  plan.schema.erase(late.begin(), late.end());
  GRAFT_TRY(plan.graph != nullptr ? load_graph(plan) : load_sources(plan));
  return create_schema(late_rules);
}

Status Importer::create_schema(const std::vector<std::string>& statements) {
  for (const std::string& statement : statements) GRAFT_TRY(with_place(statement, sink_.change_schema(statement)));
  return {};
}

// Calls `pass` to store all rows. For a running database, an earlier call only checks them.
Status Importer::check_and_store(const ImportPlan& plan, const std::function<Status()>& pass) {
  if (!sink_.online()) {
    GRAFT_TRY(pass());
    return check_losses(plan);
  }
  check_ = std::make_unique<RowCheck>(*sink_.database(), *linker_);
  const auto catalog = sink_.catalog();  // the user may import without the right to see the schema
  // The first run of a continued import has checked the rules, and the stored rows would now seem to be duplicates.
  if (!options_.continue_on_error && !sink_.has_committed()) {
    if (catalog.ok()) check_->enforce(*catalog);
    for (const PlannedKey& key : plan.keys) check_->enforce(key);
  } else if (options_.continue_on_error && catalog.ok()) {  // the rows that the database refuses are skipped
    for (const graph::IndexDefinition& index : (*catalog)->indexes()) {
      if (!index.unique || index.entity != graph::EntityKind::kNode || index.keys.size() != 1) continue;
      linker_->allow_repetitions(
          {(*catalog)->label_name(index.labels_or_types.front()), (*catalog)->property_key_name(index.keys.front())});
    }
  }
  GRAFT_TRY(pass());
  GRAFT_TRY(check_losses(plan));
  check_ = nullptr;
  if (matcher_) GRAFT_TRY(matcher_->find_former_links());
  if (matcher_ && catalog.ok()) GRAFT_TRY(matcher_->check_no_minimum_on_former_links(**catalog));
  if (matcher_ && !catalog.ok() && options_.continue_on_error && matcher_->has_former_links())
    return bad_input(
        "foreign keys have changed, and this user cannot see whether a constraint needs their former links. Leave out "
        "--continue-on-error, or import as an administrator. Nothing was imported.");
  if (matcher_) matcher_->start_over();
  counts_ = {};
  linker_->start_over(RowCheck::kFirstProvisionalNode);
  GRAFT_TRY(create_schema(plan.schema));
  // A repeated command could no longer tell the former links, so they go before the foreign keys change. But if rows
  // may be skipped, only the stored batch shows which keys have changed.
  if (matcher_ && !options_.continue_on_error) {
    GRAFT_TRY_ASSIGN(counts_.replaced, matcher_->delete_former_links(false));
  }
  return pass();
}

// Names all losses that no option has accepted at once, so that one more command is enough.
Status Importer::check_losses(const ImportPlan& plan) {
  LongDecimals decimals;
  for (const ImportSource& source : plan.sources)
    decimals.insert(source.decimals.unchosen.begin(), source.decimals.unchosen.end());
  const Status digits = check_long_decimals(decimals);
  const Status links = linker_->check_dangling(options_.skips_dangling || options_.continue_on_error);
  if (digits.ok() && links.ok()) return {};
  std::string message = digits.ok() ? "" : digits.error().message + ".\n";
  if (!links.ok()) message += links.error().message + '\n';
  if (!links.ok() && !plan.command.empty() && !plan.sources.front().create_nodes)
    message += "To make a node for each unknown end, give --create-nodes.\n";
  if (!sink_.has_committed()) message += "Nothing was imported.\n";
  message.pop_back();
  return Error{ErrorCode::kInvalidArgument, message};
}

Status Importer::load_sources(ImportPlan& plan) {
  std::vector<ImportSource*> sources;  // nodes first
  for (bool nodes : {true, false})
    for (ImportSource& source : plan.sources)
      if (source.nodes() == nodes) sources.push_back(&source);
  KnownNodes known(sink_, plan.sources);
  FileMapper mapper(files_, reader_, sink_, *linker_, known, plan, options_.merges);
  GRAFT_TRY(mapper.map_all());
  GRAFT_TRY(check_named_columns(plan.sources));
  if (matcher_) GRAFT_TRY(matcher_->prepare_tables(plan.sources, known, &*linker_));
  if (options_.has_id_type && std::ranges::all_of(plan.sources, &ImportSource::plain))
    warn("--id-type has no effect without a column :ID. In a plain header, write id:string or id:long.");
  bool is_settled = false;
  GRAFT_TRY(check_and_store(plan, [&]() -> Status {
    for (const ImportSource* source : sources) linker_->expect(*source);
    for (ImportSource* source : sources) {
      if (!source->nodes()) GRAFT_TRY(finish_nodes());
      if (!is_settled) GRAFT_TRY(settle_columns(mapper, *source));
      GRAFT_TRY(load(*source));
      GRAFT_TRY(linker_->finish(*source));
    }
    is_settled = true;
    return finish_nodes();
  }));
  linker_->report(std::bind_front(print_line, options_.reports), std::bind_front(&Importer::warn, this));
  return {};
}

Status Importer::settle_columns(FileMapper& mapper, ImportSource& source) {
  const std::string& path = source.paths.front();
  GRAFT_TRY(mapper.confirm(source));
  if (matcher_) GRAFT_TRY(matcher_->prepare(source));
  GRAFT_TRY(reader_.infer_types(source));
  if (source.plain || has_chosen_ends(source))
    print_line(options_.reports, fmt::format("{}: read as {}", path, describe_columns(source)));
  source.sample = {};
  return {};
}

Status Importer::create_nodes(const std::string& path, MissingNodes* missing) {
  return with_place(path, missing->create([&](ImportBatch* batch) -> Status {
    GRAFT_TRY(linker_->add_nodes({}, batch));
    counts_.nodes += batch->rows.size() - batch->bad.size();
    if (batch->bad.empty() || options_.continue_on_error) return {};  // their relationships will be bad rows
    return bad_input("a node cannot be created: {}", abbreviated(batch->bad.begin()->second.reason, kLongestReason));
  }));
}

// Follows the links of --link, once all files of nodes have been read.
Status Importer::finish_nodes() {
  linker_->forget_former_keys();
  std::map<IndexName, MissingNodes> missing;
  linker_->for_waiting_keys([&](const ImportSource& source, const SourceReference& reference, const graph::Value& key) {
    if (source.create_nodes)
      missing.try_emplace(reference.key, linker_->index(reference.key)).first->second.see(key, false);
  });
  for (auto& [key, nodes] : missing) GRAFT_TRY(create_nodes("--link", &nodes));
  return linker_->finish_nodes();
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
  for (MissingNodes* missing : {&of_starts, &of_others}) GRAFT_TRY(create_nodes(source.paths.front(), missing));
  report_stored(fmt::format("{}: {} for its ends", source.paths.front(), counted(counts_.nodes - before, "new node")));
  return {};
}

Status Importer::load(ImportSource& source) {
  if (source.create_nodes && !source.nodes() && !source.mapping.of_table) GRAFT_TRY(create_missing_nodes(source));
  for (const std::string& path : source.paths) GRAFT_TRY(load_file(source, path));
  return {};
}

Status Importer::load_file(ImportSource& source, const std::string& path) {
  const uint64_t& count = source.nodes() ? counts_.nodes : counts_.relationships;
  const uint64_t before = count;
  const RowParser parser(source, path);
  const auto parse = [&](auto block) { return linker_->find_ends(source, parser.parse(std::move(block))); };
  uint64_t without_end = 0;
  GRAFT_TRY(reader_.read(source, path, check_ ? "checking " + path : path, parse, [&](ImportBatch batch) {
    without_end += batch.without_end;
    return add(source, path, std::move(batch));
  }));
  if (without_end != 0)
    report_stored(fmt::format("{}: no relationship for {} with an empty end", path, counted(without_end, "row")));
  report_stored(fmt::format("{}: {}", path, counted(count - before, source.nodes() ? "node" : "relationship")));
  return {};
}

Status Importer::load_graph(const ImportPlan& plan) {
  ImportSource options = plan.graph_options;
  GraphRows rows(*plan.graph, options);
  GRAFT_TRY_ASSIGN(const auto warnings, rows.survey());
  for (const std::string& loss : plan.graph->losses()) {
    if (!options_.continue_on_error)
      return bad_input("{}: {}. To accept that, give --continue-on-error", options.paths.front(), loss);
    warn(fmt::format("{}: {}.", options.paths.front(), loss));
  }
  for (const std::string& warning : warnings) warn(warning);
  const std::string& path = options.paths.front();
  if (!options.default_label.empty() && !plan.graph->id_property().empty() && !sink_.online())
    GRAFT_TRY(
        sink_.change_schema(fmt::format("CREATE INDEX FOR (n:{}) ON (n.{})", graph::quoted_name(options.default_label),
                                        graph::quoted_name(plan.graph->id_property()))));
  options.columns = {{.role = SourceColumn::Role::kId}};
  const auto use = [&](ImportBatch batch) { return add(options, path, linker_->find_ends(options, std::move(batch))); };
  GRAFT_TRY(check_and_store(plan, [&]() -> Status {
    options.entity = graph::EntityKind::kNode;
    options.mapping = {.keys = {SourceKey()}};  // all nodes share the id space without a name
    linker_->expect(options);
    GRAFT_TRY(rows.read(options.entity, use));
    GRAFT_TRY(linker_->finish(options));
    options.entity = graph::EntityKind::kRelationship;
    options.mapping = {.references = {SourceReference(), SourceReference()}};
    return rows.read(options.entity, use);
  }));
  linker_->report(std::bind_front(print_line, options_.reports), std::bind_front(&Importer::warn, this));
  return {};
}

Status Importer::store(graph::EntityKind entity, ImportBatch* batch) {
  if (check_) return check_->add(entity, batch);
  return matcher_ ? store_changes(entity, batch) : sink_.add(entity, batch, options_.continue_on_error);
}

// The sink gets only the rows that are new or have changed. The caller's rows keep their addresses.
Status Importer::store_changes(graph::EntityKind entity, ImportBatch* batch) {
  std::vector<ImportBatch::Row> all = std::move(batch->rows);
  batch->rows = all;
  GRAFT_TRY(matcher_->drop_unchanged(entity, batch));
  GRAFT_TRY(sink_.add(entity, batch, options_.continue_on_error));
  const size_t kind = entity == graph::EntityKind::kNode ? 0 : 1;
  auto written = batch->rows.begin();
  for (ImportBatch::Row& row : all) {
    const bool is_written = written != batch->rows.end() && written->place == row.place;
    row.node = is_written ? written++->node : row.stored;
    if (row.stored != graph::kNoId && !batch->bad.contains(row.place))
      ++(is_written ? counts_.changed : counts_.unchanged)[kind];
  }
  batch->rows = std::move(all);
  return {};
}

Status Importer::add(const ImportSource& source, const std::string& path, ImportBatch batch) {
  if (timestamp_advice_.empty()) timestamp_advice_ = advice_on_local_timestamps(batch);
  if (source.nodes()) GRAFT_TRY(reject_repeated_keys(source, path, &batch));
  else linker_->drop_dangling(source, path, options_.continue_on_error && !source.mapping.optional_ends, &batch);
  if (matcher_) GRAFT_TRY(matcher_->match(source.entity, &source, &batch));
  if (!options_.continue_on_error && !batch.bad.empty())
    std::erase_if(batch.rows, [&](const ImportBatch::Row& row) { return row.place > batch.bad.begin()->first; });
  const size_t all = batch.rows.size() + batch.bad.size();
  if (!batch.rows.empty())
    GRAFT_TRY(with_place(
        path, source.nodes() ? linker_->add_nodes(source.mapping.keys, &batch) : store(source.entity, &batch)));
  (source.nodes() ? counts_.nodes : counts_.relationships) += all - batch.bad.size();
  if (source.nodes() && matcher_) matcher_->note_foreign_keys(source, batch);
  // The former links go before the new ones come, which a maximum would otherwise refuse.
  if (source.nodes() && matcher_ && !check_ && options_.continue_on_error) {
    GRAFT_TRY_ASSIGN(const uint64_t deleted, matcher_->delete_former_links(true));
    counts_.replaced += deleted;
  }
  if (source.nodes()) GRAFT_TRY(linker_->link_nodes(source, batch));
  return report_bad_rows(source, path, batch);
}

// A file does not enforce its key, so a repeated value may speak against the mapping and not against the row.
Status Importer::reject_repeated_keys(const ImportSource& source, const std::string& path, ImportBatch* batch) {
  const SourceColumn* id = source.column(SourceColumn::Role::kId);
  if (id == nullptr) return {};
  KeyLinker::Index& index = linker_->index({.owner = id->space});
  if (id->type.element == graph::ValueType::kString) index.texts = true;
  if (matcher_) return {};  // it tells a stored key from a repeated one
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
  const size_t all = batch->rows.size();
  if (matcher_) GRAFT_TRY(matcher_->match(graph::EntityKind::kRelationship, nullptr, batch));
  GRAFT_TRY(with_place(path, store(graph::EntityKind::kRelationship, batch)));
  counts_.relationships += all - batch->bad.size();
  return report_bad_rows(source, path, *batch);
}

Status Importer::report_bad_rows(const ImportSource& source, const std::string& path, const ImportBatch& batch) {
  for (const auto& [place, row] : batch.bad) {
    if (valid_utf8_bytes(row.source) != row.source.size())  // the other rows are then likely to be garbled too
      return bad_input("{}:{}: the row is not UTF-8: {}", path, row.line, kEncodingAdvice);
    if (!options_.continue_on_error) {
      Error error = bad_input("{}:{}: {}", path, row.line, abbreviated(row.reason, kLongestReason));
      if (sink_.has_committed())
        return Error{
            error.code,
            error.message + "\nRemove the cause in the database, or add --continue-on-error to skip such rows."};
      error.message += "\nNothing was imported. Correct the row, or skip such rows with --continue-on-error.";
      if (source.mapping.of_table && source.column(SourceColumn::Role::kId) != nullptr)
        error.message += "\nIf the table's key or a type is wrong, edit the file of --write-mapping instead.";
      if (sink_.online() && !matcher_ && row.reason.starts_with("another "))
        error.message += "\nTo update the nodes that the database has already, give --merge.";
      return error;
    }
    if (check_) return {};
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

void Importer::report_stored(const std::string& text) const {
  if (!check_) print_line(options_.reports, text);
}

void Importer::warn(const std::string& text) {
  if (warned_.insert(text).second) print_line(options_.warnings, "Warning: " + text);
}

}  // namespace graft::tools
