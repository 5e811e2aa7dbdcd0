#include "tables/csv_procedure.h"

#include "tables/answer_parts.h"
#include "tables/bad_input.h"
#include "tables/header_field.h"
#include "tables/in_memory.h"
#include "tables/role_guess.h"
#include "tables/row_parser.h"
#include "tables/source_reader.h"

namespace graft::tools {

using graph::Value;
using graph::ValueType;

namespace {

constexpr size_t kLongestCsvOption = 255, kListedBadRows = 5;

Status check_csv_options(const Value& options) {
  using enum ValueType;
  static const std::map<std::string_view, ValueType> kTypes = {
      {"name", kString},         {"kind", kString},      {"delimiter", kString},    {"null", kString},
      {"skipLines", kInteger},   {"noHeader", kBoolean}, {"trustHeader", kBoolean}, {"noQuotes", kBoolean},
      {"repeatedIds", kBoolean}, {"ends", kList},        {"types", kList}};
  for (const auto& [key, value] : options.as_map()) {
    const bool known = kTypes.contains(key) && (value.is_null() || value.type() == kTypes.at(key));
    const std::string_view text = text_of(value);
    if (!known || text.size() > kLongestCsvOption || (value.type() == kInteger && value.as_integer() < 0) ||
        (key == "kind" && !text.empty() && text != "nodes" && text != "relationships"))
      return bad_input(
          "the option '{}' is unknown or has a wrong value: see docs/reference/procedures/database.md#dbreadcsv",
          excerpt(key));
  }
  return {};
}

Result<Value> parse_decimal_comma(std::string_view text) {
  std::string pointed(text);
  std::ranges::replace(pointed, ',', '.');
  Result<Value> number = parse_field(pointed, {ValueType::kFloat}, kArrayDelimiter);
  if (number.ok() && text.find('.') == std::string_view::npos) return number;
  return bad_input("'{}' is not a number such as 1,5", excerpt(text));
}

// Returns [text, integer], the two values by which an end may match a node. The integer may be null.
Value spellings_of_end(const Value& key) {
  const std::string text = field_text(key);
  const auto whole = key.type() == ValueType::kInteger ? key.as_integer() : integer_with_point(without_blanks(text));
  return Value::list({Value::string(text), whole ? Value::integer(*whole) : Value()});
}

// Checks the whole text before yielding anything, and then yields one result row for each block of CSV rows.
class CsvProcedureRows final : public cypher::ProcedureRows {
 public:
  // The byte order mark keeps a text from being taken for an archive, which could unpack to any size.
  CsvProcedureRows(std::string_view text, Value options)
      : files_(std::string(kByteOrderMark).append(text)), options_(std::move(options)) {}

  bool next(std::vector<Value>* row) override {
    const Result<bool> more = next_block(row);
    if (!more.ok()) throw cypher::QueryError{ErrorCode::kArgument, more.error().message, std::nullopt};
    return *more;
  }

 private:
  using Role = SourceColumn::Role;

  bool flag(const char* key) const { return identical(part_of(options_, key), Value::boolean(true)); }
  std::string text(const char* key) const { return std::string(text_of(part_of(options_, key))); }

  Result<bool> next_block(std::vector<Value>* row) {
    if (table_ == nullptr) GRAFT_TRY(examine());
    graph::List rows;
    while (rows.empty()) {
      GRAFT_TRY_ASSIGN(auto block, table_->next());
      if (block == nullptr) break;
      rows = rows_of(parse(std::move(block)));
    }
    if (rows.empty() && summary_.is_null()) return false;
    *row = {std::exchange(summary_, {}), Value::list(std::move(rows))};
    return true;
  }

  Status find_columns(graph::EntityKind entity) {
    // The database's nodes are not looked at, so any value may be an end, as with --create-nodes.
    source_ = {.entity = entity, .paths = {path_}, .create_nodes = true, .trust_header = flag("trustHeader")};
    if (!source_.nodes()) source_.names = {""};  // the caller chooses the type
    if (flag("noHeader")) source_.header_kind = ImportSource::Header::kNone;
    source_.text = {.quotes = !flag("noQuotes"), .nulls = {text("null")}, .bounded = true};
    GRAFT_TRY_ASSIGN(source_.text.delimiter, parse_delimiter(text("delimiter")));
    if (const Value& lines = part_of(options_, "skipLines"); !lines.is_null())
      source_.text.skip_lines = static_cast<uint64_t>(lines.as_integer());
    if (const auto ends = items_of(part_of(options_, "ends")); ends.size() == 2)
      source_.end_columns = {std::string(text_of(ends[0])), std::string(text_of(ends[1]))};
    roles_ = {};
    return reader_.find_columns(source_, &roles_);
  }

