#include <algorithm>
#include <cmath>
#include <optional>
#include <unordered_map>
#include <utility>

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>

#include "graph/value/json_text.h"
#include "graph/value/nested_value.h"
#include "tables/bad_input.h"
#include "tables/json_text.h"
#include "tables/names.h"
#include "tables/text_blocks.h"
#include "tools/formats/nested_json.h"
#include "tools/formats/table_files.h"

namespace graft::tools {

using graph::Value;
using graph::ValueType;

namespace {

struct JsonColumns {
  std::unordered_multimap<std::string, size_t> places;  // in the header; a configuration may repeat SKIP
  bool keeps_objects = false;
  std::vector<std::string> inner;  // members that get a column although their objects are kept
  Decimals decimals;

  // `flat` holds the result if the row's inner objects become columns.
  const graph::Map& of_row(const Value& row, graph::Map* flat) const {
    if (!has_nested_object(row.as_map()) || (keeps_objects && inner.empty())) return row.as_map();
    if (keeps_objects) {
      *flat = row.as_map();
      for (const std::string& path : inner)
        if (graph::Value member = inner_member(row, path); !member.is_null() && row.find(path) == nullptr)
          flat->emplace_back(path, std::move(member));
      return *flat;
    }
    *flat = flatten_objects(row.as_map(), [](const std::string& name, const Value&) {
      return name.ends_with(":IGNORE") || name.ends_with(":nested") || name.ends_with(":typed");
    });
    return *flat;
  }
};

constexpr const char* kJsonBlanks = " \t\r\n";

// Returns the text of the list at a path such as "result.items", or the empty text.
std::string_view list_at(const std::vector<JsonMember>& members, std::string_view path) {
  for (const JsonMember& member : members) {
    if (member.name == path && member.value.starts_with('[')) return member.value;
    if (path.starts_with(member.name) && path.substr(member.name.size()).starts_with('.'))
      return list_at(split_json_object(member.value), path.substr(member.name.size() + 1));
  }
  return {};
}

// For the members of a file's only object. Returns the empty text if that object is itself a row.
Result<std::string_view> find_list_of_rows(const std::string& path, const std::vector<JsonMember>& members,
                                           const ImportSource& source) {
  constexpr const char* kForms =
      "A table in JSON has an object for each row: on its own line, or in an array. In pandas, write "
      "to_json(orient='records'). Give a whole graph with --from";
  for (const std::string& name : source.row_lists)
    if (const std::string_view list = list_at(members, name); !list.empty()) return list;
  const auto is_id = [](const JsonMember& member) {
    return joined_name(member.name) == "id" && !member.value.starts_with('[');
  };
  const bool has_id = std::ranges::any_of(members, is_id), is_row = std::ranges::count(source.row_lists, ".") != 0;
  if (is_row ||
      (has_id && !std::ranges::all_of(members, [](const JsonMember& one) { return one.value.starts_with('{'); })))
    return std::string_view();
  for (const JsonMember& member : members) {
    const bool is_list = member.value.starts_with('[') && json_layout(member.value) == JsonLayout::kFree;
    if (!is_list || source.skips(std::string(member.name))) continue;
    if (members.size() == 1) return member.value;
    return bad_input(
        "{0} is one object with the list '{1}' and other members. To read only that list, give --rows '{1}'. If the "
        "object is one row, give --rows . --nested",
        path, excerpt(member.name));
  }
  if (std::ranges::all_of(members, [](const JsonMember& member) { return member.value.starts_with('{'); }))
    return bad_input(
        "{} is one object whose members are all objects. Name its list of rows, as in --rows data.items, or give "
        "--rows . for a single row. {}",
        path, kForms);
  return std::string_view();
}

class JsonBlock final : public TableBlock {
 public:
  // splitter: as it was before this text; none if each line is a row.
  JsonBlock(TextBlocks::Block block, std::optional<JsonSplitter> splitter, char line_end, const JsonColumns& columns)
      : text_(std::move(block.text)), line_(block.first_line), line_end_(line_end), columns_(columns) {
    if (splitter) splitter->split(text_, &sources_);
    else split_lines();
  }

  // *value is null if the row is malformed.
  bool next_value(TableRow* row, Value* value) {
    if (used_ == sources_.size()) return false;
    row->source = sources_[used_++];
    line_ +=
        static_cast<uint64_t>(std::count(std::exchange(counted_, row->source.data()), row->source.data(), line_end_));
    row->line = line_;
    const auto is_text = [&](const std::string& path) { return columns_.decimals.is_text(path); };
    const Result<Value> parsed = columns_.decimals.columns.empty()
                                     ? parse_json_text(row->source)
                                     : parse_json_text(with_numbers_quoted(row->source, is_text));
    *value = parsed.ok() ? *parsed : Value();
    if (columns_.keeps_objects && row->source.find("\"$oid\"") != std::string_view::npos)
      *value = with_plain_object_ids(*value);
    row->problem = parsed.ok() ? "" : parsed.error().message;
    if (parsed.ok() && value->type() != ValueType::kMap && value->type() != ValueType::kList)
      row->problem = "the row is not a JSON object or array";
    return true;
  }

