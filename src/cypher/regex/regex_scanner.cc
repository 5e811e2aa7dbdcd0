#include "cypher/regex/regex_scanner.h"

#include <unicode/utf16.h>

#include "cypher/functions/unicode.h"
#include "cypher/regex/character_classes.h"

namespace graft::cypher {

namespace {

// A class like \pL has hundreds of ranges, which ICU collects from its tables.
constexpr size_t kMaxUnicodeClasses = 1000, kMaxUnicodeClassesBriefly = 8;
constexpr size_t kMaxClassNameBytes = 128;

int hex_value(CodePoint c) {
  if (c >= '0' && c <= '9') return c - '0';
  return (c | 0x20) >= 'a' && (c | 0x20) <= 'f' ? (c | 0x20) - 'a' + 10 : -1;
}

bool is_octal_digit(CodePoint c) { return c >= '0' && c <= '7'; }

}  // namespace

RegexScanner::RegexScanner(QueryContext& context, std::string_view pattern) : context_(context) {
  const std::vector<uint32_t> written = decode_utf8(pattern);
  bool quoted = false;
  for (size_t i = 0; i < written.size(); ++i) {
    const bool escape = written[i] == '\\' && i + 1 < written.size();
    if (escape && written[i + 1] == (quoted ? 'E' : 'Q')) {
      quoted = !quoted;
      ++i;
      continue;
    }
    if (escape && !quoted) text_.push_back(static_cast<CodePoint>(written[i++]));
    text_.push_back(static_cast<CodePoint>(written[i]) | (quoted ? kQuoted : 0));
    if (written[i] > 0xFFFF) supplementary_end_ = text_.size();
  }
}

void RegexScanner::refuse(const std::string& why) const {
  throw RegexRefusal{why + (at_ >= text_.size() ? " at the end" : " near character " + std::to_string(at_ + 1))};
}

void RegexScanner::skip_comment() {
  for (; at_ < text_.size(); ++at_) {
    const CodePoint c = literal(text_[at_]);
    if (c == 0 || c == '\n' || (!flags.unix_lines && (c == '\r' || c == 0x85 || c == 0x2028 || c == 0x2029))) {
      text_[at_] = c;
      return;
    }
  }
}

CodePoint RegexScanner::peek() {
  while (flags.comments) {
    const CodePoint c = peek_raw();
    if (c == '#') skip_comment();
    else if (c == ' ' || (c >= '\t' && c <= '\r')) ++at_;
    else break;
  }
  return peek_raw();
}

CodePoint RegexScanner::take_raw() {
  context_.tick();
  return at_ < text_.size() ? text_[at_++] : kEnd;
}

CodePoint RegexScanner::take() {
  peek();
  return take_raw();
}

bool RegexScanner::take(CodePoint c) {
  if (peek() != c) return false;
  take_raw();
  return true;
}

std::optional<icu::UnicodeSet> RegexScanner::class_escape() {
  const CodePoint letter = peek_raw(), small = letter | 0x20;
  if (small != 'p' && small != 'd' && small != 's' && small != 'w' && small != 'h' && small != 'v') return std::nullopt;
  take_raw();
  if (small == 'p' || flags.unicode_classes) count_table_lookup();
  icu::UnicodeSet set = small == 'p' ? property() : shorthand_class(static_cast<char>(small), flags.unicode_classes);
  if (letter != small) set.complement();
  return set;
}

void RegexScanner::count_table_lookup() {
  if (++lookups_ > kMaxUnicodeClasses)
    throw RegexRefusal{"use at most " + std::to_string(kMaxUnicodeClasses) + " Unicode classes (\\p) and names (\\N)"};
  if (lookups_ > kMaxUnicodeClassesBriefly) context_.refuse_briefly();
  context_.check();
}

std::string RegexScanner::braced_name(const char* what) {
  std::string name;
  for (CodePoint c = take_raw(); c != '}'; c = take_raw()) {
    if (c == kEnd || name.size() > kMaxClassNameBytes) refuse(std::string("the name of a ") + what + " lacks its }");
    append_utf8(static_cast<uint32_t>(literal(c)), &name);
  }
  return name;
}

icu::UnicodeSet RegexScanner::property() {
  std::string name;
  if (take('{')) {
    peek();
    name = braced_name("class");
  } else if (const CodePoint letter = take(); letter != kEnd) {
    append_utf8(static_cast<uint32_t>(literal(letter)), &name);
  }
  if (std::optional<icu::UnicodeSet> set = named_class(name, flags.ignore_case, flags.unicode_classes)) return *set;
  // Java requires \p{IsGreek}. Also accept RE2's unambiguous \p{Greek}, so that existing statements keep working.
  if (std::optional<icu::UnicodeSet> script = named_class("sc=" + name, false, false)) return *script;
  refuse("unknown character class \\p{" + name + "}");
}

CodePoint RegexScanner::character_escape() {
  const CodePoint c = take_raw();
  switch (c) {
    case kEnd: refuse("a character is missing behind \\");
    case '0': return octal();
    case 'x': return hexadecimal();
    case 'u': return utf16();
    case 'a': return '\a';
    case 'e': return 0x1B;
    case 'f': return '\f';
    case 'n': return '\n';
    case 'r': return '\r';
    case 't': return '\t';
    case 'c':
      if (peek() == kEnd || peek() != literal(peek())) refuse("a character is missing behind \\c");
      return take() ^ 0x40;
    case 'N': {
      if (!take('{')) refuse("a name in braces is missing behind \\N");
      context_.refuse_briefly();  // ICU searches all names
      count_table_lookup();
      const std::string name = braced_name("character");
      const CodePoint named = named_character(name);
      if (named < 0) refuse("unknown character name " + name);
      return named;
    }
    default:
      if ((c >= '1' && c <= '9') || ((c | 0x20) >= 'a' && (c | 0x20) <= 'z'))
        refuse(std::string("illegal or unsupported escape sequence \\") + static_cast<char>(c));
      return literal(c);
  }
}

CodePoint RegexScanner::octal() {
  if (!is_octal_digit(peek())) refuse("an octal digit is missing behind \\0");
  CodePoint value = 0;
  for (int digits = 0; digits < 3 && is_octal_digit(peek()) && value < 040; ++digits) value = value * 8 + take() - '0';
  return value;
}

CodePoint RegexScanner::hex_digits(int count) {
  CodePoint value = 0;
  for (int i = 0; i < count; ++i) {
    if (hex_value(peek()) < 0) refuse("a hexadecimal digit is missing");
    value = value * 16 + hex_value(take());
  }
  return value;
}

CodePoint RegexScanner::hexadecimal() {
  if (!take('{')) return hex_digits(2);
  CodePoint value = hex_digits(1);
  while (!take('}')) {
    value = value * 16 + hex_digits(1);
    if (value > 0x10FFFF) refuse("the code point is above 10FFFF");
  }
  return value;
}

// \uXXXX, or two of them for a pair of surrogates.
CodePoint RegexScanner::utf16() {
  const CodePoint first = hex_digits(4);
  const size_t behind = at_;
  if (U16_IS_LEAD(first) && take('\\') && take('u')) {
    const CodePoint second = hex_digits(4);
    if (U16_IS_TRAIL(second)) return U16_GET_SUPPLEMENTARY(first, second);
  }
  at_ = behind;
  return first;
}

}  // namespace graft::cypher
