// text =~ pattern, by RE2, which takes linear time for any pattern. The whole text has to match.

#include <re2/re2.h>

#include <cstring>

#include "cypher/expression/evaluators.h"

namespace graft::cypher {

using graph::Value;
using graph::ValueType;

namespace {

// The cost of a match: bytes of text times instructions of the program. Each can take some 20 ns.
constexpr size_t kMaxAtOnce = size_t{1} << 20, kMaxBriefly = size_t{1} << 16;
constexpr size_t kWorkPerStep = 16;
constexpr int64_t kBriefProgramBytes = int64_t{256} << 10;

// (?iu) is Java's syntax. RE2 always folds Unicode letters and has no flag u.
std::string without_unicode_flag(std::string pattern) {
  if (!pattern.starts_with("(?")) return pattern;
  const size_t end = pattern.find_first_not_of("imsuU", 2);
  const size_t flag = pattern.find('u');
  if (end == std::string::npos || flag >= end || (pattern[end] != ')' && pattern[end] != ':')) return pattern;
  return end == 3 && pattern[end] == ')' ? pattern.substr(4) : pattern.erase(flag, 1);
}

// \C matches a single byte. Java does not have it, and nothing else matches a byte that is not valid UTF-8.
bool has_any_byte(std::string_view pattern) {
  for (size_t at = 0; (at = pattern.find('\\', at)) != std::string_view::npos; at += 2) {
    if (pattern.substr(at).starts_with("\\C")) return true;
  }
  return false;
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
    return Value::boolean(matches(frame.context, text.as_string()));
  }

 private:
  void prepare(QueryContext& context, std::string_view pattern) {
    if (compiled_ != nullptr && source_ == pattern) return;
    context.reads(pattern.size());
    compiled_ = nullptr;
    source_ = std::string(pattern);
    re2::RE2::Options options;
    options.set_log_errors(false);
    const bool brief = context.options().brief;
    if (brief) options.set_max_mem(kBriefProgramBytes);
    auto compiled = std::make_unique<re2::RE2>(without_unicode_flag(source_), options);
    if (brief && compiled->error_code() == re2::RE2::ErrorPatternTooLarge) context.refuse_briefly();
    if (!compiled->ok())
      throw_error(ErrorCode::kSemantic, "Invalid Regex: " + compiled->error() + ": '" + source_ + "'");
    if (has_any_byte(source_))
      throw_error(ErrorCode::kSemantic, "Invalid Regex: invalid escape sequence: \\C: '" + source_ + "'");
    WorkMeter::steps(static_cast<size_t>(compiled->ProgramSize()));
    compiled_ = std::move(compiled);
  }

  bool matches(QueryContext& context, std::string_view text) {
    const size_t work = text.size() * static_cast<size_t>(compiled_->ProgramSize());
    if (work > kMaxBriefly) context.refuse_briefly();
    if (work > kMaxAtOnce) return matches_long(context, text);
    WorkMeter::steps(work / kWorkPerStep);
    return re2::RE2::FullMatch(re2::StringPiece(text.data(), text.size()), *compiled_);
  }

  // RE2 cannot be interrupted. But it reads the text byte by byte, and the invalid byte 0xFF ends every match. So it is
  // given a copy of the text, and stopping the statement fills the copy with 0xFF.
  bool matches_long(QueryContext& context, std::string_view text) {
    context.room_for(text.size());
    std::string copy(text);
    bool matched = false;
    context.run_stoppable(
        [&] { matched = re2::RE2::FullMatch(re2::StringPiece(copy.data(), copy.size()), *compiled_); },
        [&copy] { std::memset(copy.data(), 0xFF, copy.size()); });
    return matched;
  }

  EvaluatorPtr text_, pattern_;
  std::string source_;
  std::unique_ptr<re2::RE2> compiled_;
};

}  // namespace

EvaluatorPtr make_regex(Compiler& compiler, const Expr& e) {
  return std::make_unique<Regex>(compiler.compile(*e.children[0]), compiler.compile(*e.children[1]));
}

}  // namespace graft::cypher