  Status find_kind_and_columns() {
    if (text("kind") == "nodes") return find_columns(graph::EntityKind::kNode);
    Status found = find_columns(graph::EntityKind::kRelationship);
    const bool edge_list = source_.text.blank_runs && !source_.header.empty() &&
                           (source_.text.comment_lines != 0 ||
                            canonical_integer(source_.sample.first_row.empty() ? "" : source_.sample.first_row[0]));
    if (text("kind") == "relationships" || edge_list || (found.ok() && !roles_.ends.by_position)) return found;
    return find_columns(graph::EntityKind::kNode);
  }

  Status apply_chosen_types() {
    const auto names = items_of(part_of(options_, "types"));
    for (size_t i = 0; i < std::min(names.size(), source_.columns.size()); ++i) {
      SourceColumn& column = source_.columns[i];
      const std::string_view name = text_of(names[i]);
      if (name.empty() || (!column.stored() && column.role != Role::kId)) continue;
      if (name == "decimalComma") column.parse = parse_decimal_comma;
      const auto type = parse_column_type(name == "decimalComma" ? "double" : name == "skip" ? "string" : name);
      if (!type) return bad_input("there is no type '{}': see docs/reference/import-formats.md", excerpt(name));
      column.type = *type;
      if (name == "skip") column.role = Role::kProperty;  // so that it need not be unique
    }
    return {};
  }

  Status examine() {
    GRAFT_TRY(check_csv_options(options_));
    if (!text("name").empty()) path_ = text("name");
    const bool is_table =
        flag("trustHeader") || !text("delimiter").empty() || !part_of(options_, "skipLines").is_null();
    GRAFT_TRY_ASSIGN(const TableFormat format, detect_table_format(files_, path_, is_table));
    if (format != TableFormat::kCsv && (format != TableFormat::kNetworkxEdges || text("kind") != "nodes"))
      return bad_input("{} is {}: load it with lgraph_import", path_,
                       format == TableFormat::kNetworkxEdges ? "an edge list of NetworkX" : "JSON or Parquet");
    GRAFT_TRY(find_kind_and_columns());
    if (valid_utf8_bytes(source_.text.delimiter) != source_.text.delimiter.size())  // the summary has it as a string
      return bad_input("the delimiter must consist of whole characters");
    // The caller needs the columns to settle a doubt about the ends, so that doubt is no error here.
    const Status ends =
        source_.plain && !source_.nodes() ? reader_.review_ends(source_, &roles_, IdSpace(), IdSpace()) : Status();
    // The importer remembers an id without a name for its next file. The page can only find a stored one.
    const bool has_id = std::ranges::count(source_.columns, "id", &SourceColumn::name) != 0;
    for (SourceColumn& column : source_.columns)
      if (column.role == Role::kId && column.name.empty()) column.name = has_id ? "_id" : "id";
    GRAFT_TRY(apply_chosen_types());
    GRAFT_TRY(reader_.infer_types(source_));
    parser_ = std::make_unique<RowParser>(source_, path_);
    graph::Map summary{{"kind", Value::string(source_.nodes() ? "nodes" : "relationships")},
                       {"delimiter", Value::string(source_.text.delimiter)},
                       {"columns", describe_and_place_columns()},
                       {"doubt", ends.ok() ? Value() : Value::string(ends.error().message)},
                       {"twoKindsOfEnds", Value::boolean(!source_.nodes() && has_two_kinds_of_ends(source_))},
                       {"warnings", Value::list(warnings_)}};
    GRAFT_TRY(check_rows(&summary));
    summary_ = Value::map(std::move(summary));
    GRAFT_TRY_ASSIGN(table_, reader_.open_after_header(source_, path_));
    return {};
  }

