#include "tables/csv_procedure.h"

#include <absl/strings/str_join.h>
#include <re2/re2.h>

#include "tables/answer_parts.h"
#include "tables/bad_input.h"
#include "tables/columns.h"
#include "tables/conventions.h"
#include "tables/header_field.h"
#include "tables/in_memory.h"
#include "tables/names.h"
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
      {"repeatedIds", kBoolean}, {"ends", kList},        {"types", kList},          {"key", kList},
      {"label", kString},        {"stored", kMap}};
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
  static const RE2 kNumber(R"(\s*[-+]?(?:\d{1,3}(?:\.\d{3})+|\d*)(?:,\d+)?(?:[eE][-+]?\d+)?\s*)");
  std::string pointed(text);
  if (!RE2::FullMatch(pointed, kNumber))
    return bad_input("'{}' is not a number such as 1,5 or 3.450,50", excerpt(text));
  std::erase(pointed, '.');
  std::ranges::replace(pointed, ',', '.');
  return parse_field(pointed, {ValueType::kFloat}, kArrayDelimiter);
}

template <bool kIsDayFirst>
Result<Value> parse_local_date(std::string_view text) {
  static const RE2 kDate(R"(\s*(\d{1,2})[./-] ?(\d{1,2})[./-] ?(\d{4})\s*)");
  std::string day, month, year;
  if (!RE2::FullMatch(std::string(text), kDate, kIsDayFirst ? &day : &month, kIsDayFirst ? &month : &day, &year))
    return bad_input("'{}' is not a date such as {}", excerpt(text), kIsDayFirst ? "31.01.1980" : "01/31/1980");
  return parse_field(fmt::format("{}-{:0>2}-{:0>2}", year, month, day), {ValueType::kDate}, kArrayDelimiter);
}

