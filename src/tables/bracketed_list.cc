#include "tables/bracketed_list.h"

#include <algorithm>
#include <charconv>

#include "graph/value/json_text.h"
#include "tables/column_type.h"

namespace graft::tools {
namespace {

constexpr std::string_view kListBlanks = " \t\r\n";

void skip_list_blanks(std::string_view* text) {
  text->remove_prefix(std::min(text->find_first_not_of(kListBlanks), text->size()));
}

// Python's \xe9, \u00e9 and \U000000e9 as JSON writes them. *text begins with the letter.
bool append_code_point_escape(std::string_view* text, std::string* json) {
  const size_t digits = text->front() == 'x' ? 2 : text->front() == 'u' ? 4 : 8;
  uint32_t code = 0;
  const char* begin = text->data() + 1;
  if (text->size() <= digits || std::from_chars(begin, begin + digits, code, 16).ptr != begin + digits) return false;
  text->remove_prefix(digits);
  const auto append_unit = [&](uint32_t unit) {
    *json += "\\u";
    for (int shift = 12; shift >= 0; shift -= 4) *json += "0123456789abcdef"[unit >> shift & 0xF];
  };
  if (code > 0xFFFF) append_unit(0xD800 + ((code - 0x10000) >> 10));
  append_unit(code > 0xFFFF ? 0xDC00 + (code & 0x3FF) : code);
  return code <= 0x10FFFF;
}

// Takes a string in single or double quotes from *text. Its escapes are respelled as JSON's, and read as those.
std::optional<std::string> take_quoted_item(std::string_view* text) {
  const char quote = text->front();
  std::string json = "\"";
  for (text->remove_prefix(1); !text->empty() && text->front() != quote; text->remove_prefix(1)) {
    const bool escaped = text->front() == '\\' && text->size() > 1;
    if (escaped) text->remove_prefix(1);
    const char c = text->front();
    if (!escaped || c == '\'') graph::append_json_escaped(text->substr(0, 1), SIZE_MAX, &json);
    else if (c != 'x' && c != 'u' && c != 'U') json.append({'\\', c});
    else if (!append_code_point_escape(text, &json)) return std::nullopt;
  }
  if (text->empty()) return std::nullopt;
  text->remove_prefix(1);
  const Result<graph::Value> value = graph::read_json(json + '"', {});
  return value.ok() ? std::optional(std::string(value->as_string())) : std::nullopt;
}

// NumPy separates numbers by blanks; a bare text may contain them.
std::string_view take_bare_item(std::string_view* text, bool commas) {
  const std::string_view item = text->substr(0, commas ? text->find(',') : text->find_first_of(kListBlanks));
  text->remove_prefix(item.size());
  return item.substr(0, item.find_last_not_of(kListBlanks) + 1);
}

}  // namespace

std::optional<std::vector<ListItem>> split_bracketed_list(std::string_view text) {
  text = without_blanks(text);
  if (!(text.starts_with('[') && text.ends_with(']')) && !(text.starts_with('{') && text.ends_with('}')))
    return std::nullopt;
  const bool spaced = text[0] == '[' && text.find_first_not_of("[]0123456789+-.eE \r\n") == std::string_view::npos;
  text = text.substr(1, text.size() - 2);
  std::vector<ListItem> items;
  for (skip_list_blanks(&text); !text.empty();) {
    ListItem& item = items.emplace_back();
    item.quoted = text[0] == '"' || text[0] == '\'';
    if (item.quoted) {
      std::optional<std::string> quoted = take_quoted_item(&text);
      if (!quoted) return std::nullopt;
      item.text = *std::move(quoted);
    } else {
      item.text = take_bare_item(&text, !spaced);
      if (item.text.empty() || item.text.find_first_of("[]{}\"") != std::string::npos) return std::nullopt;
    }
    skip_list_blanks(&text);
    if (text.starts_with(',')) text.remove_prefix(1);
    else if (!text.empty() && !spaced && text[0] != '\'' && text[0] != '"') return std::nullopt;
    skip_list_blanks(&text);
  }
  return items;
}

}  // namespace graft::tools
