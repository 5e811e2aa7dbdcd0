// Three-valued logic.

#include <algorithm>

#include "cypher/expression/data_error.h"
#include "cypher/expression/evaluators.h"
#include "cypher/expression/mentions.h"

namespace graft::cypher {

using graph::Value;

namespace {

// AND and OR: the absorbing value decides at once; otherwise an error wins, and then null.
class Junction final : public Evaluator {
 public:
  Junction(Compiler& compiler, const Expr& e)
      : children_(compiler.compile_all(e.children)),
        absorbing_(e.kind == ExprKind::kOr ? 1 : 0),
        is_volatile_(has_volatile_call(&e)) {}

  Value eval(const Frame& frame) override {
    HeldError error;
    bool unknown = false;
    for (const EvaluatorPtr& child : children_) {
      int t = -1;
      error.attempt([&] { t = truth(child->eval(frame)); });
      if (t == absorbing_) return Value::boolean(absorbing_ != 0);
      if (t < 0) unknown = true;
    }
    error.throw_if_any();
    return unknown ? Value() : Value::boolean(absorbing_ == 0);
  }

  // A batch that fails is repeated row by row, which must not call a volatile function twice.
  void eval_rows(const Frame& frame, std::span<const uint32_t> rows, Column* out) override {
    if (is_volatile_ || !HeldError().attempt([&] { eval_batch(frame, rows, out); }))
      Evaluator::eval_rows(frame, rows, out);
  }

 private:
  void eval_batch(const Frame& frame, std::span<const uint32_t> rows, Column* out) {
    const auto absorbing = static_cast<uint64_t>(absorbing_);
    std::fill_n(out->set_words(Column::Form::kBooleans, rows.size()), rows.size(), absorbing);
    open_.start(rows);
    for (const EvaluatorPtr& child : children_) {
      if (open_.rows().empty()) break;
      child->eval_rows(frame, open_.rows(), &part_);
      to_booleans(&part_);
      const std::vector<uint8_t>& unknown = part_.nulls();
      if (!unknown.empty()) out->nulls().resize(rows.size());
      for (size_t i = 0; i < unknown.size(); ++i) out->nulls()[open_.places()[i]] |= unknown[i];
      open_.decide([&](uint32_t i) { return part_.words()[i] == absorbing && (unknown.empty() || unknown[i] == 0); });
      if (out->nulls().empty()) continue;
      for (const uint32_t place : open_.decided_places()) out->nulls()[place] = 0;
    }
    for (const uint32_t place : open_.places()) out->words()[place] = absorbing ^ 1;
  }

  std::vector<EvaluatorPtr> children_;
  int absorbing_;
  bool is_volatile_;
  UndecidedRows open_;
  Column part_;
};

class Recheck final : public Evaluator {
 public:
  explicit Recheck(std::vector<EvaluatorPtr> predicates) : predicates_(std::move(predicates)) {}
  Value eval(const Frame& frame) override {
    if (frame.context.has_deferred_error()) {
      for (const EvaluatorPtr& predicate : predicates_) truth(predicate->eval(frame));
    }
    return Value::boolean(true);
  }

 private:
  std::vector<EvaluatorPtr> predicates_;
};

class Xor final : public Evaluator {
 public:
  explicit Xor(std::vector<EvaluatorPtr> children) : children_(std::move(children)) {}
  Value eval(const Frame& frame) override {
    bool unknown = false, odd = false;
    for (const EvaluatorPtr& child : children_) {
      int t = truth(child->eval(frame));
      if (t < 0) unknown = true;
      if (t == 1) odd = !odd;
    }
    return unknown ? Value() : Value::boolean(odd);
  }

 private:
  std::vector<EvaluatorPtr> children_;
};

class Not final : public Evaluator {
 public:
  explicit Not(EvaluatorPtr child) : child_(std::move(child)) {}
  Value eval(const Frame& frame) override {
    int t = truth(child_->eval(frame));
    return t < 0 ? Value() : Value::boolean(t == 0);
  }
  void eval_rows(const Frame& frame, std::span<const uint32_t> rows, Column* out) override {
    child_->eval_rows(frame, rows, out);
    to_booleans(out);
    for (uint64_t& word : std::span(out->words(), rows.size())) word ^= 1;
  }

 private:
  EvaluatorPtr child_;
};

class IsNull final : public Evaluator {
 public:
  IsNull(EvaluatorPtr child, bool wanted) : child_(std::move(child)), wanted_(wanted) {}
  Value eval(const Frame& frame) override { return Value::boolean(child_->eval(frame).is_null() == wanted_); }
  void eval_rows(const Frame& frame, std::span<const uint32_t> rows, Column* out) override {
    uint64_t* const words = out->set_words(Column::Form::kBooleans, rows.size());
    if (child_->eval_presence(frame, rows, words)) {
      for (uint32_t i = 0; i < rows.size(); ++i) words[i] ^= wanted_ ? 1 : 0;
      return;
    }
    child_->eval_rows(frame, rows, &values_);
    for (uint32_t i = 0; i < rows.size(); ++i) words[i] = values_.is_null(i) == wanted_ ? 1 : 0;
    values_.clear();
  }

 private:
  EvaluatorPtr child_;
  bool wanted_;
  Column values_;
};

}  // namespace

EvaluatorPtr make_boolean(Compiler& compiler, const Expr& e) {
  switch (e.kind) {
    case ExprKind::kAnd:
    case ExprKind::kOr: return std::make_unique<Junction>(compiler, e);
    case ExprKind::kRecheck: return std::make_unique<Recheck>(compiler.compile_all(e.children));
    case ExprKind::kXor: return std::make_unique<Xor>(compiler.compile_all(e.children));
    case ExprKind::kNot: return std::make_unique<Not>(compiler.compile(*e.children[0]));
    default: return std::make_unique<IsNull>(compiler.compile(*e.children[0]), e.kind == ExprKind::kIsNull);
  }
}

}  // namespace graft::cypher
