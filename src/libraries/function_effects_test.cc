// No function reads more than it declares: each is called without a graph, so that reading one throws.

#include <gtest/gtest.h>

#include <random>

#include "cypher/functions/function_helpers.h"
#include "env/posix/clock.h"
#include "env/posix/random.h"
#include "libraries/libraries.h"

namespace graft::cypher {
namespace {

using graph::Value;

std::vector<Value> sample_arguments(bool with_entities) {
  std::vector<Value> samples{Value::integer(0),         Value::integer(1),    Value::floating(1), Value::string("a"),
                             Value::string("RETURN 1"), Value::boolean(true), Value::map({})};
  if (with_entities) {
    samples.insert(samples.end(), {Value::node(0), Value::relationship(0), Value::path({{0, 1}, {0}})});
  }
  for (const Value& item : std::vector(samples)) {
    samples.push_back(Value::list({item, item}));
    samples.push_back(Value::map({{"a", item}}));
  }
  return samples;
}

// Whether any of many calls with such arguments asks for the graph.
bool reads_graph_with(const FunctionInfo& function, const std::vector<Value>& samples) {
  env::PosixClock clock;
  env::KernelRandom random;
  std::mt19937 choice(1);  // NOLINT(bugprone-random-generator-seed): the same calls in each run
  ExecutionOptions options;
  options.clock = &clock;
  options.random = &random;
  QueryContext context(nullptr, nullptr, options);
  const QueryContext::Stretch stretch(context);
  const int most = std::max(function.min_args, function.max_args);
  for (int call = 0; call <= 60 * most; ++call) {
    std::vector<Value> arguments;
    for (int i = 0; i < function.min_args + call % (most - function.min_args + 1); ++i) {
      const TypeMask allowed = function.argument_types[static_cast<size_t>(i)];
      std::vector<Value> fitting;
      std::ranges::copy_if(samples, std::back_inserter(fitting),
                           [&](const Value& sample) { return (type_mask(sample.type()) & allowed) != 0; });
      if (fitting.empty()) return false;
      arguments.push_back(fitting[choice() % fitting.size()]);
    }
    try {
      if (function.call != nullptr) function.call(context, arguments);
      if (function.make == nullptr) continue;
      const std::unique_ptr<Aggregator> aggregator = function.make();
      aggregator->add(context, arguments);
      aggregator->finish(context);
    } catch (const QueryError& error) {
      if (error.message.find("reads the graph") != std::string::npos) return true;
    }
  }
  return false;
}

TEST(FunctionEffects, NoFunctionReadsMoreThanItDeclares) {
  const std::shared_ptr<ProcedureRegistry> registry = make_procedure_registry(nullptr, Dialect::kTuGraph);
  const std::vector<Value> plain = sample_arguments(false), with_entities = sample_arguments(true);
  for (const FunctionInfo* listed : registry->functions()) {
    const FunctionInfo* variant = listed->cypher25.get();
    for (const FunctionInfo* function : {listed, variant, registry->overload(listed, 1)}) {
      if (function == nullptr || function->reaches_graph()) continue;
      const bool reads_nothing = function->effects.reads == GraphReach::kNothing;
      EXPECT_FALSE(reads_graph_with(*function, reads_nothing ? with_entities : plain)) << function->name;
    }
  }
  EXPECT_TRUE(reads_graph_with(*registry->find_function("labels"), with_entities));
  EXPECT_TRUE(reads_graph_with(*registry->find_function("gds.util.asNode"), plain));
}

TEST(FunctionEffects, AFunctionThatDeclaresNothingMayDoAnything) {
  FunctionTable table;
  table.family([](FunctionTable& t) { t.scalar("pure() :: ANY", "", nullptr, ""); }, kPure);
  table.scalar("undeclared() :: ANY", "", nullptr, "");
  EXPECT_FALSE(table.find("pure")->reaches_graph());
  const FunctionInfo& undeclared = *table.find("undeclared");
  EXPECT_TRUE(undeclared.reaches_graph());
  EXPECT_TRUE(undeclared.effects.finds_entities);
  EXPECT_EQ(undeclared.effects.stability, Stability::kNever);
}

}  // namespace
}  // namespace graft::cypher