  bool next(TableRow* row) override {
    Value value;
    if (!next_value(row, &value)) return false;
    row->sparse = value.type() == ValueType::kMap;
    if (graph::Map flat; row->sparse) take_members(columns_.of_row(value, &flat), row);
    else if (value.type() == ValueType::kList) row->values = value.as_list();
    return true;
  }

 private:
  void split_lines() {
    for (std::string_view rest = text_; !rest.empty();) {
      const std::string_view line = rest.substr(0, line_end_ == '\n' ? rest.find('\n') : rest.find_first_of("\r\n"));
      if (line.find_first_not_of(" \t\r") != std::string_view::npos) sources_.push_back(line);
      rest.remove_prefix(line.size() + 1);
    }
  }

  void take_members(const graph::Map& members, TableRow* row) {
    found_.clear();
    for (const auto& [key, item] : members) {
      if (const auto column = columns_.places.find(key); column != columns_.places.end())
        found_.emplace_back(column->second, &item);
      else row->problem = "there is no column for the key " + key;
    }
    std::ranges::sort(found_);
    row->columns.clear();
    row->values.clear();
    for (size_t i = 0; i < found_.size(); ++i) {
      if (i + 1 < found_.size() && found_[i + 1].first == found_[i].first)
        row->problem = "a key with a dot repeats the name of an inner object's member: rename one";
      row->columns.push_back(found_[i].first);
      row->values.push_back(*found_[i].second);
    }
  }

  const std::string text_;
  std::vector<std::string_view> sources_;  // of the rows
  size_t used_ = 0;
  const char* counted_ = text_.data();  // it is on line_
  uint64_t line_;
  const char line_end_;
  const JsonColumns& columns_;
  std::vector<std::pair<size_t, const Value*>> found_;
};

class JsonTableReader final : public TableReader {
 public:
  JsonTableReader(std::string path, const ImportSource& source)
      : path_(std::move(path)),
        text_(source.text),
        header_(source.header),
        columns_{.keeps_objects = source.nested, .inner = source.inner_columns, .decimals = source.decimals} {
    for (size_t i = 0; i < header_.size(); ++i) columns_.places.emplace(header_[i], i);
  }

  // Call this first. It finds the list of rows in a file that is one object.
  Status unwrap(env::FileSystem& files, const ImportSource& source) {
    const std::string name = absl::AsciiStrToLower(path_.substr(path_.rfind('/') + 1));
    const bool has_lines = absl::StrContains(name, ".jsonl") || absl::StrContains(name, ".ndjson");
    if (has_lines && source.row_lists.empty()) return {};  // its one line is a row
    GRAFT_TRY(rewind(files));
    GRAFT_TRY_ASSIGN(const std::string_view start, blocks_.peek());
    if (const size_t first = start.find_first_not_of(kJsonBlanks);
        first == std::string_view::npos || start[first] != '{')
      return {};
    GRAFT_TRY_ASSIGN(TextBlocks::Block block, next_text());
    const size_t begin = block.text.find('{');
    if (begin == std::string::npos) return {};
    const std::vector<JsonMember> members = split_json_object(
        std::string_view(block.text).substr(begin, block.text.find_last_not_of(kJsonBlanks) + 1 - begin));
    if (members.empty()) return {};
    GRAFT_TRY_ASSIGN(const TextBlocks::Block rest, next_text());
    if (rest.text.find_first_not_of(kJsonBlanks) != std::string::npos) return {};
    GRAFT_TRY_ASSIGN(const std::string_view list, find_list_of_rows(path_, members, source));
    if (list.empty()) return {};
    const auto lines_before = std::count(std::as_const(block.text).data(), list.data(), blocks_.line_end());
    list_ = {std::string(list), block.first_line + static_cast<uint64_t>(lines_before)};
    return {};
  }

  Status rewind(env::FileSystem& files) {
    splitter_.reset();
    if (!list_.text.empty()) {
      splitter_.emplace();
      unread_list_ = list_.text;
      list_line_ = list_.first_line;
      return {};
    }
    GRAFT_TRY_ASSIGN(blocks_, TextBlocks::open(files, path_, text_.skip_lines, text_.encoding));
    GRAFT_TRY_ASSIGN(const std::string_view start, blocks_.peek());
    if (json_layout(start) == JsonLayout::kFree) splitter_.emplace();
    return {};
  }

