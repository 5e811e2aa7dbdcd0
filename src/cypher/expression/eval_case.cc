#include "cypher/expression/evaluators.h"
#include "cypher/expression/kernels.h"

namespace graft::cypher {

using graph::Value;

namespace {

class Case final : public Evaluator {
 public:
  Case(std::vector<EvaluatorPtr> children, bool has_subject, bool has_default)
      : children_(std::move(children)), has_subject_(has_subject), has_default_(has_default) {}

  Value eval(const Frame& frame) override {
    Value subject = has_subject_ ? children_[0]->eval(frame) : Value();
    size_t end = children_.size() - (has_default_ ? 1 : 0);
    for (size_t i = has_subject_ ? 1 : 0; i + 1 < end; i += 2) {
      Value when = children_[i]->eval(frame);
      bool taken = has_subject_ ? compare_equal(subject, when) == 1 : truth(when) == 1;
      if (taken) return children_[i + 1]->eval(frame);
    }
    return has_default_ ? children_.back()->eval(frame) : Value();
  }

  void eval_rows(const Frame& frame, std::span<const uint32_t> rows, Column* out) override {
    if (has_subject_) children_[0]->eval_rows(frame, rows, &subjects_);
    out->clear();
    open_.start(rows);
    const size_t end = children_.size() - (has_default_ ? 1 : 0);
    for (size_t i = has_subject_ ? 1 : 0; i + 1 < end && !open_.rows().empty(); i += 2) {
      children_[i]->eval_rows(frame, open_.rows(), &when_);
      if (has_subject_) compare_with_subjects();
      to_booleans(&when_);
      open_.decide([&](uint32_t row) { return when_.words()[row] != 0 && !when_.is_null(row); });
      give(frame, *children_[i + 1], open_.decided_rows(), open_.decided_places(), out);
    }
    if (has_default_) give(frame, *children_.back(), open_.rows(), open_.places(), out);
    finish_rows(rows.size(), out);
  }

 private:
  void compare_with_subjects() {
    part_.clear();
    part_.append(subjects_, open_.places(), 0);
    if (compare_words(ExprKind::kEqual, &when_, &part_)) return;
    std::vector<Value>& values = when_.box();
    for (uint32_t i = 0; i < values.size(); ++i) values[i] = from_truth(compare_equal(part_.get(i), values[i]));
  }

  void give(const Frame& frame, Evaluator& result, std::span<const uint32_t> rows, std::span<const uint32_t> places,
            Column* out) {
    if (rows.empty()) return;
    result.eval_rows(frame, rows, &part_);
    out->scatter(part_, places);
  }

  std::vector<EvaluatorPtr> children_;
  UndecidedRows open_;
  Column subjects_, when_, part_;
  bool has_subject_, has_default_;
};

}  // namespace

EvaluatorPtr make_case(Compiler& compiler, const Expr& e) {
  return std::make_unique<Case>(compiler.compile_all(e.children), e.has_subject, e.has_default);
}

}  // namespace graft::cypher
