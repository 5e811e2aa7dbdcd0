#include "tables/source_reader.h"

#include "tables/bad_input.h"
#include "tables/columns.h"
#include "tables/header_check.h"
#include "tables/type_guess.h"

namespace graft::tools {
namespace {

Status check_readable(const ImportSource& source, const TableReader& reader) {
  for (size_t i = 0; i < std::min(source.columns.size(), reader.header().size()); ++i)
    if (const std::string problem = reader.column_problem(i); !problem.empty() && !source.skips(source.header[i]))
      return bad_input("{0}: column '{1}' {2}, or give --skip-column '{1}'", source.paths.front(), source.header[i],
                       problem);
  return {};
}

}  // namespace

Result<std::unique_ptr<TableReader>> SourceReader::open(ImportSource& source, const std::string& path) {
  if (source.format == TableFormat::kCsv) return read_csv(files_, path, &source.text);
  GRAFT_CHECK(open_other_ != nullptr);
  return open_other_(files_, source, path);
}

Result<std::unique_ptr<TableReader>> SourceReader::open_after_header(ImportSource& source, const std::string& path) {
  using enum HeaderNames::Likeness;
  GRAFT_TRY_ASSIGN(auto reader, open(source, path));
  if (source.header_kind == ImportSource::Header::kConfigured || source.header_kind == ImportSource::Header::kDeclared)
    return reader;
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

Status SourceReader::find_columns(ImportSource& source) {
  const std::string& path = source.paths.front();
  const bool delimiter_given = !source.text.delimiter.empty(), csv = source.format == TableFormat::kCsv;
  source.text.comments = source.header_kind <= ImportSource::Header::kNone;
  source.text.has_header = source.header_kind != ImportSource::Header::kNone;
  source.text.edge_list = !source.nodes();
  GRAFT_TRY_ASSIGN(const auto reader, open(source, path));
  if (source.header_kind == ImportSource::Header::kDeclared) return check_readable(source, *reader);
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
  if (csv && !source.trust_header && !delimiter_given && may_be_divided_by_blanks(source, reader->header()))
    return bad_input(
        "{} has one column. If blanks divide its columns, give --delimiter space. Otherwise give --trust-header", path);
  GRAFT_TRY(with_place(path, columns_from_header(&source)));
  note_long_decimals(*reader, &source);
  return check_readable(source, *reader);
}

// A column that is left out, or whose type the user has declared, needs no choice.
void SourceReader::note_long_decimals(const TableReader& reader, ImportSource* source) {
  for (const auto& [name, number] : reader.long_decimals()) {
    bool is_settled = false;
    for (size_t i = 0; i < source->columns.size(); ++i) {
      const SourceColumn& column = source->columns[i];
      if (name == source->header[i] || name.starts_with(source->header[i] + '.'))
        is_settled =
            column.role == SourceColumn::Role::kIgnore || (column.type.declared() && column.type != column.stored_type);
    }
    if (!is_settled) source->decimals.note(name, number);
  }
}

Status SourceReader::take_sample(ImportSource& source) {
  source.sample.columns.resize(source.header.size());
  for (const std::string& path : source.paths) {
    GRAFT_TRY_ASSIGN(const auto reader, open_after_header(source, path));
    GRAFT_TRY_ASSIGN(const auto block, reader->next());
    if (block != nullptr) add_to_sample(*block, source.header.size(), &source.sample);
    if (source.sample.rows != 0) break;
  }
  return {};
}

Status SourceReader::infer_types(ImportSource& source) {
  if (source.format == TableFormat::kCsv && (source.plain || source.header_kind == ImportSource::Header::kInFile))
    GRAFT_TRY(survey_fields(source));
  for (SourceColumn& column : source.columns)
    if (!column.type.declared() && !source.decimals.is_text(column.name)) column.type = column.stored_type;
  return {};
}

Status SourceReader::survey_fields(ImportSource& source) {
  if (source.plain) source.text.nulls.emplace_back("\\N");  // MySQL's, PostgreSQL's and Hive's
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
  for (const std::string& warning : warnings) warn_(warning);
  return {};
}

}  // namespace graft::tools
