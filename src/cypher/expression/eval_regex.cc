// text =~ pattern, by RE2, which takes linear time for any pattern. The whole text has to match.

#include <re2/re2.h>

#include <cstring>

#include "cypher/expression/evaluators.h"
#include "cypher/expression/regex.h"

namespace graft::cypher {

using graph::Value;
using graph::ValueType;

namespace {

// The cost of a match: bytes of text times instructions of the program. Each can take some 20 ns.
constexpr size_t kMaxAtOnce = size_t{1} << 20, kMaxBriefly = size_t{1} << 16;
constexpr size_t kWorkPerStep = 16;
constexpr int64_t kBriefProgramBytes = int64_t{256} << 10;
// RE2 expands each class like \pL into hundreds of ranges before it applies its memory limit.
constexpr size_t kMaxUnicodeClasses = 1000, kMaxUnicodeClassesBriefly = 8;

// (?iu) is Java's syntax. RE2 always folds Unicode letters and has no flag u.
std::string without_unicode_flag(std::string pattern) {
  if (!pattern.starts_with("(?")) return pattern;
  const size_t end = pattern.find_first_not_of("imsuU", 2);
  const size_t flag = pattern.find('u');
  if (end == std::string::npos || flag >= end || (pattern[end] != ')' && pattern[end] != ':')) return pattern;
  return end == 3 && pattern[end] == ')' ? pattern.substr(4) : pattern.erase(flag, 1);
}

// How often one of these letters follows a backslash.
size_t count_escapes(std::string_view pattern, std::string_view letters) {
  size_t count = 0;
  for (size_t at = 0; (at = pattern.find('\\', at)) != std::string_view::npos; at += 2) {
    if (at + 1 < pattern.size() && letters.find(pattern[at + 1]) != std::string_view::npos) ++count;
  }
  return count;
}

// RE2 cannot be interrupted. But it reads the text byte by byte, and the invalid byte 0xFF ends every match. So it is
// given a copy of the text, and stopping the statement fills the copy with 0xFF.
bool matches_long(QueryContext& context, const re2::RE2& regex, std::string_view text) {
  context.room_for(text.size());
  std::string copy(text);
  bool matched = false;
  context.run_stoppable([&] { matched = re2::RE2::FullMatch(re2::StringPiece(copy.data(), copy.size()), regex); },
                        [&copy] { std::memset(copy.data(), 0xFF, copy.size()); });
  return matched;
}

class Regex final : public Evaluator {
 public:
  Regex(EvaluatorPtr text, EvaluatorPtr pattern) : text_(std::move(text)), pattern_(std::move(pattern)) {}

  Value eval(const Frame& frame) override {
    Value text = text_->eval(frame), pattern = pattern_->eval(frame);
    if (text.is_null() || pattern.is_null()) return {};
    if (text.type() != ValueType::kString) return {};
    if (pattern.type() != ValueType::kString) throw_type("String", pattern);
    prepare(frame.context, pattern.as_string());
    return Value::boolean(matches_regex(frame.context, *compiled_, text.as_string()));
  }

 private:
  void prepare(QueryContext& context, std::string_view pattern) {
    if (compiled_ != nullptr && source_ == pattern) return;
    compiled_ = nullptr;
    source_ = std::string(pattern);
    auto compiled = compile_regex(context, without_unicode_flag(source_));
    if (!compiled->ok())
      throw_error(ErrorCode::kSemantic, "Invalid Regex: " + compiled->error() + ": '" + source_ + "'");
    compiled_ = std::move(compiled);
  }

  EvaluatorPtr text_, pattern_;
  std::string source_;
  std::unique_ptr<re2::RE2> compiled_;
};

}  // namespace

std::unique_ptr<re2::RE2> compile_regex(QueryContext& context, const std::string& pattern) {
  context.reads(pattern.size());
  // \C matches a single byte. Java does not have it, and nothing else matches a byte that is not valid UTF-8.
  if (count_escapes(pattern, "C") > 0)
    throw_error(ErrorCode::kSemantic, "Invalid Regex: invalid escape sequence: \\C: '" + pattern + "'");
  const size_t classes = count_escapes(pattern, "pP");
  if (classes > kMaxUnicodeClasses)
    throw_error(ErrorCode::kSemantic,
                "Invalid Regex: use at most " + std::to_string(kMaxUnicodeClasses) + " Unicode classes (\\p)");
  if (classes > kMaxUnicodeClassesBriefly) context.refuse_briefly();
  re2::RE2::Options options;
  options.set_log_errors(false);
  if (context.options().brief) options.set_max_mem(kBriefProgramBytes);
  auto compiled = std::make_unique<re2::RE2>(pattern, options);
  if (compiled->error_code() == re2::RE2::ErrorPatternTooLarge) context.refuse_briefly();
  context.check();
  return compiled;
}

bool matches_regex(QueryContext& context, const re2::RE2& regex, std::string_view text) {
  const size_t work = text.size() * static_cast<size_t>(regex.ProgramSize());
  if (work > kMaxBriefly) context.refuse_briefly();
  if (work > kMaxAtOnce) return matches_long(context, regex, text);
  WorkMeter::steps(work / kWorkPerStep);
  return re2::RE2::FullMatch(re2::StringPiece(text.data(), text.size()), regex);
}

EvaluatorPtr make_regex(Compiler& compiler, const Expr& e) {
  return std::make_unique<Regex>(compiler.compile(*e.children[0]), compiler.compile(*e.children[1]));
}

}  // namespace graft::cypher
