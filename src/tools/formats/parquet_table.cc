#include <algorithm>
#include <bit>
#include <charconv>
#include <cstring>

#include "cypher/query.h"
#include "graph/value/calendar.h"
#include "tables/bad_input.h"
#include "tables/column_survey.h"
#include "tables/json_text.h"
#include "tools/formats/nested_json.h"
#include "tools/formats/parquet/graft_parquet.h"
#include "tools/formats/table_files.h"

namespace graft::tools {

using graph::Value;
using graph::ValueType;

namespace {

struct ParquetColumnNotes {
  cypher::Zone zone;
  std::string problem;  // see TableReader::column_problem
  DecimalForm decimals = DecimalForm::kUnchosen;
  bool has_decimals_as_text = false, parses_json = false;
  // For a member of a struct, such as user.id: the struct's column, and the path within it.
  size_t outer = 0;
  std::string inner_path;
};

Value parquet_interval(const char* bytes) {
  constexpr int64_t kNanosPerMilli = 1'000'000;
  int32_t parts[3];  // months, days, milliseconds
  std::memcpy(parts, bytes, sizeof parts);
  const int64_t millis = static_cast<uint32_t>(parts[2]);
  return Value::duration({parts[0], parts[1], millis / 1000, static_cast<int32_t>(millis % 1000 * kNanosPerMilli)});
}

Value parquet_value(const ParquetCell& cell, const cypher::Zone& zone = {}) {
  using enum ParquetKind;
  switch (cell.kind) {
    case kBoolean: return Value::boolean(cell.integer != 0);
    case kInteger: return Value::integer(cell.integer);
    case kFloat: return Value::floating(std::bit_cast<double>(cell.integer));
    case kJson:
    case kString: return Value::string({cell.bytes, static_cast<size_t>(cell.integer)});
    case kBytes: return Value::bytes({cell.bytes, static_cast<size_t>(cell.integer)});
    case kDate: return Value::date({cell.integer});
    case kTime:
      return Value::local_time(
          {graph::floor_mod(cell.integer, graph::kSecondsPerDay) * graph::kNanosPerSecond + cell.nanos});
    case kLocalTimestamp: return Value::local_date_time({cell.integer, cell.nanos});
    case kUtcTimestamp: return Value::date_time(cypher::at_instant(zone, cell.integer, cell.nanos));
    case kInterval: return parquet_interval(cell.bytes);
    case kDuration: return Value::duration({0, 0, cell.integer, cell.nanos});
    case kDecimal: {
      double number = 0;
      std::from_chars(cell.bytes, cell.bytes + cell.integer, number);
      return Value::floating(number);
    }
    default: return {};
  }
}

// kNull: Parquet has no such type.
ParquetKind parquet_kind(ValueType type) {
  using enum ParquetKind;
  switch (type) {
    case ValueType::kList: return kList;
    case ValueType::kBoolean: return kBoolean;
    case ValueType::kInteger: return kInteger;
    case ValueType::kFloat: return kFloat;
    case ValueType::kString: return kString;
    case ValueType::kBytes: return kBytes;
    case ValueType::kDate: return kDate;
    case ValueType::kLocalTime: return kTime;
    case ValueType::kLocalDateTime: return kLocalTimestamp;
    case ValueType::kDateTime: return kUtcTimestamp;
    default: return kNull;
  }
}

ParquetCell parquet_cell(const Value& value) {
  using enum ParquetKind;
  switch (const ParquetKind kind = parquet_kind(value.type())) {
    case kList: return {kind, 0, std::ssize(value.as_list())};
    case kBoolean: return {kind, 0, value.as_boolean() ? 1 : 0};
    case kInteger: return {kind, 0, value.as_integer()};
    case kFloat: return {kind, 0, std::bit_cast<int64_t>(value.as_float())};
    case kString: return {kind, 0, std::ssize(value.as_string()), value.as_string().data()};
    case kBytes: return {kind, 0, std::ssize(value.as_bytes()), value.as_bytes().data()};
    case kDate: return {kind, 0, value.as_date().days};
    case kTime:
      return {kind, static_cast<int32_t>(value.as_local_time().nanos % graph::kNanosPerSecond),
              value.as_local_time().nanos / graph::kNanosPerSecond};
    case kLocalTimestamp: return {kind, value.as_local_date_time().nanos, value.as_local_date_time().seconds};
    case kUtcTimestamp: return {kind, value.as_date_time().nanos, value.as_date_time().seconds};
    default: return {};
  }
}

class ParquetBlock final : public TableBlock {
 public:
  ParquetBlock(const std::vector<ParquetColumnNotes>& notes, uint64_t rows_before)
      : notes_(notes), columns_(notes.size()), rows_before_(rows_before) {}

