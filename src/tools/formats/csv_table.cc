// LOAD CSV has a reader of its own: it follows Neo4j's escapes, reads serially and stops at the first error.

#include <algorithm>
#include <deque>
#include <utility>

#include "tools/formats/table.h"
#include "tools/formats/text_blocks.h"

namespace graft::tools {
namespace {

class CsvBlock final : public TableBlock {
 public:
  CsvBlock(TextBlocks::Block block, const TextOptions& options, char line_end)
      : text_(std::move(block.text)),
        line_(block.first_line),
        delimiter_(options.delimiter),
        trim_(options.trim),
        line_end_(line_end) {}

  // Also false before a row whose quote is not closed in this block.
  bool next(TableRow* row) override {
    while (used_ < text_.size()) {
      row->texts.clear();
      row->problem.clear();
      row->line = line_++;
      const char *const begin = text_.data() + used_, *at = read_field(begin, row);
      while (at != nullptr && *at != line_end_) at = read_field(at + delimiter_.size(), row);
      if (at == nullptr) return false;
      row->source = {begin, at};
      used_ += row->source.size() + 1;
      for (std::string_view text : row->texts)
        if (!text.empty() && (text[0] > ' ' || !without_blanks(text).empty())) return true;
    }
    return false;
  }
  size_t used_bytes() const { return used_; }

 private:
  const char* end() const { return text_.data() + text_.size(); }

  // Reads up to the next delimiter or line end, and advances *at to it.
  std::string_view read_unquoted(const char** at) const {
    const char *const begin = *at, *p = begin;
    for (const char first = delimiter_[0];; ++p) {
      while (*p != first && *p != line_end_) ++p;
      if (delimiter_.size() == 1 || *p == line_end_ || std::string_view(p, end()).starts_with(delimiter_)) break;
    }
    *at = p;
    while (**at == line_end_ && p != begin && p[-1] == '\r') --p;
    return {begin, p};
  }

  // Returns the delimiter or line end after the field; null if its quote is not closed.
  const char* read_field(const char* at, TableRow* row) {
    while (trim_ && *at == ' ' && delimiter_[0] != ' ') ++at;
    if (*at == '"') return read_quoted(at + 1, row);
    std::string_view text = read_unquoted(&at);
    if (trim_) text = without_blanks(text);
    row->texts.emplace_back(text.empty() ? nullptr : text.data(), text.size());
    return at;
  }

  const char* read_quoted(const char* begin, TableRow* row) {
    const char* at = std::find(begin, end(), '"');
    bool doubled = false;
    for (; at != end() && at[1] == '"'; doubled = true) at = std::find(at + 2, end(), '"');
    if (at == end()) return nullptr;
    line_ += std::count(begin, at, line_end_);
    row->texts.emplace_back(begin, at);
    if (doubled) {
      std::string& text = unescaped_.emplace_back();
      for (const char* p = begin; p != at; p += *p == '"' ? 2 : 1) text.push_back(*p);
      row->texts.back() = text;
    }
    ++at;
    if (!without_blanks(read_unquoted(&at)).empty())
      row->problem = "text follows a closing quote; inside quotes, write a quote twice";
    return at;
  }

  const std::string text_;
  uint64_t line_;
  const std::string delimiter_;
  const bool trim_;
  const char line_end_;
  size_t used_ = 0;
  std::deque<std::string> unescaped_;
};

class CsvTableReader final : public TableReader {
 public:
  CsvTableReader(TextBlocks blocks, TextOptions options) : blocks_(std::move(blocks)), options_(std::move(options)) {}

  Status read_header() {
    GRAFT_TRY_ASSIGN(TextBlocks::Block start, blocks_.next());
    const size_t first_line_bytes = start.text.find(blocks_.line_end()) + 1;
    const bool announced = start.text.starts_with("sep=") && first_line_bytes > 5 && first_line_bytes <= 7;  // Excel
    if (options_.delimiter.empty())
      options_.delimiter = announced ? start.text.substr(4, 1) : likeliest_delimiter(start);
    blocks_.put_back(std::move(start), announced ? first_line_bytes : 0);
    while (header_.empty()) {
      GRAFT_TRY_ASSIGN(first_, next_text());
      if (first_.text.empty()) return {};
      header_ = first_row(first_, options_);
    }
    // "id, name": the rows will be spaced as the header is.
    const auto spaced = [](const std::string& name) { return name.starts_with(' '); };
    if (header_.size() > 1 && std::all_of(header_.begin() + 1, header_.end(), spaced)) options_.trim = true;
    header_ = first_row(first_, {.delimiter = options_.delimiter, .trim = true});
    return {};
  }

