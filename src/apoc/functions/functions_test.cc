// Calls every APOC function with unusual arguments. The ordinary results are tested in tests/cypher/apoc_*.test.

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include <random>

#include "cypher/functions/registry.h"
#include "cypher/test_database.h"

namespace graft::cypher {
namespace {

// Entities are in the variables n, r and p.
constexpr std::pair<TypeMask, std::string_view> kOddValues[] = {
    {kAnyMask, "null"},
    {kStringMask, "''"},
    {kStringMask, "'a'"},
    {kStringMask, "'s'"},
    {kStringMask, R"('%1$-9.2f%<(,9d%')"},
    {kStringMask, R"('😀$[|(\\')"},
    {kStringMask, R"("yyyy-MM-dd HH:mm z ww''")"},
    {kStringMask, R"('{"a": [[], {}]}')"},
    {kIntegerMask, "0"},
    {kIntegerMask, "-1"},
    {kIntegerMask, "2"},
    {kIntegerMask, "9223372036854775807"},
    {kIntegerMask, "-9223372036854775808"},
    {kFloatMask, "0.0 / 0"},
    {kBooleanMask, "true"},
    {kListMask, "[]"},
    {kListMask, "[null, null]"},
    {kListMask, "['a', '']"},
    {kListMask, "[1e300, -9223372036854775808, 0.0 / 0]"},
    {kListMask, "[[], [1], [1, {}], n, r, p, {a: {}}]"},
    {kMapMask, "{}"},
    {kMapMask, "{a: {a: null}, recursive: true, locale: 1, keepKeys: 1, node: []}"},
    {kNodeMask, "n"},
    {kRelationshipMask, "r"},
    {kPathMask, "p"},
    {kDurationMask, "duration('-P1DT1.5S')"},
    {kDateMask, "date('-999999999-01-01')"},
};

std::string odd_call(const FunctionInfo& function, std::mt19937* random) {
  std::vector<std::string_view> arguments;
  const auto choices = static_cast<size_t>(function.max_args - function.min_args) + 1;
  for (const size_t count = static_cast<size_t>(function.min_args) + (*random)() % choices; arguments.size() < count;) {
    const auto& [type, text] = kOddValues[(*random)() % std::size(kOddValues)];
    if ((type & function.argument_types[arguments.size()]) != 0) arguments.push_back(text);
  }
  return fmt::format("{}({})", function.name, fmt::join(arguments, ", "));
}

TEST(ApocFunctions, AnswerOrRefuseOddArguments) {
  InProcessDatabase database;
  database.set_limits(std::chrono::seconds(60), uint64_t{64} << 20);
  ASSERT_TRUE(database.run("CREATE (:A {a: 'x'})-[:R]->()").ok());
  std::mt19937 random(1);  // the same calls in each run
  size_t answered = 0;
  for (const FunctionInfo* each : database.procedures()->functions()) {
    if (!each->name.starts_with("apoc.")) continue;
    const FunctionInfo& function = *each;
    for (int i = 0; i <= 8 * function.max_args * function.max_args; ++i) {
      const std::string text = "MATCH p = (n)-[r]->() RETURN " + odd_call(function, &random);
      const Result<QueryAnswer> answer = database.run(text);
      if (answer.ok()) {
        ++answered;
        continue;
      }
      constexpr ErrorCode kFaultsOfArguments[] = {
          ErrorCode::kType,        ErrorCode::kArgument, ErrorCode::kArithmetic,          ErrorCode::kSemantic,
          ErrorCode::kQueryMemory, ErrorCode::kSyntax,   ErrorCode::kProcedureCallFailed, ErrorCode::kEntityNotFound};
      EXPECT_NE(std::ranges::find(kFaultsOfArguments, answer.error().code), std::end(kFaultsOfArguments))
          << text << ": " << answer.error().message;
    }
  }
  EXPECT_GT(answered, 1000u);
}

}  // namespace
}  // namespace graft::cypher
