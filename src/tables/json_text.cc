#include "tables/json_text.h"

#include <algorithm>
#include <limits>
#include <nlohmann/json.hpp>
#include <utility>

#include "graph/value/json_text.h"
#include "tables/bad_input.h"
#include "tables/column_survey.h"

namespace graft::tools {
namespace {

constexpr size_t kNoPlace = std::string_view::npos;

std::string_view after_json_blanks(std::string_view text) {
  return text.substr(std::min(text.find_first_not_of(" \t\r\n"), text.size()));
}

// The place of the closing quote. A line feed ends the string too, so that one lost quote spoils one line.
size_t json_string_end(std::string_view text, size_t quote) {
  for (size_t at = quote + 1; at < text.size(); at += text[at] == '\\' ? 2 : 1)
    if (text[at] == '"' || text[at] == '\n') return at;
  return text.size();
}

// Returns kNoPlace if the element continues beyond the text.
size_t json_element_bytes(std::string_view text) {
  size_t depth = 0;
  for (size_t at = 0; at < text.size(); ++at) {
    const char c = text[at];
    if (depth == 0 && at > 0 && (c == ',' || c == ']' || c == '\n' || c == '\r')) return at;
    if (c == '"') at = json_string_end(text, at);
    else if (c == '{' || c == '[') ++depth;
    else if ((c == '}' || c == ']') && depth-- <= 1) return at + 1;
  }
  return kNoPlace;
}

std::string json_place(std::string_view text, size_t byte) {
  return text.find_first_of("\r\n") >= text.size() - 1 ? fmt::format("column {}", byte) : line_and_column(text, byte);
}

// Empty if the syntax is right.
std::string json_syntax_problem(std::string_view text) {
  if (const size_t valid = valid_utf8_bytes(text); valid != text.size())
    return fmt::format("not UTF-8 at {}: {}", json_place(text, valid + 1), kEncodingAdvice);
  try {
    const auto discard = [](int, nlohmann::json::parse_event_t, nlohmann::json&) { return false; };
    [[maybe_unused]] const nlohmann::json nothing = nlohmann::json::parse(text, discard);
    return "";
  } catch (const nlohmann::json::parse_error& error) {
    const std::string_view what = error.what();
    const std::string place = "not valid JSON at " + json_place(text, error.byte);
    return fmt::format("{}: {}", place, abbreviated(what.substr(what.find(": ") + 2), 200));
  } catch (const nlohmann::json::out_of_range&) {
    return "a number is too large for a float";
  }
}

// Python writes these words, which JSON lacks. Each is replaced by a string of the same length, so that errors keep
// their places. The strings consist of the character DEL.
constexpr char kNonFiniteFiller = '\x7F';
constexpr std::pair<std::string_view, double> kNonFiniteWords[] = {
    {"NaN", std::numeric_limits<double>::quiet_NaN()},
    {"Infinity", std::numeric_limits<double>::infinity()},
    {"-Infinity", -std::numeric_limits<double>::infinity()}};

// Returns the number of replacements.
size_t mask_non_finite(std::string* text) {
  size_t count = 0;
  for (size_t at = 0; at < text->size(); ++at) {
    for (const auto& [word, number] : kNonFiniteWords) {
      if (text->compare(at, word.size(), word) != 0) continue;
      std::fill_n(text->data() + at, word.size(), kNonFiniteFiller);
      (*text)[at] = (*text)[at + word.size() - 1] = '"';
      ++count;
    }
    if ((*text)[at] == '"') at = json_string_end(*text, at);
  }
  return count;
}

graph::Value unmask_non_finite(const graph::Value& value, size_t* count) {
  if (value.type() == graph::ValueType::kList) {
    graph::List items = value.as_list();
    for (graph::Value& item : items) item = unmask_non_finite(item, count);
    return graph::Value::list(std::move(items));
  }
  if (value.type() == graph::ValueType::kMap) {
    graph::Map members = value.as_map();
    for (auto& [key, member] : members) member = unmask_non_finite(member, count);
    return graph::Value::map(std::move(members));
  }
  if (value.type() != graph::ValueType::kString || value.as_string().find_first_not_of(kNonFiniteFiller) != kNoPlace)
    return value;
  for (const auto& [word, number] : kNonFiniteWords) {
    if (value.as_string().size() + 2 != word.size()) continue;
    ++*count;
    return graph::Value::floating(number);
  }
  return value;
}

std::string_view json_number_at(std::string_view json, size_t at) {
  if (json[at] != '-' && (json[at] < '0' || json[at] > '9')) return {};
  return json.substr(at, json.find_first_not_of("0123456789.eE+-", at) - at);
}

bool is_rounded_number(std::string_view number) { return !float_keeps_digits(number) && !canonical_integer(number); }

void for_json_numbers(std::string_view json, const VisitJsonNumber& visit) {
  std::string path;
  std::vector<size_t> prefixes;  // for each open object, the length of the path to it
  for (size_t at = 0; at < json.size(); ++at) {
    if (json[at] == '{') {
      prefixes.push_back(path.size());
    } else if (json[at] == '}' && !prefixes.empty()) {
      path.resize(prefixes.back());
      prefixes.pop_back();
    } else if (json[at] == '"') {
      const size_t quote = std::exchange(at, json_string_end(json, at));
      if (at >= json.size() || prefixes.empty() || !after_json_blanks(json.substr(at + 1)).starts_with(':')) continue;
      const Result<graph::Value> name = graph::read_json(json.substr(quote, at + 1 - quote), {});
      path.resize(prefixes.back());
      path.append(path.empty() ? "" : ".").append(name.ok() ? name->as_string() : "");
    } else if (const std::string_view number = json_number_at(json, at); !number.empty()) {
      if (number != "-") visit(path, number);  // -Infinity
      at += number.size() - 1;
    }
  }
}

// Puts `before` and `after` around each number that passes the test.
template <class Test>
std::string with_numbers_enclosed(std::string_view json, const char* before, const char* after, Test test) {
  std::string text;
  size_t copied = 0;
  for_json_numbers(json, [&](const std::string& path, std::string_view number) {
    if (!test(path, number)) return;
    const auto start = static_cast<size_t>(number.data() - json.data());
    text.append(json.substr(copied, start - copied)).append(before).append(number).append(after);
    copied = start + number.size();
  });
  return text.append(json.substr(copied));
}

}  // namespace

Result<graph::Value> parse_json_text(std::string_view text) {
  Result<graph::Value> parsed = graph::read_json(text, {.subject = "The JSON"});
  if (parsed.ok()) return parsed;
  std::string masked = with_numbers_enclosed(text, "", ".0", [](const std::string&, std::string_view number) {
    constexpr size_t kShortestHugeInteger = 19;
    return number.size() >= kShortestHugeInteger && number.find_first_of(".eE") == kNoPlace &&
           !canonical_integer(number);
  });
  if (masked.size() != text.size()) return parse_json_text(masked);
  if (const size_t words = mask_non_finite(&masked); words != 0) {
    GRAFT_TRY_ASSIGN(const graph::Value with_masks, parse_json_text(masked));
    size_t restored = 0;
    graph::Value value = unmask_non_finite(with_masks, &restored);
    if (restored == words) return value;  // otherwise a word was a key, or the text has such a string itself
  }
  const std::string problem = json_syntax_problem(text);
  if (!problem.empty()) return bad_input("{}", problem);
  return bad_input("{}", abbreviated(parsed.error().message, 200));
}

std::string_view first_rounded_number(std::string_view json) {
  for (size_t at = 0; at < json.size(); ++at) {
    if (json[at] == '"') {
      at = json_string_end(json, at);
    } else if (const std::string_view number = json_number_at(json, at); !number.empty()) {
      if (is_rounded_number(number)) return number;
      at += number.size() - 1;
    }
  }
  return {};
}

void for_rounded_numbers(std::string_view json, const VisitJsonNumber& visit) {
  if (first_rounded_number(json).empty()) return;
  for_json_numbers(json, [&](const std::string& path, std::string_view number) {
    if (is_rounded_number(number)) visit(path, number);
  });
}

std::string with_numbers_quoted(std::string_view json, const std::function<bool(const std::string& path)>& test) {
  return with_numbers_enclosed(json, "\"", "\"", [&](const std::string& path, std::string_view) { return test(path); });
}

std::string with_rounded_numbers_quoted(std::string_view json) {
  return with_numbers_enclosed(json, "\"", "\"",
                               [](const std::string&, std::string_view number) { return is_rounded_number(number); });
}

size_t JsonSplitter::split(std::string_view text, std::vector<std::string_view>* elements) {
  std::string_view rest = after_json_blanks(text);
  while (!rest.empty()) {
    size_t bytes = 1;
    if (rest[0] == (in_array_ ? ']' : '[')) {
      in_array_ = !in_array_;
    } else if (rest[0] != ',') {
      bytes = json_element_bytes(rest);
      if (bytes == kNoPlace) break;
      elements->push_back(rest.substr(0, bytes));
    }
    rest = after_json_blanks(rest.substr(bytes));
  }
  return text.size() - rest.size();
}

std::vector<JsonMember> split_json_object(std::string_view text) {
  std::vector<JsonMember> members;
  for (char separator = '{'; text.starts_with(separator); separator = ',') {
    text = after_json_blanks(text.substr(1));
    const size_t quote = text.starts_with('"') ? json_string_end(text, 0) : text.size();
    if (quote >= text.size()) return {};
    const std::string_view name = text.substr(1, quote - 1);
    text = after_json_blanks(text.substr(quote + 1));
    if (!text.starts_with(':')) return {};
    text = after_json_blanks(text.substr(1));
    size_t bytes = json_element_bytes(text);
    if (bytes == kNoPlace) return {};
    if (bytes == text.size()) --bytes;  // the object's brace has ended a plain value
    members.push_back({name, text.substr(0, bytes)});
    text = after_json_blanks(text.substr(bytes));
  }
  return text == "}" ? members : std::vector<JsonMember>();
}

JsonLayout json_layout(std::string_view start) {
  start = after_json_blanks(start);
  if (start.empty()) return JsonLayout::kNone;
  const std::string_view second = after_json_blanks(start.substr(1));
  if (start[0] == '[') return second.starts_with('{') ? JsonLayout::kFree : JsonLayout::kNone;
  if (start[0] != '{' || !(second.starts_with('"') || second.starts_with('}'))) return JsonLayout::kNone;
  // Lines are preferred, since a malformed one cannot spoil the next.
  const std::string_view line = start.substr(0, start.find_first_of("\r\n"));
  const size_t bytes = json_element_bytes(line);
  const bool alone = bytes != kNoPlace && after_json_blanks(line.substr(bytes)).empty();
  const std::string_view next = start.substr(line.size());
  const bool broken = bytes == kNoPlace && (next.starts_with("\n{") || next.starts_with("\r\n{"));
  return alone || broken ? JsonLayout::kLines : JsonLayout::kFree;
}

}  // namespace graft::tools
