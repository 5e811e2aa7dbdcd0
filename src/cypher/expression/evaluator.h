#pragma once

// Expressions compiled for one execution. eval() computes the value for one row, eval_rows() for many; frequent kinds
// have loops of their own for that. Evaluators keep caches (looked-up names, constants), so each execution compiles its
// own.

#include <map>
#include <memory>
#include <span>
#include <vector>

#include "cypher/expression/batch.h"
#include "cypher/runtime/query_context.h"

namespace graft::cypher {

class Compiler;
class SharedResults;  // eval_shared.cc

// Makes evaluators for subqueries and patterns. These run plans, which only the executor can do.
class SubqueryFactory {
 public:
  virtual std::unique_ptr<class Evaluator> make_subquery(Compiler& compiler, const Expr& expression) = 0;

  std::map<const Expr*, std::weak_ptr<SharedResults>> shared_results;  // of this execution, by Expr::shared_with

 protected:
  ~SubqueryFactory() = default;
};

// Where an expression is evaluated. locals: variables of comprehensions and of single path steps, by slot.
struct Frame {
  QueryContext& context;
  const Batch* batch = nullptr;
  uint32_t row = 0;
  graph::Value* locals = nullptr;
};

class Evaluator {
 public:
  virtual ~Evaluator() = default;
  virtual graph::Value eval(const Frame& frame) = 0;
  // Row i of *out := the value at rows[i], which ascend. *out gets that many rows. frame.row is not used.
  virtual void eval_rows(const Frame& frame, std::span<const uint32_t> rows, Column* out);
  // Sets present[i] to whether the value at rows[i] is not null. Returns false if that takes eval_rows().
  virtual bool eval_presence(const Frame&, std::span<const uint32_t> /*rows*/, uint64_t* /*present*/) { return false; }
  // Sets (*out)[i] to the numbers at rows[i], in their page, or to an empty array for null. They are valid until the
  // transaction's next read or write. Returns false if that takes eval_rows().
  virtual bool eval_numbers(const Frame&, std::span<const uint32_t> /*rows*/,
                            std::vector<graph::NumberArray>* /*out*/) {
    return false;
  }
  // Sets row i of *out to whether the list at rows[i] has an item: `constant`, or if that is null row i of `items`.
  // Returns false if that takes eval_rows().
  virtual bool eval_contains(const Frame&, std::span<const uint32_t> /*rows*/, const graph::Value* /*constant*/,
                             const Column& /*items*/, Column* /*out*/) {
    return false;
  }
  // The slot, if the expression is just a column of the row.
  virtual Slot plain_slot() const { return kNoSlot; }
  // The value, if it is the same for every row and already known; else null.
  virtual const graph::Value* constant() const { return nullptr; }
  // The value is only compared with this integer, so a count may stop as soon as it is greater.
  virtual void only_compared_with(int64_t) {}
  // Only this item of the list is wanted. True: from now on the value is that item.
  virtual bool select_item(int64_t) { return false; }
};

using EvaluatorPtr = std::unique_ptr<Evaluator>;

// locals: slots that are read from Frame::locals instead of the row. subqueries: null for
// a constant, which has no subqueries and reads no columns.
EvaluatorPtr compile(SubqueryFactory* subqueries, QueryContext& context, const Expr& expression,
                     std::vector<Slot> locals = {});

// A predicate over rows, which keeps those for which it is true. Throws kType for values other than booleans and null.
// A conjunct's data error counts only for a row that all others accept (data_error.h).
class Predicate {
 public:
  Predicate() = default;
  Predicate(SubqueryFactory* subqueries, QueryContext& context, const std::vector<Expr*>& conjuncts,
            const std::vector<Slot>& locals = {});
  bool empty() const { return conjuncts_.empty(); }
  bool holds(const Frame& frame) const;
  void filter(const Frame& frame, std::vector<uint32_t>* rows) const;

 private:
  struct Conjunct {
    EvaluatorPtr evaluator;
    bool defers_errors = false;
    bool in_batches = true;  // false: volatile, so a batch that fails could not be repeated row by row
    // Of an equality that defers its errors: the right side, and the slots that it reads. A seek whose key has failed
    // returns all entities, which would otherwise each cost an exception.
    EvaluatorPtr key = nullptr;
    std::vector<Slot> key_slots = {};
  };
  static bool all_hold(std::span<const Conjunct> conjuncts, const Frame& frame);

  std::vector<Conjunct> conjuncts_;
  mutable Column values_;
};

// The truth of a value: 1, 0, or -1 for null. Throws kType for other types.
int truth(const graph::Value& value);
graph::Value from_truth(int t);
// Gives a column the form kBooleans. Throws like truth().
void to_booleans(Column* column);
// The ids of nodes at these rows, as Column::node() gives them. They may be put into *scratch.
std::span<const graph::NodeId> nodes_at(const Column& column, std::span<const uint32_t> rows,
                                        std::vector<graph::NodeId>* scratch);

}  // namespace graft::cypher
