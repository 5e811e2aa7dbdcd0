#include <algorithm>
#include <bit>
#include <charconv>
#include <cstring>

#include "cypher/query.h"
#include "graph/value/calendar.h"
#include "tables/bad_input.h"
#include "tables/column_survey.h"
#include "tools/formats/parquet/graft_parquet.h"
#include "tools/formats/table_files.h"

namespace graft::tools {

using graph::Value;
using graph::ValueType;

namespace {

struct ParquetColumnNotes {
  cypher::Zone zone;
  std::string problem;  // see TableReader::column_problem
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
    if (cell.kind == ParquetKind::kDecimal && rounded_.second.empty()) {
      const std::string_view text(cell.bytes, static_cast<size_t>(cell.integer));
      if (!float_keeps_digits(text)) rounded_ = {column, std::string(text)};
    }
    Value value = parquet_value(cell, notes_[column].zone);
    if (cell.kind != ParquetKind::kList && list_size_ == 0) return columns_[column].push_back(std::move(value));
    if (cell.kind == ParquetKind::kList) list_size_ = cell.integer;
    else list_.push_back(std::move(value));
    if (std::ssize(list_) < list_size_) return;
    columns_[column].push_back(Value::list(std::exchange(list_, {})));
    list_size_ = 0;
  }
  // The column and text of the first decimal that has lost digits, if any.
  const std::pair<size_t, std::string>& rounded() const { return rounded_; }
  size_t rows() const { return columns_.empty() ? 0 : columns_.front().size(); }
  // Fills the columns that cannot be read with nulls. False: the others differ in length.
  bool complete() {
    size_t longest = 0;
    for (const graph::List& column : columns_) longest = std::max(longest, column.size());
    for (size_t i = 0; i < columns_.size(); ++i)
      if (!notes_[i].problem.empty()) columns_[i].resize(longest);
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
  const std::vector<ParquetColumnNotes>& notes_;
  std::vector<graph::List> columns_;
  const uint64_t rows_before_;
  size_t used_ = 0;
  graph::List list_;  // the one that is being added
  int64_t list_size_ = 0;
  std::pair<size_t, std::string> rounded_;
};

class ParquetTableReader final : public TableReader {
 public:
  explicit ParquetTableReader(std::string path) : path_(std::move(path)) {}
  ~ParquetTableReader() override { graft_parquet_free_reader(reader_); }

  Status open(env::FileSystem& files) {
    GRAFT_TRY_ASSIGN(file_, files.open(path_, env::OpenMode::kRead));
    GRAFT_TRY_ASSIGN(size_, file_->size());
    const ParquetRead read = [](void* file, uint64_t offset, char* out, size_t bytes) {
      return static_cast<env::File*>(file)->read_at(offset, out, bytes).ok();
    };
    const ParquetVisit describe = [](void* self, size_t, const ParquetCell* cell) {
      static_cast<ParquetTableReader*>(self)->describe_column(*cell);
    };
    reader_ = graft_parquet_open(file_.get(), read, size_, this, describe, &rows_);
    if (reader_ == nullptr) return bad_input("{}: {}", path_, graft_parquet_error());
    if (!notes_.empty() && std::ranges::none_of(notes_, [](const auto& notes) { return notes.problem.empty(); }))
      return bad_input("{}: column '{}' {}", path_, header_[0], notes_[0].problem);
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
    if (const auto& [column, text] = block->rounded(); warning_.empty() && !text.empty())
      warning_ =
          fmt::format("{}: {} in column '{}' is rounded to a float; to keep every digit, cast the column to strings",
                      path_, text, header_[column]);
    rows_read_ += block->rows();
    if (block->rows() == 0) block = nullptr;
    return {std::move(block)};
  }
  uint64_t position() const override {
    return rows_read_ >= rows_ ? size_ : static_cast<uint64_t>(static_cast<double>(rows_read_) / rows_ * size_);
  }
  std::string warning() const override { return warning_; }
  std::string column_problem(size_t column) const override { return notes_[column].problem; }

 private:
  void describe_column(const ParquetCell& cell) {
    const std::string text(cell.bytes, cell.bytes + cell.integer);
    if (cell.kind == ParquetKind::kString) {
      header_.push_back(text);
      notes_.emplace_back();
    } else if (cell.kind == ParquetKind::kList) {
      notes_.back().problem =
          "is nested, which the importer cannot read from Parquet: flatten it, or write JSON and give --nested";
    } else if (cell.kind == ParquetKind::kNull) {
      notes_.back().problem = "has a type that is not supported: cast it";
    } else if (int32_t offset = 0; text.empty() || text == "UTC" || cypher::parse_offset(text, &offset)) {
      notes_.back().zone.offset_seconds = offset;
    } else if (const auto zone = cypher::find_zone(text)) {
      notes_.back().zone = *zone;
    } else {
      warning_ = fmt::format("{}: the time zone '{}' of column '{}' is unknown, so its instants are shown in UTC",
                             path_, excerpt(text), header_.back());
    }
  }

  const std::string path_;
  std::unique_ptr<env::File> file_;
  ParquetReader* reader_ = nullptr;
  std::vector<std::string> header_;
  std::vector<ParquetColumnNotes> notes_;
  uint64_t size_ = 0, rows_ = 0, rows_read_ = 0;
  std::string warning_;
};

class ParquetTableWriter final : public TableWriter {
 public:
  ParquetTableWriter(OutputFile file, std::vector<TableColumn> columns)
      : file_(std::move(file)), columns_(std::move(columns)) {}
  ~ParquetTableWriter() override { graft_parquet_free_writer(writer_); }

  Status open() {
    std::vector<ParquetColumn> columns;
    for (const auto& [name, type, native] : columns_)
      columns.push_back({{ParquetKind::kString, 0, std::ssize(name), name.data()},
                         native ? parquet_kind(type.element) : ParquetKind::kString,
                         native && type.form == ColumnType::Form::kList && type.element != ValueType::kBytes});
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
      const Value& value = as_text ? texts.emplace_back(Value::string(field_text(row[i]))) : row[i];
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

Result<std::unique_ptr<TableReader>> read_parquet(env::FileSystem& files, const std::string& path) {
  auto reader = std::make_unique<ParquetTableReader>(path);
  GRAFT_TRY(reader->open(files));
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