  // Reads the whole file.
  Status find_columns() {
    Status first_problem;
    for (;;) {
      GRAFT_TRY_ASSIGN(const auto block, next_block());
      if (block == nullptr) return header_.empty() ? first_problem : Status();
      TableRow row;
      for (Value value; block->next_value(&row, &value);) {
        if (graph::Map flat; value.type() == ValueType::kMap) add_columns(columns_.of_row(value, &flat), row);
        else if (first_problem.ok() && !row.problem.empty())
          first_problem = bad_input("{}:{}: {}", path_, row.line, row.problem);
      }
    }
  }

  const std::vector<std::string>& header() const override { return header_; }
  Result<std::unique_ptr<TableBlock>> next() override {
    GRAFT_TRY_ASSIGN(auto block, next_block());
    return {std::move(block)};
  }
  uint64_t position() const override { return blocks_.position(); }
  LongDecimals long_decimals() const override { return long_decimals_; }

 private:
  void add_columns(const graph::Map& members, const TableRow& row) {
    for (const auto& entry : members)
      if (!columns_.places.contains(entry.first))
        header_.push_back(columns_.places.emplace(entry.first, header_.size())->first);
    for_rounded_numbers(
        row.source, [&](const std::string& path, std::string_view number) { long_decimals_.emplace(path, number); });
  }

  // The list is cut into blocks like a file, because each block becomes a batch.
  TextBlocks::Block next_text_of_list() {
    constexpr size_t kListBlockBytes = 64 << 10;
    std::vector<std::string_view> elements;
    size_t bytes = 0;
    for (size_t wanted = kListBlockBytes; splitter_ && bytes == 0 && !unread_list_.empty(); wanted *= 2) {
      bytes = splitter_->split(unread_list_.substr(0, wanted), &elements);
      if (wanted >= unread_list_.size()) bytes = unread_list_.size();
    }
    TextBlocks::Block block{std::string(unread_list_.substr(0, bytes)), list_line_};
    unread_list_.remove_prefix(bytes);
    list_line_ += static_cast<uint64_t>(std::ranges::count(block.text, blocks_.line_end()));
    return block;
  }

  Result<TextBlocks::Block> next_text() {
    if (!list_.text.empty()) return next_text_of_list();
    const auto whole_rows = [&](std::string_view text) {
      std::vector<std::string_view> elements;
      return splitter_ ? splitter_->split(text, &elements) : blocks_.whole_lines(text);
    };
    return blocks_.next(whole_rows, "a JSON object is never closed");
  }

  Result<std::unique_ptr<JsonBlock>> next_block() {
    const std::optional<JsonSplitter> before = splitter_;
    GRAFT_TRY_ASSIGN(TextBlocks::Block block, next_text());
    if (!block.text.empty()) return std::make_unique<JsonBlock>(std::move(block), before, blocks_.line_end(), columns_);
    if (splitter_ && splitter_->in_array()) return bad_input("{} is cut off: its JSON array is never closed", path_);
    return std::unique_ptr<JsonBlock>();
  }

  const std::string path_;
  const TextOptions text_;
  TextBlocks blocks_;
  std::optional<JsonSplitter> splitter_;  // none: each line is a row
  TextBlocks::Block list_;                // the rows, if they stand inside an object
  std::string_view unread_list_;
  uint64_t list_line_ = 0;  // where unread_list_ begins
  std::vector<std::string> header_;
  JsonColumns columns_;
  LongDecimals long_decimals_;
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
      graph::append_json_string(columns_[i].name, &line_);
      line_ += ':';
      if (columns_[i].type.form == ColumnType::Form::kTyped) line_ += field_text(row[i]);
      else append_json_value(row[i], &line_);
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
                                                     const ImportSource& source) {
  auto reader = std::make_unique<JsonTableReader>(path, source);
  GRAFT_TRY(reader->unwrap(files, source));
  if (source.header.empty()) {
    GRAFT_TRY(reader->rewind(files));
    GRAFT_TRY(reader->find_columns());
  }
  GRAFT_TRY(reader->rewind(files));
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
  if (value.is_null()) {
    *out += "null";
  } else if (value.type() == ValueType::kVector) {
    append_json_value(graph::vector_as_list(value), out);
  } else if (value.type() == ValueType::kList) {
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
      graph::append_json_string(key, out);
      *out += ':';
      append_json_value(item, out);
    }
    *out += '}';
  } else if (value.type() != ValueType::kString && is_native_to_json(value)) {
    *out += field_text(value);
  } else {
    graph::append_json_string(field_text(value), out);
  }
}

}  // namespace graft::tools
