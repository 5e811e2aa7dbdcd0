#include "tools/import/importer.h"

#include <absl/strings/match.h>

#include <algorithm>

#include "env/ordered_tasks.h"
#include "tools/client/progress.h"
#include "tools/formats/bad_input.h"
#include "tools/formats/cypher_text.h"
#include "tools/import/columns.h"
#include "tools/import/role_guess.h"
#include "tools/import/type_guess.h"

namespace graft::tools {
namespace {

constexpr size_t kLongestReason = 1000;

void print_line(std::FILE* stream, const std::string& text) {
  if (stream != nullptr) fmt::print(stream, "{}\n", escape_controls(text));
}

Status with_place(const std::string& place, Status status) {
  if (status.ok()) return status;
  return Error{status.error().code, escape_controls(place) + ": " + status.error().message};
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

Result<std::unique_ptr<TableReader>> Importer::open_after_header(ImportSource& source, const std::string& path) {
  using enum HeaderNames::Likeness;
  GRAFT_TRY_ASSIGN(auto reader, open(source, path));
  if (source.header_kind == ImportSource::Header::kConfigured) return reader;
  const std::vector<std::string_view> first_row(reader->header().begin(), reader->header().end());
  HeaderNames::Likeness likeness = HeaderNames(source.header).likeness(first_row);
  if (source.header_kind == ImportSource::Header::kNone && reader->header() != source.header) likeness = kNone;
  if (likeness == kSame) reader->skip_header();
  if (likeness == kReordered)
    return bad_input("{} has its columns in another order than {}: give it an option of its own", path,
                     source.paths.front());
  if (likeness == kPartly && source.doubts_header())
    return bad_input(
        "{} has another header than {}: give it an option of its own. If its first row is data, give "
        "--trust-header",
        path, source.paths.front());
  return reader;
}

// parse(block) runs on the pool; use(its result) runs here, in the order of the file.
template <class Parse, class Use>
Status Importer::read(ImportSource& source, const std::string& path, const std::string& title, Parse parse, Use use) {
  GRAFT_TRY_ASSIGN(const auto file, files_.open(path, env::OpenMode::kRead));
  GRAFT_TRY_ASSIGN(const uint64_t size, file->size());
  GRAFT_TRY_ASSIGN(const auto reader, open_after_header(source, path));
  Progress progress(title, Progress::Unit::kBytes, size);
  env::OrderedTasks<decltype(parse(nullptr))> tasks(pool_);
  for (uint64_t position = 0;; position = reader->position()) {
    Result<std::unique_ptr<TableBlock>> block = reader->next();
    const bool more = block.ok() && *block != nullptr;
    if (more) tasks.add([&parse, own = std::move(*block)]() mutable { return parse(std::move(own)); });
    while (more ? tasks.full() : !tasks.empty()) GRAFT_TRY(use(tasks.take()));
    if (!block.ok()) return block.error();
    if (!more) break;
    progress.advance(reader->position() - position);
  }
  if (const std::string warning = reader->warning(); !warning.empty()) warn(warning);
  return {};
}

Status Importer::find_columns(ImportSource& source, bool needs_ids) {
  const std::string& path = source.paths.front();
  if (source.header_kind == ImportSource::Header::kConfigured) {
    GRAFT_TRY_ASSIGN(const auto catalog, sink_.catalog());
    return with_place(path, columns_from_schema(&source, *catalog));
  }
  const bool delimiter_given = !source.text.delimiter.empty(), csv = source.format == TableFormat::kCsv;
  GRAFT_TRY_ASSIGN(const auto reader, open(source, path));
  if (const std::string warning = reader->warning(); !warning.empty()) warn(warning);
  source.header = reader->header();
  if (source.header.empty())
    return bad_input("{} {}", path,
                     source.format == TableFormat::kJsonLines ? "has no JSON object with a key" : "is empty");
  if (csv && source.header_kind == ImportSource::Header::kNone)
    for (size_t i = 0; i < source.header.size(); ++i) source.header[i] = i == 0 ? "id" : fmt::format("column{}", i + 1);
  GRAFT_TRY(take_sample(source));
  if (source.doubts_header()) GRAFT_TRY(with_place(path, check_header(source)));
  if (csv && !source.trust_header)
    GRAFT_TRY(with_place(path, check_delimiter(source, reader->header(), delimiter_given)));
  source.start_nodes = end_nodes(source.start);
  source.end_nodes = end_nodes(source.end);
  GRAFT_TRY(with_place(path, columns_from_header(&source, needs_ids)));
  for (size_t i = 0; i < source.columns.size(); ++i)
    if (const std::string problem = reader->column_problem(i); !problem.empty())
      return bad_input("{}: column '{}' {}", path, source.header[i], problem);
  return {};
}

// where: LABEL, LABEL.PROPERTY or empty.
EndNodes Importer::end_nodes(const std::string& where) const {
  const size_t dot = where.find('.');
  if (dot != std::string::npos) return {where.substr(0, dot), where.substr(dot + 1)};
  const auto space = where.empty() && spaces_.size() == 1 ? spaces_.begin() : spaces_.find(where);
  if (space == spaces_.end() || space->second.stored_as.empty()) return {where, ""};
  return {space->second.stored_as.begin()->first, space->second.stored_as.begin()->second};
}

Status Importer::take_sample(ImportSource& source) {
  source.sample.columns.resize(source.header.size());
  for (const std::string& path : source.paths) {
    GRAFT_TRY_ASSIGN(const auto reader, open_after_header(source, path));
    GRAFT_TRY_ASSIGN(const auto block, reader->next());
    if (block != nullptr) add_to_sample(*block, source.header.size(), &source.sample);
    if (source.sample.rows != 0) break;
  }
  return {};
}

Status Importer::infer_types(ImportSource& source) {
  TypeGuess guess(source);
  if (!guess.needed()) return {};
  for (size_t file = 0; file < source.paths.size(); ++file) {
    const auto look = [&](std::unique_ptr<TableBlock> block) { return guess.look(*block, file); };
    const auto add = [&](const TypeGuess::Seen& seen) {
      guess.add(seen);
      return Status();
    };
    GRAFT_TRY(read(source, source.paths[file], "types of " + source.paths[file], look, add));
  }
  GRAFT_TRY_ASSIGN(const auto warnings, guess.finish());
  for (const std::string& warning : warnings) warn(warning);
  return {};
}

Status Importer::prepare_ids(const ImportSource& source) {
  const SourceColumn* id = source.column(SourceColumn::Role::kId);
  if (id == nullptr) return {};
  ImportedIds& space = spaces_[id->space];
  if (!source.rival_id.empty()) space.rival = source.rival_id;
  if (!id->stored() || source.names.empty()) return {};
  const std::string& label = source.names.front();
  if (!space.stored_as.emplace(label, id->name).second) return {};
  if (sink_.online()) return sink_.find_nodes(label, id->name, &space.ids);
  if (!source.plain) return {};
  return sink_.change_schema(fmt::format("CREATE CONSTRAINT FOR (n:{}) REQUIRE n.{} IS UNIQUE",
                                         graph::quoted_name(label), graph::quoted_name(id->name)));
}

// Returns null if the database must be queried.
Result<const IdSpace*> Importer::imported_space(const ImportSource& source, const SourceColumn& end) const {
  std::string known;
  for (const auto& [name, space] : spaces_) {
    known += fmt::format("{}'{}'", known.empty() ? "" : ", ", name);
    const bool alike =
        end.space.empty() ? spaces_.size() == 1 : source.start.empty() && absl::EqualsIgnoreCase(name, end.space);
    if (spaces_.contains(end.space) ? name != end.space : !alike) continue;
    if (end.name.empty() && !space.rival.empty())
      return bad_input(
          "{0} may refer to the nodes' first column or to '{1}': say which, as in TYPE:{2}.{1}:{2}.{1}={0}",
          source.paths.front(), space.rival, name.empty() ? "LABEL" : name);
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

Status Importer::settle_guesses(ImportSource& source) {
  const std::string& path = source.paths.front();
  if (!source.nodes()) {
    GRAFT_TRY_ASSIGN(const IdSpace* starts, end_space(source, SourceColumn::Role::kStart));
    GRAFT_TRY_ASSIGN(const IdSpace* ends, end_space(source, SourceColumn::Role::kEnd));
    const Result<bool> changed = review_end_columns(&source, *starts, *ends);
    if (!changed.ok()) return with_place(path, changed.error());
    if (*changed) GRAFT_TRY(with_place(path, columns_from_header(&source, true)));
  }
  if (source.format == TableFormat::kCsv) {
    source.text.nulls.emplace_back("\\N");  // MySQL's, PostgreSQL's and Hive's
    GRAFT_TRY(infer_types(source));
  }
  print_line(options_.reports, fmt::format("{}: read as {}", path, describe_columns(source)));
  return {};
}

Status Importer::load(ImportSource& source) {
  if (source.plain) GRAFT_TRY(settle_guesses(source));
  else if (source.format == TableFormat::kCsv && source.header_kind == ImportSource::Header::kInFile)
    GRAFT_TRY(infer_types(source));
  source.sample = {};
  GRAFT_TRY_ASSIGN(const IdSpace* starts, end_space(source, SourceColumn::Role::kStart));
  GRAFT_TRY_ASSIGN(const IdSpace* ends, end_space(source, SourceColumn::Role::kEnd));
  const uint64_t& count = source.nodes() ? counts_.nodes : counts_.relationships;
  for (const std::string& path : source.paths) {
    const RowParser parser(source, path, starts, ends);
    const auto parse = [&](std::unique_ptr<TableBlock> block) { return parser.parse(std::move(block)); };
    const uint64_t before = count;
    GRAFT_TRY(read(source, path, path, parse, [&](ImportBatch batch) { return add(source, path, std::move(batch)); }));
    print_line(options_.reports,
               fmt::format("{}: {}", path, counted(count - before, source.nodes() ? "node" : "relationship")));
  }
  return {};
}

Status Importer::add(const ImportSource& source, const std::string& path, ImportBatch batch) {
  const SourceColumn* id = source.nodes() ? source.column(SourceColumn::Role::kId) : nullptr;
  IdSpace* space = id != nullptr ? &spaces_.at(id->space).ids : nullptr;
  if (space != nullptr) reject_duplicate_ids(*id, space, &batch);
  if (!options_.continue_on_error && !batch.bad.empty())
    std::erase_if(batch.rows, [&](const ImportBatch::Row& row) { return row.place > batch.bad.begin()->first; });
  const size_t all = batch.rows.size() + batch.bad.size();
  if (!batch.rows.empty()) GRAFT_TRY(with_place(path, sink_.add(source.entity, &batch, options_.continue_on_error)));
  if (space != nullptr)
    for (const ImportBatch::Row& row : batch.rows) space->set(row.key, row.node);
  (source.nodes() ? counts_.nodes : counts_.relationships) += all - batch.bad.size();
  return report_bad_rows(path, batch);
}

Status Importer::report_bad_rows(const std::string& path, const ImportBatch& batch) {
  for (const auto& [place, row] : batch.bad) {
    if (!options_.continue_on_error) {
      Error error = bad_input("{}:{}: {}", path, row.line, abbreviated(row.reason, kLongestReason));
      error.message += sink_.online() ? "\nThe rows before it are in the database." : "\nNothing was imported.";
      error.message += " Correct the row, or skip such rows with --continue-on-error.";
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
