#include <algorithm>
#include <cmath>
#include <unordered_map>

#include "server/http/json_values.h"
#include "tools/formats/table.h"
#include "tools/formats/text_blocks.h"

namespace graft::tools {

using graph::Value;
using graph::ValueType;

namespace {

using JsonColumns = std::unordered_multimap<std::string, size_t>;  // a configuration may repeat SKIP

class JsonBlock final : public TableBlock {
 public:
  JsonBlock(TextBlocks::Block block, char line_end, const JsonColumns& columns)
      : text_(std::move(block.text)), line_(block.first_line), line_end_(line_end), columns_(columns) {}

  // *value is null if the line is malformed.
  bool next_value(TableRow* row, Value* value) {
    do {
      if (rest_.empty()) return false;
      row->line = line_++;
      row->source = rest_.substr(0, rest_.find(line_end_));
      rest_.remove_prefix(row->source.size() + 1);
    } while (row->source.find_first_not_of(" \t\r") == std::string_view::npos);
    const Result<Value> parsed = server::parse_json(row->source);
    *value = parsed.ok() ? *parsed : Value();
    return true;
  }

  bool next(TableRow* row) override {
    Value value;
    if (!next_value(row, &value)) return false;
    row->problem.clear();
    if (value.type() == ValueType::kList) {
      row->values = value.as_list();
    } else if (value.type() == ValueType::kMap) {
      row->values.assign(columns_.size(), Value());
      for (const auto& [key, item] : value.as_map()) {
        if (const auto column = columns_.find(key); column != columns_.end()) row->values[column->second] = item;
        else row->problem = "there is no column for the key " + key;
      }
    } else {
      row->problem = "the line is not one JSON object or array in UTF-8, with integers of 64 bits";
    }
    return true;
  }

 private:
  const std::string text_;
  std::string_view rest_ = text_;
  uint64_t line_;
  const char line_end_;
  const JsonColumns& columns_;
};

class JsonTableReader final : public TableReader {
 public:
  JsonTableReader(TextBlocks blocks, std::vector<std::string> keys)
      : blocks_(std::move(blocks)), header_(std::move(keys)) {
    for (size_t i = 0; i < header_.size(); ++i) columns_.emplace(header_[i], i);
  }

  Status find_columns(TextBlocks all) {
    for (;;) {
      GRAFT_TRY_ASSIGN(TextBlocks::Block text, all.next());
      if (text.text.empty()) return {};
      JsonBlock block(std::move(text), all.line_end(), columns_);
      TableRow row;
      for (Value value; block.next_value(&row, &value);) {
        if (value.type() != ValueType::kMap) continue;
        for (const auto& entry : value.as_map())
          if (!columns_.contains(entry.first)) header_.push_back(columns_.emplace(entry.first, header_.size())->first);
      }
    }
  }

  const std::vector<std::string>& header() const override { return header_; }
  Result<std::unique_ptr<TableBlock>> next() override {
    GRAFT_TRY_ASSIGN(TextBlocks::Block block, blocks_.next());
    if (block.text.empty()) return std::unique_ptr<TableBlock>();
    return {std::make_unique<JsonBlock>(std::move(block), blocks_.line_end(), columns_)};
  }
  uint64_t position() const override { return blocks_.position(); }

 private:
  TextBlocks blocks_;
  std::vector<std::string> header_;
  JsonColumns columns_;  // positions in header_
};

class JsonTableWriter final : public TableWriter {
 public:
  JsonTableWriter(OutputFile file, std::vector<TableColumn> columns)
      : file_(std::move(file)), columns_(std::move(columns)) {}

  Status write(std::span<const Value> row) override {
    line_.assign(1, '{');
    for (size_t i = 0; i < row.size(); ++i) {
      if (row[i].is_null()) continue;
      if (line_.size() > 1) line_ += ',';
      server::append_json_text(columns_[i].name, &line_);
      line_ += ':';
      append_json_value(row[i], &line_);
    }
    return file_.write(line_ += "}\n");
  }
  Status close() override { return file_.close(); }

 private:
  OutputFile file_;
  const std::vector<TableColumn> columns_;
  std::string line_;
};

}  // namespace

Result<std::unique_ptr<TableReader>> read_json_lines(env::FileSystem& files, const std::string& path,
                                                     uint64_t skip_lines, const std::vector<std::string>& keys) {
  GRAFT_TRY_ASSIGN(TextBlocks for_rows, TextBlocks::open(files, path, skip_lines));
  auto reader = std::make_unique<JsonTableReader>(std::move(for_rows), keys);
  if (keys.empty()) {
    GRAFT_TRY_ASSIGN(TextBlocks for_keys, TextBlocks::open(files, path, skip_lines));
    GRAFT_TRY(reader->find_columns(std::move(for_keys)));
  }
  return {std::move(reader)};
}

Result<std::unique_ptr<TableWriter>> write_json_lines(OutputFile file, std::vector<TableColumn> columns) {
  return {std::make_unique<JsonTableWriter>(std::move(file), std::move(columns))};
}

bool is_native_to_json(const Value& storable) {
  switch (storable.type()) {
    case ValueType::kBoolean:
    case ValueType::kInteger:
    case ValueType::kString: return true;
    case ValueType::kFloat: return std::isfinite(storable.as_float());
    case ValueType::kList: return std::ranges::all_of(storable.as_list(), is_native_to_json);
    default: return false;
  }
}

void append_json_value(const Value& value, std::string* out) {
  if (value.type() == ValueType::kList) {
    *out += '[';
    for (const Value& item : value.as_list()) {
      if (&item != value.as_list().data()) *out += ',';
      append_json_value(item, out);
    }
    *out += ']';
  } else if (value.type() == ValueType::kMap) {
    *out += '{';
    for (const auto& [key, item] : value.as_map()) {
      if (out->back() != '{') *out += ',';
      server::append_json_text(key, out);
      *out += ':';
      append_json_value(item, out);
    }
    *out += '}';
  } else if (value.type() != ValueType::kString && is_native_to_json(value)) {
    *out += field_text(value);
  } else {
    server::append_json_text(field_text(value), out);
  }
}

}  // namespace graft::tools