  void add(size_t column, const ParquetCell& cell) {
    if (cell.kind == ParquetKind::kList || cell.kind == ParquetKind::kMap)
      open_.push_back(
          {cell.kind == ParquetKind::kMap, cell.kind == ParquetKind::kMap ? 2 * cell.integer : cell.integer});
    else (open_.empty() ? columns_[column] : open_.back().parts).push_back(convert(column, cell));
    while (!open_.empty() && std::ssize(open_.back().parts) == open_.back().size) {
      Value value = open_.back().finish();
      open_.pop_back();
      (open_.empty() ? columns_[column] : open_.back().parts).push_back(std::move(value));
    }
  }
  // For each column, the first decimal that a float does not keep.
  const std::map<size_t, std::string>& long_decimals() const { return long_decimals_; }
  size_t rows() const { return columns_.empty() ? 0 : columns_.front().size(); }
  // Fills the columns that cannot be read with nulls. False: the others differ in length.
  bool complete() {
    size_t longest = 0;
    for (const graph::List& column : columns_) longest = std::max(longest, column.size());
    for (size_t i = 0; i < columns_.size(); ++i)
      if (!notes_[i].problem.empty()) columns_[i].resize(longest);
    for (size_t i = 0; i < columns_.size(); ++i)
      if (!notes_[i].inner_path.empty())
        for (const Value& outer : columns_[notes_[i].outer])
          columns_[i].push_back(inner_member(outer, notes_[i].inner_path));
    return std::ranges::all_of(columns_, [&](const graph::List& column) { return column.size() == rows(); });
  }

  bool next(TableRow* row) override {
    if (used_ == rows()) return false;
    row->values.clear();
    for (graph::List& column : columns_) row->values.push_back(std::move(column[used_]));
    row->line = rows_before_ + ++used_;
    return true;
  }

 private:
  struct Container {
    bool is_map;
    int64_t size;
    graph::List parts;  // of a map, each key and then its value

    Value finish() {
      if (!is_map) return Value::list(std::move(parts));
      std::map<std::string, Value> members;
      for (size_t i = 0; i < parts.size(); i += 2) {
        const bool is_text = parts[i].type() == ValueType::kString &&
                             valid_utf8_bytes(parts[i].as_string()) == parts[i].as_string().size();
        members[is_text ? std::string(parts[i].as_string()) : escape_controls(to_text(parts[i]))] =
            std::move(parts[i + 1]);
      }
      return Value::map({members.begin(), members.end()});
    }
  };

  Value convert(size_t column, const ParquetCell& cell) {
    const ParquetColumnNotes& notes = notes_[column];
    const bool is_json = cell.kind == ParquetKind::kJson && notes.parses_json;
    if (cell.kind != ParquetKind::kDecimal && !is_json) return parquet_value(cell, notes.zone);
    const std::string_view text(cell.bytes, static_cast<size_t>(cell.integer));
    if (!is_json && notes.has_decimals_as_text) return Value::string(text);
    const std::string_view rounded = first_rounded_number(text);
    if (!rounded.empty()) long_decimals_.emplace(column, rounded);
    if (!is_json) return parquet_value(cell);
    const Result<Value> value =
        parse_json_text(notes.decimals == DecimalForm::kText ? with_rounded_numbers_quoted(text) : text);
    return value.ok() ? *value : Value::string(text);
  }

