#pragma once

// The lexer for patterns. Handles \Q...\E quoting, the white space and comments of (?x), and escapes for characters and
// character classes. Errors throw RegexRefusal.

#include <unicode/uniset.h>

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cypher/regex/regex_tree.h"

namespace graft::cypher {

struct RegexFlags {
  bool ignore_case = false, multiline = false, dot_all = false, unix_lines = false, comments = false;
  bool unicode_case = false, unicode_classes = false;
  CaseFolding folding() const {
    return !ignore_case ? CaseFolding::kNone : unicode_case ? CaseFolding::kUnicode : CaseFolding::kAscii;
  }
};

class RegexScanner {
 public:
  static constexpr CodePoint kEnd = -1;

  RegexScanner(QueryContext& context, std::string_view pattern);

  RegexFlags flags;

  // A character inside \Q...\E carries a marker bit, so that it equals no metacharacter. literal() removes the bit.
  CodePoint peek();
  CodePoint take();
  bool take(CodePoint c);
  // These do not skip spaces and comments.
  CodePoint peek_raw(size_t ahead = 0) const { return at_ + ahead < text_.size() ? text_[at_ + ahead] : kEnd; }
  CodePoint take_raw();
  static CodePoint literal(CodePoint c) { return c & ~kQuoted; }

  // Call after a backslash. If no class follows, class_escape() consumes no input and returns nullopt.
  std::optional<icu::UnicodeSet> class_escape();
  CodePoint character_escape();

  size_t position() const { return at_; }
  bool has_supplementary_from(size_t position) const { return position < supplementary_end_; }
  [[noreturn]] void refuse(const std::string& why) const;

 private:
  static constexpr CodePoint kQuoted = 1 << 24;

  void skip_comment();
  icu::UnicodeSet property();
  std::string braced_name(const char* what);
  void count_table_lookup();
  CodePoint octal();
  CodePoint hexadecimal();
  CodePoint hex_digits(int count);
  CodePoint utf16();

  QueryContext& context_;
  std::vector<CodePoint> text_;
  size_t at_ = 0;
  size_t supplementary_end_ = 0;  // the position after the last character above U+FFFF
  size_t lookups_ = 0;
};

}  // namespace graft::cypher