  // A property may have a column for each of its types. The first of them gets all values.
  Value describe_and_place_columns() {
    graph::List columns;
    for (const SourceColumn& column : source_.columns) {
      const bool repeated = column.stored() && !places_.emplace(column.name, columns.size()).second;
      columns.push_back(
          Value::map({{"header", Value::string(source_.header[columns.size()])},
                      {"name", Value::string(column.name)},
                      {"role", Value::string(role_word(repeated ? Role::kIgnore : column.role))},
                      {"space", Value::string(column.space)},
                      {"type", Value::string(column.type.declared() ? column_type_name(column.type) : "string")}}));
    }
    return Value::list(std::move(columns));
  }

  Status check_rows(graph::Map* summary) {
    uint64_t good = 0, bad = 0, without_end = 0;
    graph::List problems;
    GRAFT_TRY_ASSIGN(const auto table, reader_.open_after_header(source_, path_));
    while (true) {
      GRAFT_TRY_ASSIGN(auto block, table->next());
      if (block == nullptr) break;
      const ImportBatch batch = parse(std::move(block));
      good += batch.rows.size();
      without_end += batch.without_end;
      for (const auto& [place, row] : batch.bad)
        if (++bad <= kListedBadRows)
          problems.push_back(
              Value::string(bad_input("{}:{}: {}", path_, row.line, abbreviated(row.reason, 1000)).message));
    }
    ids_ = {};
    for (const auto& [key, count] : {std::pair("goodRows", good), {"badRows", bad}, {"rowsWithoutEnd", without_end}})
      summary->emplace_back(key, Value::integer(static_cast<int64_t>(count)));
    summary->emplace_back("problems", Value::list(std::move(problems)));
    return {};
  }

  ImportBatch parse(std::unique_ptr<TableBlock> block) {
    ImportBatch batch = parser_->parse(std::move(block));
    if (const SourceColumn* id = source_.column(Role::kId); id != nullptr && !flag("repeatedIds"))
      reject_duplicate_ids(*id, &ids_, &batch);
    return batch;
  }

  graph::List rows_of(const ImportBatch& batch) const {
    graph::List names, rows;
    for (const std::vector<std::string>& texts : batch.names) {
      graph::List list;
      for (const std::string& name : texts)
        if (!name.empty()) list.push_back(Value::string(name));
      names.push_back(Value::list(std::move(list)));
    }
    for (const ImportBatch::Row& row : batch.rows) {
      WorkMeter::steps(source_.columns.size());
      graph::List cells(source_.columns.size());
      for (size_t at = row.first_value; at < row.first_value + row.value_count; ++at)
        cells[places_.at((*batch.keys)[batch.value_keys[at]])] = batch.values[at];
      for (size_t i = 0; i < cells.size(); ++i)
        if (const SourceColumn& column = source_.columns[i]; column.is_end())
          cells[i] = spellings_of_end(batch.row_keys[row.first_key + (column.role == Role::kEnd ? 1 : 0)]);
      rows.push_back(Value::list(
          {Value::integer(static_cast<int64_t>(row.line)), names[row.names], Value::list(std::move(cells))}));
    }
    return rows;
  }

  OneTextFileSystem files_;
  const Value options_;
  std::string path_ = "text";
  AtOnceRunner runner_;
  graph::List warnings_;
  SourceReader reader_{files_, runner_,
                       [this](const std::string& line) { warnings_.push_back(Value::string(escape_controls(line))); },
                       false};
  ImportSource source_;
  RoleGuess roles_;
  std::unique_ptr<RowParser> parser_;
  std::map<std::string, size_t> places_;  // the column of each property
  IdSpace ids_;
  Value summary_;  // until it is yielded
  std::unique_ptr<TableReader> table_;
};

}  // namespace

void add_csv_procedure(cypher::ProcedureRegistry& registry) {
  registry.add({.name = "db.readCsv",
                .inputs = {{"text", "STRING", {}}, {"options", "MAP", Value::map({})}},
                .null_is_empty = true,
                .outputs = {{"summary", "MAP"}, {"rows", "LIST<ANY>"}},
                .takes_long = true,
                .description = "Reads a CSV text by the rules of lgraph_import, for Graft Browser.",
                .call = [](const cypher::ProcedureCall& call) {
                  const std::string_view text = text_of(call.arguments[0]);
                  WorkMeter::room_for(text.size());
                  return std::make_unique<CsvProcedureRows>(text, call.arguments[1]);
                }});
}

}  // namespace graft::tools
