#include "apoc/stored/signature.h"

#include <algorithm>

#include <absl/strings/ascii.h>

#include "apoc/procedures/definition.h"
#include "cypher/parser/lexer.h"

namespace graft::cypher::apoc {
namespace {

constexpr size_t kMaxSignatureBytes = 4096;  // also bounds the depth of list types

// The names that APOC accepts, with their usual spelling where that differs.
constexpr std::pair<std::string_view, std::string_view> kSignatureTypes[] = {
    {"ANY", ""},           {"BOOL", "BOOLEAN"}, {"BOOLEAN", ""},          {"DATE", ""},          {"DATETIME", ""},
    {"DOUBLE", "FLOAT"},   {"DURATION", ""},    {"EDGE", "RELATIONSHIP"}, {"FLOAT", ""},         {"GEO", "POINT"},
    {"GEOMETRY", "POINT"}, {"INT", "INTEGER"},  {"INTEGER", ""},          {"LOCALDATETIME", ""}, {"LOCALTIME", ""},
    {"LONG", "INTEGER"},   {"MAP", ""},         {"MAPRESULT", ""},        {"NODE", ""},          {"NUMBER", ""},
    {"PATH", ""},          {"POINT", ""},       {"REL", "RELATIONSHIP"},  {"RELATIONSHIP", ""},  {"STRING", ""},
    {"TEXT", "STRING"},    {"TIME", ""},
};

// Every type allows null, so the mark for that is ignored. Cypher's lexer does not know the character.
std::string without_question_marks(std::string_view signature) {
  std::string text(signature);
  char quote = 0;
  for (size_t i = 0; i < text.size(); ++i) {
    if (quote == 0 && text[i] == '?') text[i] = ' ';
    else if (quote != 0 && text[i] == '\\') ++i;
    else if (text[i] == quote) quote = 0;
    else if (quote == 0 && (text[i] == '\'' || text[i] == '"' || text[i] == '`')) quote = text[i];
  }
  return text;
}

class SignatureParser {
 public:
  SignatureParser(QueryContext& context, std::string_view text)
      : context_(context), text_(without_question_marks(text)), tokens_(tokenize(text_, MalformedEscapes::kRefuse)) {}

  CustomSignature parse(bool is_function) {
    CustomSignature signature{.name = name()};
    while (accept(".")) signature.name += "." + name();
    signature.inputs = fields();
    expect("::");
    if (is_function) {
      const bool in_parentheses = accept("(");
      signature.outputs = {{.type = type()}};
      if (in_parentheses) expect(")");
    } else if (!accept("VOID")) {
      signature.outputs = fields();
    }
    if (current().kind != TokenKind::kEnd) fail("its end");
    return signature;
  }

 private:
  using Field = graph::StoredStatement::Field;

  const LexToken& current() const { return tokens_[at_]; }
  bool is_at(std::string_view word) const { return absl::AsciiStrToUpper(std::string(current().raw)) == word; }
  bool accept(std::string_view word) {
    if (!is_at(word)) return false;
    ++at_;
    return true;
  }
  void expect(std::string_view word) {
    if (!accept(word)) fail("'" + std::string(word) + "'");
  }
  [[noreturn]] void fail(const std::string& expected) const {
    throw_error(ErrorCode::kArgument,
                "The signature needs " + expected + " after '" + text_.substr(0, current().begin_byte) +
                    "'. Write name(a :: STRING, b = 1 :: INTEGER) :: (c :: NODE) for a procedure, or name(a :: STRING) "
                    ":: INTEGER for a function.");
  }

  std::string name() {
    if (current().kind == TokenKind::kEscaped && !current().value.empty()) return tokens_[at_++].value;
    if (current().kind != TokenKind::kIdentifier) fail("a name");
    return std::string(tokens_[at_++].raw);
  }

  std::string type() {
    if (accept("LIST")) {
      if (accept("OF")) return "LIST<" + type() + ">";
      if (!accept("<")) return "LIST<ANY>";
      const std::string item = type();
      expect(">");
      return "LIST<" + item + ">";
    }
    for (const auto& [accepted, usual] : kSignatureTypes) {
      if (!accept(accepted)) continue;
      if (accepted != "INTEGER" || !accept("|")) return std::string(usual.empty() ? accepted : usual);
      expect("FLOAT");
      return "NUMBER";
    }
    fail("a type");
  }

  // APOC takes a word without quotation marks as a string.
  Value default_value() {
    const size_t first = at_;
    const bool is_word =
        current().kind == TokenKind::kIdentifier && !is_at("NULL") && !is_at("TRUE") && !is_at("FALSE");
    while (current().kind != TokenKind::kEnd && !is_at("::")) ++at_;
    if (at_ == first) return Value::string("");
    if (is_word && at_ == first + 1) return Value::string(tokens_[first].raw);
    const size_t begin = tokens_[first].begin_byte;
    const std::vector<Row> rows = rows_of(context_, "RETURN " + text_.substr(begin, current().begin_byte - begin));
    if (rows.size() != 1 || rows[0].size() != 1) fail("one value as the default");
    return rows[0][0];
  }

  std::vector<Field> fields() {
    std::vector<Field> all;
    expect("(");
    if (accept(")")) return all;
    do {
      Field field{.name = name()};
      if (std::ranges::count(all, field.name, &Field::name) != 0) fail("distinct names");
      if (accept("=")) field.default_value = default_value();
      else if (!all.empty() && all.back().default_value) fail("a default, because the input before has one,");
      expect("::");
      field.type = type();
      all.push_back(std::move(field));
    } while (accept(","));
    expect(")");
    return all;
  }

  QueryContext& context_;
  const std::string text_;
  const std::vector<LexToken> tokens_;
  size_t at_ = 0;
};

}  // namespace

CustomSignature parse_custom_signature(QueryContext& context, std::string_view text, bool is_function) {
  if (text.size() > kMaxSignatureBytes) throw_error(ErrorCode::kArgument, "A signature may have at most 4,096 bytes.");
  return SignatureParser(context, text).parse(is_function);
}

}  // namespace graft::cypher::apoc