  const std::vector<ParquetColumnNotes>& notes_;
  std::vector<graph::List> columns_;
  const uint64_t rows_before_;
  size_t used_ = 0;
  std::vector<Container> open_;  // the lists and maps that are being added
  std::map<size_t, std::string> long_decimals_;
};

class ParquetTableReader final : public TableReader {
 public:
  ParquetTableReader(std::string path, const ImportSource& source)
      : path_(std::move(path)), decimals_(source.decimals), nested_(source.nested) {}
  ~ParquetTableReader() override { graft_parquet_free_reader(reader_); }

  Status open(env::FileSystem& files, const std::vector<std::string>& inner_columns) {
    GRAFT_TRY_ASSIGN(file_, files.open(path_, env::OpenMode::kRead));
    GRAFT_TRY_ASSIGN(size_, file_->size());
    const ParquetRead read = [](void* file, uint64_t offset, char* out, size_t bytes) {
      return static_cast<env::File*>(file)->read_at(offset, out, bytes).ok();
    };
    const ParquetVisit describe = [](void* self, size_t, const ParquetCell* cell) {
      static_cast<ParquetTableReader*>(self)->describe_column(*cell);
    };
    reader_ = graft_parquet_open(file_.get(), read, size_, this, describe, nested_, &rows_);
    if (reader_ == nullptr) return bad_input("{}: {}", path_, graft_parquet_error());
    if (!notes_.empty() && std::ranges::none_of(notes_, [](const auto& notes) { return notes.problem.empty(); }))
      return bad_input("{}: column '{}' {}", path_, header_[0], notes_[0].problem);
    for (const std::string& name : inner_columns) {
      const EndNodes parts = EndNodes::parse(name);
      const auto outer = static_cast<size_t>(std::ranges::find(header_, parts.label) - header_.begin());
      if (!nested_ || outer == header_.size() || std::ranges::count(header_, name) != 0) continue;
      header_.push_back(name);
      notes_.push_back({.outer = outer, .inner_path = parts.key});
    }
    return {};
  }

  const std::vector<std::string>& header() const override { return header_; }
  Result<std::unique_ptr<TableBlock>> next() override {
    auto block = std::make_unique<ParquetBlock>(notes_, rows_read_);
    const ParquetVisit add = [](void* to, size_t column, const ParquetCell* cell) {
      static_cast<ParquetBlock*>(to)->add(column, *cell);
    };
    if (!graft_parquet_read(reader_, block.get(), add)) return bad_input("{}: {}", path_, graft_parquet_error());
    if (!block->complete()) return bad_input("{} is damaged: its columns differ in length", path_);
    for (const auto& [column, number] : block->long_decimals()) long_decimals_.emplace(header_[column], number);
    rows_read_ += block->rows();
    if (block->rows() == 0) block = nullptr;
    return {std::move(block)};
  }
  uint64_t position() const override {
    return rows_read_ >= rows_ ? size_ : static_cast<uint64_t>(static_cast<double>(rows_read_) / rows_ * size_);
  }
  LongDecimals long_decimals() const override { return long_decimals_; }
  std::string column_problem(size_t column) const override { return notes_[column].problem; }

 private:
  void describe_column(const ParquetCell& cell) {
    const std::string text(cell.bytes, cell.bytes + cell.integer);
    if (cell.kind == ParquetKind::kString) {
      header_.push_back(text);
      notes_.push_back(
          {.decimals = decimals_.of(text), .has_decimals_as_text = decimals_.is_text(text), .parses_json = nested_});
    } else if (cell.kind == ParquetKind::kDecimal) {
      notes_.back().has_decimals_as_text = notes_.back().decimals == DecimalForm::kText;
    } else if (cell.kind == ParquetKind::kList) {
      notes_.back().problem = "is nested: store it as a nested value with --nested";
    } else if (cell.kind == ParquetKind::kNull) {
      notes_.back().problem = "has a type that is not supported: cast it";
    } else if (int32_t offset = 0; text.empty() || text == "UTC" || cypher::parse_offset(text, &offset)) {
      notes_.back().zone.offset_seconds = offset;
    } else if (const auto zone = cypher::find_zone(text)) {
      notes_.back().zone = *zone;
    } else {
      notes_.back().problem = fmt::format("has the unknown time zone '{}': convert it to another", excerpt(text));
    }
  }

