// Reads lines such as: a b {'weight': 0.5, 'open': True}

#include <re2/re2.h>

#include <algorithm>
#include <map>
#include <utility>

#include "tables/bad_input.h"
#include "tables/json_text.h"
#include "tables/text_blocks.h"
#include "tools/formats/table_files.h"

namespace graft::tools {

using graph::Value;

namespace {

using EdgeColumns = std::map<std::string, size_t>;

// Converts the output of Python's repr() for simple values to JSON. The JSON parser refuses everything else.
std::string python_as_json(std::string_view text) {
  static const RE2 kNumpy(R"(np\.\w+\(([^()']*)\))", RE2::Latin1);
  constexpr std::pair<std::string_view, const char*> kSpellings[] = {
      {"True", "true"},    {"False", "false"}, {"None", "null"}, {"nan", "NaN"},
      {"inf", "Infinity"}, {"(", "["},         {",)", "]"},      {")", "]"}};
  std::string json, number;
  char quote = 0;
  for (size_t used = 1; !text.empty(); text.remove_prefix(std::exchange(used, 1))) {
    const char c = text[0];
    re2::StringPiece rest(text.data(), text.size());
    const auto* word = std::ranges::find_if(kSpellings, [&](const auto& pair) { return text.starts_with(pair.first); });
    if (quote == 0 ? c == '"' || c == '\'' : c == quote) {
      quote = quote == 0 ? c : '\0';
      json += '"';
    } else if (quote != 0 && c == '\\' && text.size() > 1) {
      json += text[1] == '\'' ? "'" : text[1] == 'x' ? "\\u00" : text.substr(0, 2);
      used = 2;
    } else if (quote == 0 && word != std::end(kSpellings)) {
      json += word->second;
      used = word->first.size();
    } else if (quote == 0 && c == 'n' && RE2::Consume(&rest, kNumpy, &number)) {
      json += number;
      used = text.size() - rest.size();
    } else {
      json.append(c == '"' ? "\\" : "").push_back(c);
    }
  }
  return json;
}

// Returns the start, the end and the dictionary.
Result<graph::List> parse_networkx_edge(std::string_view line) {
  const size_t brace = line.find('{');
  if (brace == std::string_view::npos || brace == 0) return bad_input("the line lacks its ends or its {{attributes}}");
  const char delimiter = line[brace - 1];
  const std::string_view ends = line.substr(0, brace - 1);
  if (std::ranges::count(ends, delimiter) != 1)
    return bad_input("'{}' is not two ends: if names have blanks, save the graph with write_graphml", excerpt(ends));
  graph::List parts;
  for (const std::string_view end : {ends.substr(0, ends.find(delimiter)), ends.substr(ends.find(delimiter) + 1)}) {
    const auto number = canonical_integer(end);
    parts.push_back(number ? Value::integer(*number) : Value::string(end));
  }
  GRAFT_TRY_ASSIGN(parts.emplace_back(), parse_json_text(python_as_json(line.substr(brace))));
  return parts;
}

class NetworkxBlock final : public TableBlock {
 public:
  NetworkxBlock(TextBlocks::Block block, char line_end, const EdgeColumns& columns)
      : block_(std::move(block)), line_end_(line_end), columns_(columns) {}

  bool next_line(TableRow* row) {
    while (!rest_.empty()) {
      *row = {.sparse = true, .line = block_.first_line++, .source = rest_.substr(0, rest_.find(line_end_))};
      rest_.remove_prefix(std::min(rest_.size(), row->source.size() + 1));
      const bool comment = row->source.starts_with('#') && row->source.find('{') == std::string_view::npos;
      if (!comment && row->source.find_first_not_of(" \t\r") != std::string_view::npos) return true;
    }
    return false;
  }

  bool next(TableRow* row) override {
    if (!next_line(row)) return false;
    const Result<graph::List> parts = parse_networkx_edge(row->source);
    if (!parts.ok()) {
      row->problem = parts.error().message;
      return true;
    }
    row->values = {(*parts)[0], (*parts)[1]};
    row->columns = {0, 1};
    for (const auto& [key, column] : columns_) {
      if (const Value* value = parts->back().find(key)) {
        row->values.push_back(*value);
        row->columns.push_back(column);
      }
    }
    return true;
  }

 private:
  TextBlocks::Block block_;
  std::string_view rest_ = block_.text;
  const char line_end_;
  const EdgeColumns& columns_;
};

class NetworkxReader final : public TableReader {
 public:
  // Reads the whole file once to find the keys.
  Status open(env::FileSystem& files, const std::string& path, const TextOptions& options) {
    GRAFT_TRY_ASSIGN(blocks_, TextBlocks::open(files, path, options.skip_lines, options.encoding));
    while (true) {
      GRAFT_TRY_ASSIGN(TextBlocks::Block text, blocks_.next_lines());
      if (text.text.empty()) break;
      NetworkxBlock block(std::move(text), blocks_.line_end(), columns_);
      for (TableRow row; block.next_line(&row);)
        if (const Result<graph::List> parts = parse_networkx_edge(row.source); parts.ok())
          for (const auto& [key, value] : parts->back().as_map()) columns_.try_emplace(key);
    }
    for (auto& [key, column] : columns_) {
      column = header_.size();
      header_.push_back(key);
    }
    GRAFT_TRY_ASSIGN(blocks_, TextBlocks::open(files, path, options.skip_lines, options.encoding));
    return {};
  }

  const std::vector<std::string>& header() const override { return header_; }
  Result<std::unique_ptr<TableBlock>> next() override {
    GRAFT_TRY_ASSIGN(TextBlocks::Block text, blocks_.next_lines());
    if (text.text.empty()) return std::unique_ptr<TableBlock>();
    return {std::make_unique<NetworkxBlock>(std::move(text), blocks_.line_end(), columns_)};
  }
  uint64_t position() const override { return blocks_.position(); }

 private:
  TextBlocks blocks_;
  EdgeColumns columns_;
  std::vector<std::string> header_ = {":START_ID", ":END_ID"};
};

}  // namespace

Result<std::unique_ptr<TableReader>> read_networkx_edges(env::FileSystem& files, const std::string& path,
                                                         const TextOptions& options) {
  auto reader = std::make_unique<NetworkxReader>();
  GRAFT_TRY(reader->open(files, path, options));
  return {std::move(reader)};
}

}  // namespace graft::tools
