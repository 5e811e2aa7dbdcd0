#include "cypher/expression/constant.h"

#include "cypher/expression/evaluator.h"

namespace graft::cypher {

using graph::Value;

Value evaluate_constant(const Expr& expression, const std::vector<std::pair<std::string, Value>>& parameters,
                        const graph::GraphView* view, const ExecutionOptions* options) {
  ExecutionOptions own;
  if (options != nullptr) own = *options;
  own.parameters = parameters;
  QueryContext context(view, nullptr, std::move(own));
  const QueryContext::Stretch stretch(context);
  std::vector<Value> locals(64);
  Batch empty(0);
  empty.size = 1;
  EvaluatorPtr evaluator = compile(nullptr, context, expression);
  Value value = evaluator->eval(Frame{context, &empty, 0, locals.data()});
  if (value.type() == graph::ValueType::kList) value.items();  // a range is built within the limits
  return value;
}

}  // namespace graft::cypher
