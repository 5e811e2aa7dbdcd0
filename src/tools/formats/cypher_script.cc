#include "tools/formats/cypher_script.h"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/str_replace.h>

#include "tables/bad_input.h"

namespace graft::tools {
namespace {

bool ends_script_line(int c) { return c == '\n' || c == '\r' || c == TextStream::kEnd; }

// Call the next functions after the opening character. They return false if the file ends before the closing character.
bool take_script_literal(TextStream& in, int quote, std::string* text) {
  for (int c = in.take(); c != TextStream::kEnd && text->size() <= TextStream::kMaxPartBytes; c = in.take()) {
    if (c == '\r' && in.peek() == '\n' && quote != '`') continue;
    text->push_back(static_cast<char>(c));
    if (c == quote) return true;
    if (c == '\\' && quote != '`') text->push_back(static_cast<char>(in.take()));
  }
  return false;
}

bool skip_script_comment(TextStream& in) {
  if (in.take() == '/') {
    while (!ends_script_line(in.peek())) in.take();
    return true;
  }
  for (int c = in.take(); c != TextStream::kEnd; c = in.take())
    if (c == '*' && in.peek() == '/') return in.take() == '/';
  return false;
}

// Returns null if the text is not a command of neo4j-shell.
const char* respelled_shell_line(const std::string& text) {
  if (absl::EqualsIgnoreCase(text, "BEGIN")) return ":begin";
  if (absl::EqualsIgnoreCase(text, "COMMIT")) return ":commit";
  return absl::EqualsIgnoreCase(text, "SCHEMA AWAIT") ? "CALL db.awaitIndexes()" : nullptr;
}

}  // namespace

Result<ScriptStatement> next_statement(TextStream& in) {
  ScriptStatement statement;
  std::string& text = statement.text;
  for (int64_t brackets = 0;;) {
    if (text.empty()) {
      in.peek_after_blanks();
      statement.line = in.line();
    }
    const int c = in.take();
    if (c == TextStream::kEnd || (c == ';' && !text.empty())) break;
    if (ends_script_line(c) && ((text.starts_with(':') && brackets <= 0) || respelled_shell_line(text) != nullptr))
      break;
    bool whole = true;
    if (c == '/' && (in.peek() == '/' || in.peek() == '*')) {
      whole = skip_script_comment(in);
      if (!text.empty()) text.push_back(' ');
    } else if (c != ';') {
      text.push_back(static_cast<char>(c));
      if (c == '\'' || c == '"' || c == '`') whole = take_script_literal(in, c, &text);
      if (c == '(' || c == '[' || c == '{') ++brackets;
      if (c == ')' || c == ']' || c == '}') --brackets;
    }
    if (text.size() > TextStream::kMaxPartBytes)
      return in.error(statement.line,
                      fmt::format("a statement is longer than {} MiB", TextStream::kMaxPartBytes >> 20));
    if (!whole) return in.error(statement.line, "a quote or comment is never closed");
  }
  GRAFT_TRY(in.status());
  if (valid_utf8_bytes(text) != text.size()) return in.error(statement.line, "not UTF-8: save the script as UTF-8");
  absl::StripTrailingAsciiWhitespace(&text);
  if (const char* respelled = respelled_shell_line(text)) text = respelled;
  return statement;
}

std::string without_backticks(std::string_view name) {
  if (name.size() < 2 || !name.starts_with('`')) return std::string(name);
  return absl::StrReplaceAll({name.data() + 1, name.size() - 2}, {{"``", "`"}, {"\\u005C", "\\"}});
}

std::vector<std::string> split_at_commas(std::string_view text) {
  std::vector<std::string> parts(1);
  int64_t brackets = 0;
  char quote = 0;
  for (const char c : text) {
    if (quote != 0) quote = c == quote ? '\0' : quote;
    else if (c == '`' || c == '\'' || c == '"') quote = c;
    else if (c == '(' || c == '[' || c == '{') ++brackets;
    else if (c == ')' || c == ']' || c == '}') --brackets;
    if (c == ',' && quote == 0 && brackets == 0) parts.emplace_back();
    else parts.back().push_back(c);
  }
  for (std::string& part : parts) absl::StripAsciiWhitespace(&part);
  std::erase(parts, "");
  return parts;
}

}  // namespace graft::tools
