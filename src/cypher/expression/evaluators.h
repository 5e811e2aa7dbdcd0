#pragma once

// The inside of the expression compiler: one make_ function per family of expressions. For eval_*.cc only.

#include <map>
#include <memory>
#include <set>
#include <vector>

#include "cypher/expression/evaluator.h"
#include "cypher/parser/ast.h"

namespace graft::cypher {

class Compiler {
 public:
  Compiler(SubqueryFactory* subqueries, QueryContext& context, std::vector<Slot> locals)
      : subqueries_(subqueries), context_(context), locals_(std::move(locals)) {}

  EvaluatorPtr compile(const Expr& expression);
  EvaluatorPtr compile_or_null(const Expr* expression) {
    return expression == nullptr ? nullptr : compile(*expression);
  }
  std::vector<EvaluatorPtr> compile_all(const std::vector<Expr*>& expressions);
  // The same with one more variable that is read from Frame::locals.
  EvaluatorPtr compile_with_local(const Expr* expression, Slot local);
  EvaluatorPtr compile_with_locals(const Expr* expression, Slot first, Slot second);

  // The step of a reduce(). rounds: counts the runs of the reduce().
  EvaluatorPtr compile_step(const Expr& reduce, const uint64_t* rounds);
  // Whether this read of an accumulator, or of an entry of it, may move the value out. For a sum: whether its right
  // operand is evaluated first.
  bool takes(const Expr& read) const { return taking_.contains(&read); }
  // The round counter of the reduce() that only appends to this accumulator. Null: there is none.
  const uint64_t* rounds_of(Slot accumulator) const;

  bool is_local(Slot slot) const;
  bool has_row() const { return subqueries_ != nullptr; }  // false: a constant, which reads no columns
  QueryContext& context() const { return context_; }

 private:
  EvaluatorPtr dispatch(const Expr& expression);
  EvaluatorPtr with_shared_results(const Expr& expression, EvaluatorPtr call);
  SubqueryFactory* subqueries_;
  QueryContext& context_;
  std::vector<Slot> locals_;
  std::set<const Expr*> taking_;
  std::map<Slot, const uint64_t*> rounds_;
  int depth_ = 0;
  uint64_t varying_parts_ = 0;  // counts the compiled parts for which may_vary_by_row() holds
};

// Whether the expression can have different values in two rows even if its operands are the same.
bool may_vary_by_row(const Expr& e, const Evaluator& compiled);
EvaluatorPtr make_invariant(EvaluatorPtr expression);
EvaluatorPtr make_constant(graph::Value value);
EvaluatorPtr make_leaf(Compiler& compiler, const Expr& expression);         // literal, parameter, variable
EvaluatorPtr make_access(Compiler& compiler, const Expr& expression);       // property, index, slice, labels, type
EvaluatorPtr make_constructor(Compiler& compiler, const Expr& expression);  // list, map, map projection
EvaluatorPtr make_boolean(Compiler& compiler, const Expr& expression);      // and, or, xor, not, is null
EvaluatorPtr make_comparison(Compiler& compiler, const Expr& expression);   // = <> < <= > >= in
EvaluatorPtr make_arithmetic(Compiler& compiler, const Expr& expression);   // + - * / % ^ ||, unary, string predicates
EvaluatorPtr make_regex(Compiler& compiler, const Expr& expression);
EvaluatorPtr make_type_test(Compiler& compiler, const Expr& expression);  // IS :: type, IS NORMALIZED
EvaluatorPtr make_call(Compiler& compiler, const Expr& expression);
EvaluatorPtr make_case(Compiler& compiler, const Expr& expression);
EvaluatorPtr make_comprehension(Compiler& compiler, const Expr& expression);  // list comprehension, quantifiers, reduce
EvaluatorPtr make_path(Compiler& compiler, const Expr& expression);           // path, unique relationships

// Returns `general`, the evaluator of a binary operator, or a faster one if a property is compared with a constant
// string.
EvaluatorPtr with_text_comparison(Compiler& compiler, const Expr& expression, EvaluatorPtr general);

// Evaluates an expression whose parts apply to different rows, as those of CASE do: each part gets only the rows that
// no earlier one has decided, so that it neither costs nor fails for the others.
class UndecidedRows {
 public:
  void start(std::span<const uint32_t> rows);
  std::span<const uint32_t> rows() const { return rows_; }      // in the batch
  std::span<const uint32_t> places() const { return places_; }  // in the result
  // Takes out those for which is_decided(i) holds, i counting along rows().
  template <class Test>
  void decide(const Test& is_decided) {
    decided_rows_.resize(rows_.size());
    decided_places_.resize(rows_.size());
    size_t kept = 0, taken = 0;
    for (uint32_t i = 0; i < rows_.size(); ++i) {
      const bool decided = is_decided(i);
      rows_[kept] = decided_rows_[taken] = rows_[i];
      places_[kept] = decided_places_[taken] = places_[i];
      taken += decided ? 1 : 0;
      kept += decided ? 0 : 1;
    }
    for (auto* list : {&rows_, &places_}) list->resize(kept);
    for (auto* list : {&decided_rows_, &decided_places_}) list->resize(taken);
  }
  // Of the last decide().
  std::span<const uint32_t> decided_rows() const { return decided_rows_; }
  std::span<const uint32_t> decided_places() const { return decided_places_; }