  const std::string path_;
  const Decimals decimals_;
  const bool nested_;
  LongDecimals long_decimals_;
  std::unique_ptr<env::File> file_;
  ParquetReader* reader_ = nullptr;
  std::vector<std::string> header_;
  std::vector<ParquetColumnNotes> notes_;
  uint64_t size_ = 0, rows_ = 0, rows_read_ = 0;
};

class ParquetTableWriter final : public TableWriter {
 public:
  ParquetTableWriter(OutputFile file, std::vector<TableColumn> columns)
      : file_(std::move(file)), columns_(std::move(columns)) {}
  ~ParquetTableWriter() override { graft_parquet_free_writer(writer_); }

  Status open() {
    std::vector<ParquetColumn> columns;
    for (const auto& [name, type, native] : columns_) {
      ParquetColumn column{{ParquetKind::kString, 0, std::ssize(name), name.data()},
                           native ? parquet_kind(type.element) : ParquetKind::kString,
                           native && type.form == ColumnType::Form::kList && type.element != ValueType::kBytes};
      if (type.element == ValueType::kVector)
        column = {column.name,
                  type.coordinates < graph::CoordinateType::kFloat32 ? ParquetKind::kInteger : ParquetKind::kFloat,
                  true};
      columns.push_back(column);
    }
    const ParquetWrite write = [](void* context, const char* data, size_t bytes) {
      auto* self = static_cast<ParquetTableWriter*>(context);
      if (self->written_.ok()) self->written_ = self->file_.write({data, bytes});
      return self->written_.ok();
    };
    writer_ = graft_parquet_create(this, write, columns.data(), columns.size());
    return outcome(writer_ != nullptr);
  }

  Status write(std::span<const Value> row) override {
    graph::List texts;
    cells_.clear();
    for (size_t i = 0; i < row.size(); ++i) {
      const bool as_text = !columns_[i].native && !row[i].is_null();
      const bool is_vector = row[i].type() == ValueType::kVector;
      const Value& value =
          !as_text ? row[i]
                   : texts.emplace_back(is_vector ? graph::vector_as_list(row[i]) : Value::string(field_text(row[i])));
      cells_.push_back(parquet_cell(value));
      if (value.type() == ValueType::kList)
        for (const Value& item : value.as_list()) cells_.push_back(parquet_cell(item));
    }
    return outcome(graft_parquet_write(writer_, cells_.data(), cells_.size()));
  }
  Status close() override {
    GRAFT_TRY(outcome(graft_parquet_finish(writer_)));
    return file_.close();
  }

 private:
  Status outcome(bool ok) const {
    return ok || !written_.ok() ? written_ : Error{ErrorCode::kIo, graft_parquet_error()};
  }

  OutputFile file_;
  const std::vector<TableColumn> columns_;
  Status written_;
  ParquetWriter* writer_ = nullptr;
  std::vector<ParquetCell> cells_;
};

}  // namespace

Result<std::unique_ptr<TableReader>> read_parquet(env::FileSystem& files, const std::string& path,
                                                  const ImportSource& source) {
  auto reader = std::make_unique<ParquetTableReader>(path, source);
  GRAFT_TRY(reader->open(files, source.inner_columns));
  return {std::move(reader)};
}

Result<std::unique_ptr<TableWriter>> write_parquet(OutputFile file, std::vector<TableColumn> columns) {
  auto writer = std::make_unique<ParquetTableWriter>(std::move(file), std::move(columns));
  GRAFT_TRY(writer->open());
  return {std::move(writer)};
}

bool is_native_to_parquet(const Value& storable) {
  using enum ParquetKind;
  const ParquetCell cell = parquet_cell(storable);
  if (cell.kind == kList) return std::ranges::all_of(storable.as_list(), is_native_to_parquet);
  if (cell.kind == kDate) return std::abs(cell.integer) <= INT32_MAX;
  if (cell.kind == kUtcTimestamp && !identical(parquet_value(cell), storable)) return false;  // it has a zone
  if (cell.kind >= kTime) return cell.nanos % 1000 == 0 && std::abs(cell.integer) < INT64_MAX / 1'000'000;
  return cell.kind != kNull;
}

}  // namespace graft::tools
