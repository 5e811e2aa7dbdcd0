// text =~ pattern. The whole text has to match.

#include "cypher/expression/evaluators.h"
#include "cypher/regex/regex.h"

namespace graft::cypher {

using graph::Value;
using graph::ValueType;

namespace {

class RegexMatch final : public Evaluator {
 public:
  RegexMatch(EvaluatorPtr text, EvaluatorPtr pattern) : text_(std::move(text)), pattern_(std::move(pattern)) {}

  Value eval(const Frame& frame) override {
    Value text = text_->eval(frame), pattern = pattern_->eval(frame);
    if (text.is_null() || pattern.is_null()) return {};
    if (text.type() != ValueType::kString) return {};
    if (pattern.type() != ValueType::kString) throw_type("String", pattern);
    if (compiled_ == nullptr || compiled_->pattern() != pattern.as_string())
      compiled_ = unwrap(Regex::compile(frame.context, pattern.as_string()));
    return Value::boolean(compiled_->matches(frame.context, text.as_string()));
  }

 private:
  EvaluatorPtr text_, pattern_;
  std::unique_ptr<Regex> compiled_;
};

}  // namespace

EvaluatorPtr make_regex(Compiler& compiler, const Expr& e) {
  return std::make_unique<RegexMatch>(compiler.compile(*e.children[0]), compiler.compile(*e.children[1]));
}

}  // namespace graft::cypher