 private:
  std::vector<uint32_t> rows_, places_, decided_rows_, decided_places_;
};

// Gives a column that was filled row by row, or in parts, all its rows and a form.
void finish_rows(size_t rows, Column* out);

// The right operand of an operator, for all rows.
class RightOperand {
 public:
  explicit RightOperand(EvaluatorPtr evaluator) : evaluator_(std::move(evaluator)) {}
  Evaluator& evaluator() const { return *evaluator_; }

  // *left := the operator's result, by words(left, right) if that knows the forms, else by boxed(a, b) for each row.
  template <class Words, class Boxed>
  void apply(const Frame& frame, std::span<const uint32_t> rows, Column* left, const Words& words, const Boxed& boxed) {
    const graph::Value* constant = evaluator_->constant();
    const bool may_be_words = left->form() != Column::Form::kValues && (constant == nullptr || constant->fits_word() ||
                                                                        constant->type() == graph::ValueType::kString);
    if (constant == nullptr || may_be_words) {
      const bool kept =
          constant != nullptr && values_.size() >= rows.size() && values_.form() == Column::form_of(constant->type());
      if (!kept) evaluator_->eval_rows(frame, rows, &values_);
      if (words(left, &values_)) return;
    }
    std::vector<graph::Value>& values = left->box();
    for (uint32_t i = 0; i < rows.size(); ++i)
      values[i] =
          constant != nullptr ? boxed(std::move(values[i]), *constant) : boxed(std::move(values[i]), values_.take(i));
    left->unbox();
  }

 private:
  EvaluatorPtr evaluator_;
  Column values_;
};

// :A&(B|!C) on a node or relationship, with its tokens looked up late.
class LabelTest {
 public:
  LabelTest(Compiler& compiler, const LabelExpr& labels);
  ~LabelTest();
  // frame: for dynamic labels. Returns 1, 0, or -1 for a null entity.
  int holds(const Frame& frame, const graph::Value& entity) const;
  bool is_dynamic() const { return is_dynamic(*root_); }

 private:
  struct Node;
  static bool is_dynamic(const Node& test);
  static std::unique_ptr<Node> build(Compiler& compiler, const LabelExpr& labels);
  static int node_holds(const Frame& frame, Node& test, graph::NodeId id);
  static int names_hold(const Frame& frame, Node& test, const graph::List& names);
  static int type_holds(const Frame& frame, Node& test, graph::TypeId type);
  std::unique_ptr<Node> root_;
};

}  // namespace graft::cypher