  const TextOptions& options() const { return options_; }
  const std::vector<std::string>& header() const override { return header_; }
  void skip_header() override {
    CsvBlock block(first_, options_, blocks_.line_end());
    TableRow row;
    block.next(&row);
    blocks_.put_back(std::exchange(first_, {}), block.used_bytes());
  }
  Result<std::unique_ptr<TableBlock>> next() override {
    GRAFT_TRY_ASSIGN(TextBlocks::Block block, first_.text.empty() ? next_text() : std::exchange(first_, {}));
    if (block.text.empty()) return std::unique_ptr<TableBlock>();
    return {std::make_unique<CsvBlock>(std::move(block), options_, blocks_.line_end())};
  }
  uint64_t position() const override { return blocks_.position(); }

 private:
  std::vector<std::string> first_row(const TextBlocks::Block& text, const TextOptions& options) const {
    CsvBlock block(text, options, blocks_.line_end());
    TableRow row;
    if (!block.next(&row)) return {};
    return {row.texts.begin(), row.texts.end()};
  }

  std::string likeliest_delimiter(const TextBlocks::Block& text) const {
    const auto fields = [&](const char* delimiter) { return first_row(text, {.delimiter = delimiter}).size(); };
    return std::ranges::max({",", "\t", "|", ";"}, {}, fields);
  }

  Result<TextBlocks::Block> next_text() {
    return blocks_.next([this](std::string_view lines) {
      if (lines.find('"') == lines.npos) return lines.size();
      CsvBlock block({std::string(lines)}, options_, blocks_.line_end());
      for (TableRow row; block.next(&row);) {
      }
      return block.used_bytes();
    });
  }

  TextBlocks blocks_;
  TextOptions options_;
  TextBlocks::Block first_;  // begins with the header; until next() or skip_header()
  std::vector<std::string> header_;
};

class CsvTableWriter final : public TableWriter {
 public:
  CsvTableWriter(OutputFile file, std::vector<TableColumn> columns)
      : file_(std::move(file)), columns_(std::move(columns)) {}

  Status write(std::span<const graph::Value> row) override {
    line_.clear();
    for (size_t i = 0; i < row.size(); ++i) {
      if (!row[i].is_null()) {
        std::string text;
        if (columns_[i].type.form == ColumnType::Form::kJson) append_json_value(row[i], &text);
        else text = field_text(row[i]);
        append_csv_field(text, &line_);
      }
      line_ += i + 1 < row.size() ? ',' : '\n';
    }
    return file_.write(line_);
  }
  Status close() override { return file_.close(); }

 private:
  OutputFile file_;
  const std::vector<TableColumn> columns_;
  std::string line_;
};

}  // namespace

Result<std::unique_ptr<TableReader>> read_csv(env::FileSystem& files, const std::string& path, TextOptions* options) {
  GRAFT_TRY_ASSIGN(TextBlocks blocks, TextBlocks::open(files, path, options->skip_lines));
  auto reader = std::make_unique<CsvTableReader>(std::move(blocks), *options);
  GRAFT_TRY(reader->read_header());
  *options = reader->options();
  return {std::move(reader)};
}

Result<std::unique_ptr<TableWriter>> write_csv(OutputFile file, std::vector<TableColumn> columns) {
  std::string header;
  for (const TableColumn& column : columns) {
    append_csv_field(column.name, &header);
    header += &column == &columns.back() ? '\n' : ',';
  }
  GRAFT_TRY(file.write(header));
  return {std::make_unique<CsvTableWriter>(std::move(file), std::move(columns))};
}

void append_csv_field(std::string_view text, std::string* out) {
  const auto special = [](char c) { return c == ',' || c == '"' || c == '\n' || c == '\r'; };
  if (!text.empty() && without_blanks(text).size() == text.size() && std::ranges::none_of(text, special)) {
    *out += text;
    return;
  }
  *out += '"';
  for (char c : text) out->append(c == '"' ? 2 : 1, c);
  *out += '"';
}

}  // namespace graft::tools
