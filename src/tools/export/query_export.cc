// Parquet needs the columns' types before the first row, so the result is first saved beside the file.

#include "tools/export/query_export.h"

#include <absl/strings/ascii.h>

#include "base/codec.h"
#include "graph/value/nested_value.h"
#include "tables/answer_parts.h"
#include "tables/bad_input.h"
#include "tables/progress.h"
#include "tools/formats/table_files.h"

namespace graft::tools {

using graph::Value;
using graph::ValueType;

namespace {

// Finds the type of Parquet that holds all values of a column. Without one, the column is text.
class ResultColumn {
 public:
  void see(const Value& value) {
    if (value.is_null()) return;
    is_native_ = is_native_ && is_plain(value) && is_native_to_parquet(value);
    const bool is_list = value.type() == ValueType::kList;
    (is_list ? has_lists_ : has_others_) = true;
    for (const Value& item : is_list ? value.items() : std::span(&value, 1)) {
      constexpr int64_t kExactInFloat = int64_t{1} << 53;
      types_.insert(item.type());
      if (item.type() == ValueType::kInteger &&
          (item.as_integer() > kExactInFloat || item.as_integer() < -kExactInFloat))
        fits_floats_ = false;
    }
  }

  TableColumn describe(std::string name) const {
    const bool are_floats = fits_floats_ && types_ == std::set{ValueType::kInteger, ValueType::kFloat};
    if (!is_native_ || (has_lists_ && has_others_) || (types_.size() > 1 && !are_floats))
      return {std::move(name), {ValueType::kString}};
    const ValueType type = are_floats ? ValueType::kFloat : types_.empty() ? ValueType::kString : *types_.begin();
    return {std::move(name), {type, has_lists_ ? ColumnType::Form::kList : ColumnType::Form::kSingle}, true};
  }

