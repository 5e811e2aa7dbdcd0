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
  SubqueryFactory* subqueries_;
  QueryContext& context_;
  std::vector<Slot> locals_;
  std::set<const Expr*> taking_;
  std::map<Slot, const uint64_t*> rounds_;
  int depth_ = 0;
};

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

// :A&(B|!C) on a node or relationship, with its tokens looked up late.
class LabelTest {
 public:
  LabelTest(Compiler& compiler, const LabelExpr& labels);
  ~LabelTest();
  // frame: for dynamic labels. Returns 1, 0, or -1 for a null entity.
  int holds(const Frame& frame, const graph::Value& entity) const;

 private:
  struct Node;
  static std::unique_ptr<Node> build(Compiler& compiler, const LabelExpr& labels);
  static int node_holds(const Frame& frame, Node& test, graph::NodeId id);
  static int type_holds(const Frame& frame, Node& test, graph::TypeId type);
  std::unique_ptr<Node> root_;
};

}  // namespace graft::cypher