// The spellings that only the page offers.
struct LocalSpelling {
  std::string_view name, type;
  Result<Value> (*parse)(std::string_view text);
};
constexpr LocalSpelling kLocalSpellings[] = {{"decimalComma", "double", parse_decimal_comma},
                                             {"dayFirst", "date", parse_local_date<true>},
                                             {"monthFirst", "date", parse_local_date<false>},
                                             {"skip", "string", nullptr}};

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
    GRAFT_TRY(reader_.find_columns(source_));
    by_position_ = false;
    if (source_.plain && source_.nodes()) {
      set_id_column(&source_, conventional_key(source_.stored_names(), text("label")));
    } else if (const auto ends = source_.plain ? find_end_columns(source_, {}) : std::nullopt) {
      set_end_columns(&source_, *ends);
      by_position_ = ends->by_position;
      for (const size_t place : ends->places) {
        SourceColumn& column = source_.columns[place];
        source_.mapping.optional_ends = source_.mapping.optional_ends || joined_name(column.name) == "id";
        const EndNodes nodes = column.name.find('.') == std::string::npos ? EndNodes() : EndNodes::parse(column.name);
        column.space = nodes.label;
        column.name = nodes.key;
      }
    }
    return with_place(path_, check_source_columns(source_));
  }

  Status find_kind_and_columns() {
    if (text("kind") == "nodes") return find_columns(graph::EntityKind::kNode);
    Status found = find_columns(graph::EntityKind::kRelationship);
    const bool edge_list = source_.text.blank_runs && !source_.header.empty() &&
                           (source_.text.comment_lines != 0 ||
                            canonical_integer(source_.sample.first_row.empty() ? "" : source_.sample.first_row[0]));
    if (text("kind") == "relationships" || edge_list || (found.ok() && !by_position_)) return found;
    return find_columns(graph::EntityKind::kNode);
  }

  Status apply_chosen_types() {
    for (SourceColumn& column : source_.columns)
      if (column.stored() && !column.type.declared())
        column.stored_type = type_of_stored(items_of(part_of(part_of(options_, "stored"), column.name)));
    const auto names = items_of(part_of(options_, "types"));
    for (size_t i = 0; i < std::min(names.size(), source_.columns.size()); ++i) {
      SourceColumn& column = source_.columns[i];
      const std::string_view name = text_of(names[i]);
      if (name.empty() || (!column.stored() && column.role != Role::kId)) continue;
      const auto* local = std::ranges::find(kLocalSpellings, name, &LocalSpelling::name);
      const bool is_local = local != std::end(kLocalSpellings);
      if (is_local) column.parse = local->parse;
      const auto type = parse_column_type(is_local ? local->type : name);
      if (!type) return bad_input("there is no type '{}': see docs/reference/import-formats.md", excerpt(name));
      column.type = *type;
      column.stored_type = {};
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
    const Status doubt = by_position_
                             ? with_place(path_, check_first_columns(source_, [](const std::string&) { return false; }))
                             : Status();
    // The importer remembers an id without a name for its next file. The page can only find a stored one.
    const bool has_id = std::ranges::count(source_.columns, "id", &SourceColumn::name) != 0;
    for (SourceColumn& column : source_.columns)
      if (column.role == Role::kId && column.name.empty()) column.name = has_id ? "_id" : "id";
    GRAFT_TRY(apply_chosen_types());
    GRAFT_TRY(reader_.infer_types(source_));
    const Status decimals = check_long_decimals(source_.decimals.unchosen);
    parser_ = std::make_unique<RowParser>(source_, path_);
    graph::Map summary{{"kind", Value::string(source_.nodes() ? "nodes" : "relationships")},
                       {"delimiter", Value::string(source_.text.delimiter)},
                       {"columns", describe_and_place_columns()},
                       {"doubt", doubt.ok() ? Value() : Value::string(doubt.error().message)},
                       {"decimals", decimals.ok() ? Value() : Value::string(decimals.error().message)},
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
    row_keys_.clear();
    for (const auto& [key, count] : {std::pair("goodRows", good), {"badRows", bad}, {"rowsWithoutEnd", without_end}})
      summary->emplace_back(key, Value::integer(static_cast<int64_t>(count)));
    summary->emplace_back("problems", Value::list(std::move(problems)));
    return {};
  }

  ImportBatch parse(std::unique_ptr<TableBlock> block) {
    ImportBatch batch = parser_->parse(std::move(block));
    const SourceColumn* id = source_.column(Role::kId);
    if (!items_of(part_of(options_, "key")).empty()) reject_repeated_keys(&batch);
    else if (id != nullptr && !flag("repeatedIds")) reject_duplicate_ids(*id, &ids_, &batch);
    return batch;
  }

  // The option `key` has the numbers of the columns by which the page finds what a row updates.
  void reject_repeated_keys(ImportBatch* batch) {
    std::erase_if(batch->rows, [&](const ImportBatch::Row& row) {
      const graph::List cells = cells_of(*batch, row);
      graph::List parts;
      for (const Value& number : items_of(part_of(options_, "key"))) {
        const size_t place = number.type() == ValueType::kInteger ? static_cast<size_t>(number.as_integer()) : SIZE_MAX;
        if (place >= cells.size()) continue;
        const bool is_end = source_.columns[place].is_end();
        parts.push_back(is_end ? cells[place].items()[cells[place].items()[1].is_null() ? 0 : 1] : cells[place]);
      }
      const bool is_empty = std::ranges::any_of(parts, &Value::is_null);
      const std::string key = to_text(parts.size() == 1 ? parts.front() : Value::list(parts));
      WorkMeter::room_for(key.size());
      if (!is_empty &&
          row_keys_.insert(source_.nodes() ? key : absl::StrJoin(batch->names[row.names], ":") + key).second)
        return false;
      batch->reject(row, is_empty ? "the key is empty" : "another row has the key " + excerpt(key));
      return true;
    });
  }

  graph::List cells_of(const ImportBatch& batch, const ImportBatch::Row& row) const {
    WorkMeter::steps(source_.columns.size());
    graph::List cells(source_.columns.size());
    for (size_t at = row.first_value; at < row.first_value + row.value_count; ++at)
      cells[places_.at((*batch.keys)[batch.value_keys[at]])] = batch.values[at];
    for (size_t i = 0; i < cells.size(); ++i)
      if (const SourceColumn& column = source_.columns[i]; column.is_end())
        cells[i] = spellings_of_end(batch.row_keys[row.first_key + (column.role == Role::kEnd ? 1 : 0)]);
    return cells;
  }

  graph::List rows_of(const ImportBatch& batch) const {
    graph::List names, rows;
    for (const std::vector<std::string>& texts : batch.names) {
      graph::List list;
      for (const std::string& name : texts)
        if (!name.empty()) list.push_back(Value::string(name));
      names.push_back(Value::list(std::move(list)));
    }
    for (const ImportBatch::Row& row : batch.rows)
      rows.push_back(Value::list(
          {Value::integer(static_cast<int64_t>(row.line)), names[row.names], Value::list(cells_of(batch, row))}));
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
  bool by_position_ = false;  // only their position says that the first two columns are the ends
  std::unique_ptr<RowParser> parser_;
  std::map<std::string, size_t> places_;  // the column of each property
  IdSpace ids_;
  std::set<std::string> row_keys_;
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