 private:
  std::set<ValueType> types_;  // of the values, or of the items of lists
  bool is_native_ = true, has_lists_ = false, has_others_ = false, fits_floats_ = true;
};

Value as_floats(const Value& value) {
  if (value.type() != ValueType::kList) return value.is_null() ? value : Value::floating(value.as_number());
  graph::List items = value.as_list();
  for (Value& item : items) item = as_floats(item);
  return Value::list(std::move(items));
}

// In a column of text, a list or a map is JSON.
Value cell_for(const Value& value, const TableColumn& column, bool is_json) {
  if (column.native && column.type.element == ValueType::kFloat) return as_floats(value);
  if (is_json || column.native || (value.type() != ValueType::kList && value.type() != ValueType::kMap)) return value;
  std::string json;
  append_json_value(value, &json);
  return Value::string(json);
}

// Each record of the file is a row's size, followed by the row.
Result<uint64_t> save_result(Client& client, const std::string& statement, OutputFile file,
                             std::vector<ResultColumn>* columns) {
  uint64_t count = 0;
  Progress progress("rows", Progress::Unit::kRows, 0);
  const Status done = client.run(statement, {}, [&](graph::List row) {
    columns->resize(row.size());
    for (size_t i = 0; i < row.size(); ++i) (*columns)[i].see(row[i] = graph::vector_as_list(row[i]));
    std::string bytes, size;
    graph::encode_value(Value::list(std::move(row)), &bytes);
    ByteWriter(&size).u64(bytes.size());
    if (constexpr uint64_t kStep = 4096; ++count % kStep == 0) progress.advance(kStep);
    return file.write(size + bytes);
  });
  if (!done.ok())
    return Error{done.error().code,
                 done.error().message +
                     "\nThe statement must only read, and must return values: for a node n, return properties(n)."};
  GRAFT_TRY(file.close());
  return count;
}

Status write_result(env::FileSystem& files, const std::string& saved, uint64_t count,
                    const std::vector<TableColumn>& columns, bool is_json, TableWriter& writer) {
  constexpr size_t kReadBytes = 1 << 20;
  GRAFT_TRY_ASSIGN(const auto file, files.open(saved, env::OpenMode::kRead));
  GRAFT_TRY_ASSIGN(const uint64_t size, file->size());
  std::string buffer;
  uint64_t begin = 0, next = 0;  // the offsets of the buffer and of the next byte
  const auto take = [&](uint64_t bytes) -> Result<std::string_view> {
    if (next + bytes > begin + buffer.size()) {
      begin = next;
      buffer.resize(std::max(bytes, std::min<uint64_t>(kReadBytes, size - begin)));
      GRAFT_TRY(file->read_at(begin, buffer.data(), buffer.size()));
    }
    return std::string_view(buffer).substr(std::exchange(next, next + bytes) - begin, bytes);
  };
  for (; count != 0; --count) {
    GRAFT_TRY_ASSIGN(const std::string_view length, take(sizeof(uint64_t)));
    GRAFT_TRY_ASSIGN(std::string_view bytes, take(ByteReader(length).u64()));
    Value row;
    if (!graph::decode_value(&bytes, &row)) return Error{ErrorCode::kCorruption, saved + " is damaged"};
    graph::List cells = row.as_list();
    for (size_t i = 0; i < cells.size(); ++i) cells[i] = cell_for(cells[i], columns.at(i), is_json);
    GRAFT_TRY(writer.write(cells));
  }
  return writer.close();
}

Result<uint64_t> write_query(env::FileSystem& files, Client& client, const std::string& statement,
                             const ExportOptions& options, const std::string& saved, const std::string& unfinished) {
  std::vector<ResultColumn> seen;
  GRAFT_TRY_ASSIGN(OutputFile spool, OutputFile::create(files, saved));
  GRAFT_TRY_ASSIGN(const uint64_t count, save_result(client, statement, std::move(spool), &seen));
  const std::span<const Value> names = items_of(client.columns());
  if (names.empty()) return bad_input("the statement has no result: end it with RETURN");
  seen.resize(names.size());
  std::vector<TableColumn> columns;
  for (size_t i = 0; i < names.size(); ++i) {
    std::string name(text_of(names[i]));
    columns.push_back(options.format == "parquet" ? seen[i].describe(std::move(name)) : TableColumn{std::move(name)});
  }
  Formulas formulas{.escape = options.spreadsheet};
  GRAFT_TRY_ASSIGN(OutputFile file, OutputFile::create(files, unfinished));
  const auto write = options.format == "parquet" ? write_parquet : write_json_lines;
  GRAFT_TRY_ASSIGN(const auto writer, options.format == "csv" ? write_csv(std::move(file), columns, &formulas)
                                                              : write(std::move(file), columns));
  GRAFT_TRY(write_result(files, saved, count, columns, options.format == "jsonl", *writer));
  GRAFT_TRY(files.rename(unfinished, options.directory));
  if (formulas.count != 0 && !options.spreadsheet)
    fmt::print(stderr, "Warning: a spreadsheet would run {} such as '{}'. For one, export with --spreadsheet.\n",
               counted(formulas.count, "formula"), escape_controls(formulas.first));
  return count;
}

}  // namespace

std::string format_of_extension(const std::string& path) {
  const std::string name = absl::AsciiStrToLower(path.substr(path.rfind('/') + 1));
  if (name.ends_with(".parquet")) return "parquet";
  if (name.contains(".json") || name.contains(".ndjson")) return "jsonl";
  return name.contains(".csv") ? "csv" : "";
}

Result<uint64_t> export_query(env::FileSystem& files, const Target& target, const std::string& statement,
                              const ExportOptions& options) {
  const std::string& path = options.directory;
  if (options.format.empty() || options.format == "cypher")
    return bad_input("--query writes csv, jsonl or parquet: end the name of --to with one of those, or give --format");
  if (options.spreadsheet && options.format != "csv") return bad_input("--spreadsheet writes CSV: leave out --format");
  if (!options.compression.empty() && !path.ends_with('.' + options.compression))
    return bad_input("with --query, the name of the file says how it is compressed: end --to with .{}",
                     options.compression);
  if (const std::string problem = unexpanded_path_problem(path); !problem.empty())
    return bad_input("--to: {}", problem);
  GRAFT_TRY_ASSIGN(const bool exists, files.exists(path));
  if (exists) return bad_input("{} exists already: with --query, give the name of a new file", path);
  GRAFT_TRY_ASSIGN(Client client, Client::connect(target, Client::Mode::kRead));
  const size_t name = path.rfind('/') + 1;
  const std::string unfinished = fmt::format("{}.unfinished-{}", path.substr(0, name), path.substr(name)),
                    saved = unfinished + ".rows";
  const auto remove_leftovers = [&]() -> Status {
    for (const std::string& own : {saved, unfinished})
      if (const Result<bool> is_there = files.exists(own); is_there.ok() && *is_there) GRAFT_TRY(files.remove(own));
    return {};
  };
  GRAFT_TRY(remove_leftovers());
  Result<uint64_t> count = write_query(files, client, statement, options, saved, unfinished);
  GRAFT_TRY(remove_leftovers());
  return count;
}

}  // namespace graft::tools
