// LOAD CSV has a reader of its own: it follows Neo4j's escapes, reads serially and stops at the first error.

#include <absl/strings/ascii.h>
#include <absl/strings/escaping.h>
#include <absl/strings/str_replace.h>
#include <re2/re2.h>

#include <algorithm>
#include <charconv>
#include <deque>
#include <tuple>
#include <utility>

#include "tables/bad_input.h"
#include "tables/table.h"
#include "tables/text_blocks.h"

namespace graft::tools {
namespace {

bool is_comment_mark(char c) { return c == '#' || c == '%'; }

// A hashtag or a colour is no comment. The line ends with a line end.
bool is_clearly_comment(const char* line) {
  return is_comment_mark(line[0]) && (static_cast<unsigned char>(line[1]) <= ' ' || line[1] == line[0]);
}

class CsvBlock final : public TableBlock {
 public:
  CsvBlock(TextBlocks::Block block, const TextOptions& options, char line_end)
      : text_(std::move(block.text)),
        line_(block.first_line),
        delimiter_(options.delimiter),
        trim_(options.trim),
        quotes_(options.quotes),
        escaped_line_feeds_(options.escaped_line_feeds),
        blank_runs_(options.blank_runs),
        nulls_(options.nulls),
        line_end_(line_end) {}

  // Also false before a row whose quote is not closed in this block.
  bool next(TableRow* row) override {
    while (used_ < text_.size()) {
      row->texts.clear();
      row->problem.clear();
      row->line = line_;
      const char *const begin = text_.data() + used_,
                        *at = blank_runs_ ? read_words(begin, row) : read_field(begin, row);
      while (at != nullptr && !ends_line(*at)) at = read_field(at + delimiter_.size(), row);
      if (at == nullptr) return false;
      if (*at == line_end_) ++line_;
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
  bool ends_line(char c) const { return c == line_end_ || c == '\n'; }

  // Reads a row whose fields are divided by blanks. Returns its line end, or null if a quote is not closed.
  const char* read_words(const char* at, TableRow* row) {
    for (bool comment = false; at != nullptr && !ends_line(*at);) {
      comment = comment || is_clearly_comment(at);
      at = comment || *at == ' ' || *at == '\t' || *at == '\r' ? at + 1 : read_field(at, row);
    }
    return at;
  }

  // Reads up to the next delimiter or line end, and advances *at to it.
  std::string_view read_unquoted(const char** at) const {
    const char *const begin = *at, *p = begin;
    for (const char first = delimiter_[0], other = blank_runs_ ? '\t' : first;; ++p) {
      while (*p != first && *p != other && !ends_line(*p)) ++p;
      if (delimiter_.size() == 1 || ends_line(*p) || std::string_view(p, end()).starts_with(delimiter_)) break;
    }
    *at = p;
    while (**at == line_end_ && p != begin && p[-1] == '\r') --p;
    return {begin, p};
  }

  // Returns the delimiter or line end after the field; null if its quote is not closed.
  const char* read_field(const char* at, TableRow* row) {
    while (trim_ && *at == ' ' && delimiter_[0] != ' ') ++at;
    if (*at == '"' && quotes_) return read_quoted(at + 1, row);
    std::string_view text = read_unquoted(&at);
    if (trim_) text = without_blanks(text);
    if (!nulls_.empty() && std::ranges::find(nulls_, text) != nulls_.end()) text = {};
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
    if (const std::string_view text = row->texts.back(); escaped_line_feeds_ && text.find("\\n") != text.npos)
      row->texts.back() = unescaped_.emplace_back(absl::StrReplaceAll({text.data(), text.size()}, {{"\\n", "\n"}}));
    ++at;
    if (!without_blanks(read_unquoted(&at)).empty())
      row->problem = "text follows a closing quote; inside quotes, write a quote twice, or give --no-quotes";
    return at;
  }

  const std::string text_;
  uint64_t line_;
  const std::string delimiter_;
  const bool trim_, quotes_, escaped_line_feeds_, blank_runs_;
  const std::vector<std::string> nulls_;
  const char line_end_;
  size_t used_ = 0;
  std::deque<std::string> unescaped_;
};

// How well a delimiter divides the first rows.
struct DelimiterFit {
  std::string delimiter;
  size_t columns = 0, fitting_rows = 0;
  bool punctuation = false;  // in the header a space always follows it, as in "Price, net"

  auto rank() const { return std::tuple(columns > 1, fitting_rows, delimiter == "\t", !punctuation); }
};

DelimiterFit fit_of_delimiter(const TextBlocks::Block& text, const TextOptions& options, char line_end) {
  constexpr size_t kSampledRows = 100;
  DelimiterFit fit{options.delimiter};
  CsvBlock block(text, options, line_end);
  TableRow row;
  if (!block.next(&row) || !row.problem.empty()) return fit;
  fit.columns = row.texts.size();
  fit.punctuation =
      std::all_of(row.texts.begin() + 1, row.texts.end(), [](auto name) { return name.starts_with(' '); });
  for (size_t i = 0; i < kSampledRows && block.next(&row); ++i) {
    while (row.texts.size() > fit.columns && row.texts.back().empty()) row.texts.pop_back();
    if (row.problem.empty() && row.texts.size() == fit.columns) ++fit.fitting_rows;
  }
  return fit;
}

// Whether the row begins with a usual name for an id or for an end of an edge.
bool begins_with_column_name(const std::vector<std::string>& row) {
  static const RE2 kName(
      "(?i)(?:(?:from|source|src|start|to|target|dst)[ _]?(?:node)?|node|user|name|u|id)[ _]?(?:id)?1?");
  return !row.empty() && RE2::FullMatch(row.front(), kName);
}

class CsvTableReader final : public TableReader {
 public:
  CsvTableReader(TextBlocks blocks, TextOptions options) : blocks_(std::move(blocks)), options_(std::move(options)) {}

  Status read_header(const std::string& path) {
    GRAFT_TRY_ASSIGN(TextBlocks::Block start, blocks_.next_lines());
    const size_t first_line_bytes = start.text.find(blocks_.line_end()) + 1;
    const bool announced = options_.detect_layout && start.text.starts_with("sep=") && first_line_bytes > 5 &&
                           first_line_bytes <= 7 && start.text[4] != '\n' && start.text[4] != '\r';  // Excel
    if (options_.delimiter.empty() && announced) options_.delimiter = start.text.substr(4, 1);
    const std::vector<std::string_view> marked = marked_lines(start.text);
    const TextBlocks::Block body{start.text.substr(marked.empty() ? 0 : marked.back().end() - start.text.data())};
    if (options_.delimiter.empty())
      GRAFT_TRY(detect_delimiter(body.text.empty() ? start : body, !marked.empty(), path));
    const size_t skipped = announced ? first_line_bytes : bytes_of_comments(start.text, marked, body);
    blocks_.put_back(std::move(start), skipped);
    while (header_.empty()) {
      GRAFT_TRY_ASSIGN(first_, next_text());
      if (first_.text.empty()) return {};
      header_ = first_row(first_, options_.trim);
    }
    // "id, name": the rows will be spaced as the header is.
    const auto spaced = [](const std::string& name) { return name.starts_with(' '); };
    if (options_.detect_layout && header_.size() > 1 && std::all_of(header_.begin() + 1, header_.end(), spaced))
      options_.trim = true;
    header_ = first_row(first_, true);
    return {};
  }

  const TextOptions& options() const { return options_; }
  const std::vector<std::string>& header() const override { return header_; }
  void skip_header() override {
    CsvBlock block(first_, header_options(options_.trim), blocks_.line_end());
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
  TextOptions header_options(bool trim) const {
    return {
        .delimiter = options_.delimiter, .trim = trim, .quotes = options_.quotes, .blank_runs = options_.blank_runs};
  }

  // The leading lines that begin with # or %, each with its line end.
  std::vector<std::string_view> marked_lines(std::string_view text) const {
    std::vector<std::string_view> lines;
    for (size_t at = text.find_first_not_of("\r\n");
         options_.comments && at < text.size() && is_comment_mark(text[at]);) {
      const size_t end = std::min(text.find(blocks_.line_end(), at), text.size() - 1) + 1;
      lines.push_back(text.substr(at, end - at));
      at = text.find_first_not_of("\r\n", end);
    }
    return lines;
  }

  // A marked line may also be a row, as in "#fff,white", or the header, as in SNAP's "# FromNodeId ToNodeId".
  size_t bytes_of_comments(std::string_view text, const std::vector<std::string_view>& marked,
                           const TextBlocks::Block& body) {
    options_.comment_lines = 0;
    if (marked.empty()) return 0;
    const size_t columns = first_row(body, true).size();
    const auto fits = [&](std::string_view line) { return first_row({std::string(line)}, true).size() == columns; };
    const bool lacks_header = options_.has_header && !begins_with_column_name(first_row(body, true));
    for (const std::string_view& line : marked) {
      const std::string_view words = line.substr(line.find_first_not_of("#% \t"));
      const bool may_be_header = lacks_header && &line == &marked.back();
      if (may_be_header && fits(words) && begins_with_column_name(first_row({std::string(words)}, true)))
        return words.data() - text.data();
      const bool is_row = is_clearly_comment(line.data()) ? may_be_header && marked.size() == 1 && fits(line)
                                                          : columns == 0 || fits(line);
      // "# number,name" marks a header, whereas the sign belongs to the name in "# of items,name".
      if (is_row && columns > 1 && line.starts_with("# ") && fits(words)) {
        const std::vector<std::string> names = first_row({std::string(words)}, true);
        if (!names.empty() && !names.front().empty() && names.front().find(' ') == std::string::npos)
          return words.data() - text.data();
      }
      if (is_row) return line.data() - text.data();
      options_.bipartite = options_.bipartite || line.starts_with("% bip");
      ++options_.comment_lines;
    }
    return text.size() - body.text.size();
  }

  Status detect_delimiter(const TextBlocks::Block& text, bool has_comments, const std::string& path) {
    GRAFT_TRY_ASSIGN(options_.delimiter, likeliest_delimiter(text, path));
    if (!options_.edge_list) return {};
    const auto columns = [&](const TextOptions& options) {
      return fit_of_delimiter(text, options, blocks_.line_end()).columns;
    };
    const size_t fields = columns(header_options(true));
    const size_t words = columns({.delimiter = " ", .quotes = options_.quotes, .blank_runs = true});
    // KONECT mixes spaces and tabs between numbers.
    const bool numbers = has_comments && text.text.find_first_not_of("0123456789+-.eE \t\r\n") == std::string::npos;
    options_.blank_runs = words > 1 && (fields <= 1 || (numbers && text.text.find(' ') != std::string::npos));
    if (options_.blank_runs) options_.delimiter.assign(1, ' ');
    return {};
  }

  std::vector<std::string> first_row(const TextBlocks::Block& text, bool trim) const {
    CsvBlock block(text, header_options(trim), blocks_.line_end());
    TableRow row;
    if (!block.next(&row)) return {};
    return {row.texts.begin(), row.texts.end()};
  }

  Result<std::string> likeliest_delimiter(const TextBlocks::Block& text, const std::string& path) const {
    std::vector<DelimiterFit> fits;
    for (const char* delimiter : {",", "\t", "|", ";"})
      fits.push_back(fit_of_delimiter(text, {.delimiter = delimiter, .trim = false, .quotes = options_.quotes},
                                      blocks_.line_end()));
    std::ranges::stable_sort(fits, std::greater(), [](const auto& fit) { return std::pair(fit.rank(), fit.columns); });
    const DelimiterFit &best = fits[0], &second = fits[1];
    if (best.columns <= 1) return std::string(",");
    if (best.rank() == second.rank() && best.fitting_rows > 0 && best.columns < 2 * second.columns)
      return bad_input("{}: both '{}' and '{}' divide all rows alike: choose one with --delimiter", path,
                       best.delimiter, second.delimiter);
    return best.delimiter;
  }

  Result<TextBlocks::Block> next_text() {
    const auto whole_rows = [this](std::string_view text) {
      const std::string_view lines = text.substr(0, blocks_.whole_lines(text));
      if (lines.find('"') == lines.npos) return lines.size();
      CsvBlock block({std::string(lines)}, options_, blocks_.line_end());
      for (TableRow row; block.next(&row);) {
      }
      return block.used_bytes();
    };
    return blocks_.next(whole_rows, "a quote is never closed; inside quotes, write a quote twice, or give --no-quotes");
  }

  TextBlocks blocks_;
  TextOptions options_;
  TextBlocks::Block first_;  // begins with the header; until next() or skip_header()
  std::vector<std::string> header_;
};

}  // namespace

Result<std::unique_ptr<TableReader>> read_csv(env::FileSystem& files, const std::string& path, TextOptions* options) {
  GRAFT_TRY_ASSIGN(TextBlocks blocks, TextBlocks::open(files, path, options->skip_lines, options->encoding));
  constexpr size_t kBoundedRowBytes = 1 << 20, kBoundedColumns = 4096, kBoundedNameBytes = 4096;
  if (options->bounded) blocks.limit_rows(kBoundedRowBytes);
  auto reader = std::make_unique<CsvTableReader>(std::move(blocks), *options);
  GRAFT_TRY(reader->read_header(path));
  const auto is_long = [&](const std::string& name) { return options->has_header && name.size() > kBoundedNameBytes; };
  if (options->bounded && (reader->header().size() > kBoundedColumns || std::ranges::any_of(reader->header(), is_long)))
    return bad_input("{} has more than {} columns, or a name of more than {} bytes: use lgraph_import", path,
                     kBoundedColumns, kBoundedNameBytes);
  *options = reader->options();
  return {std::move(reader)};
}

Result<std::string> parse_delimiter(const std::string& option) {
  const std::string name = absl::AsciiStrToLower(option);
  for (const auto& [known, character] :
       {std::pair("tab", "\t"), {"comma", ","}, {"semicolon", ";"}, {"pipe", "|"}, {"space", " "}})
    if (name == known) return std::string(character);
  const std::string escaped = name.size() == 6 && name.starts_with("u+") ? "\\u" + name.substr(2) : option;
  std::string delimiter;
  if (absl::CUnescape(escaped, &delimiter) && delimiter.find_first_of("\r\n\"") == std::string::npos) return delimiter;
  return bad_input(
      "--delimiter takes characters, tab, or escapes such as \\t, \\001 and U+00A7, but no quote or line end");
}

}  // namespace graft::tools
