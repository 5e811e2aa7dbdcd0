// Loops over long lists share them instead of copying or decoding them at each step. The tests look at addresses, or
// count how often a statement looks at the clock, which it does after a fixed amount of work.

#include <gtest/gtest.h>

#include "cypher/test_database.h"

namespace graft::cypher {
namespace {

class WorkCountingClock final : public env::Clock {
 public:
  env::Duration monotonic() const override { return env::Duration(++calls); }
  env::Duration wall() const override { return env::Duration(1); }
  mutable int64_t calls = 0;
};

class ListSharing : public ::testing::Test {
 protected:
  int64_t work_of(const std::string& text, int64_t n) {
    const graph::GraphView view = database_.view();
    WorkCountingClock clock;
    ExecutionOptions options;
    options.clock = &clock;
    options.timeout = std::chrono::hours(1);
    options.parameters = {{"n", graph::Value::integer(n)}};
    const auto query = std::get<std::shared_ptr<const PreparedQuery>>(database_.engine().prepare(text, view));
    const auto execution = database_.engine().start(query, view, nullptr, options);
    for (bool done = false; !done;) {
      if (execution->next(1000, &done).ok()) continue;
      ADD_FAILURE() << text;
      break;
    }
    return clock.calls;
  }
  void expect_linear(const std::string& text) { EXPECT_LE(work_of(text, 10'000), 15 * work_of(text, 1000)) << text; }

  InProcessDatabase database_;
};

TEST_F(ListSharing, AStoredValueIsDecodedOnceInALoop) {
  ASSERT_TRUE(
      database_.run("CREATE (n {v: range(1, 500)})-[:T {s: reduce(s = 'ab', i IN range(1, 9) | s + s)}]->(n)").ok());
  for (const char* value : {"n.v", "n['v']", "r.s", "properties(n)"}) {
    const auto answer = database_.run(std::string("MATCH (n)-[r]->() RETURN [i IN [1, 2] | ") + value + "]");
    const graph::Value& both = answer.value().rows.at(0).at(0);
    ASSERT_NE(both.list_item(0).address(), nullptr) << value;
    EXPECT_EQ(both.list_item(0).address(), both.list_item(1).address()) << value;
  }
}

TEST_F(ListSharing, TailsAndSlicesShareTheirList) {
  const auto answer = database_.run("WITH [i IN range(1, 500) | i] AS l RETURN l, tail(tail(l)), l[100..400][1..]");
  const std::vector<graph::Value>& row = answer.value().rows.at(0);
  EXPECT_EQ(row[1].items().data(), row[0].items().data() + 2);
  EXPECT_EQ(row[2].items().data(), row[0].items().data() + 101);
  EXPECT_EQ(row[2].as_list().size(), 299u);
  EXPECT_EQ(row[2].as_list().back().as_integer(), 400);
}

TEST_F(ListSharing, StepsThatReadTheAccumulatorStillAppendInPlace) {
  for (const char* step :
       {"acc + acc[-1]", "acc + (last(acc) + x)", "acc + [x] + [acc[-2]]", "acc + size(acc)",
        "tail(acc) + x + head(acc)", "acc[..-1] + [acc[-1] + 1, x]", "acc + CASE WHEN x IN acc THEN [] ELSE [x] END"})
    expect_linear(std::string("RETURN size(reduce(acc = [0], x IN range(1, $n) | ") + step + "))");
  expect_linear("RETURN size(reduce(acc = {l: [0]}, x IN range(1, $n) | {l: acc.l + acc.l[-1]}).l)");
}

TEST_F(ListSharing, ALongKeyIsHashedOnceAndNotComparedWithItself) {
  for (const char* end : {"WITH l, count(*) AS c RETURN c", "WITH DISTINCT l, x RETURN count(*)",
                          "RETURN count(DISTINCT l)", "WITH {l: l} AS m, count(*) AS c RETURN c",
                          "WITH l, x ORDER BY l, x RETURN count(l)", "RETURN size(collect(l))", "RETURN size(max(l))"})
    expect_linear(std::string("WITH [i IN range(1, $n) | i] AS l UNWIND l AS x ") + end);
}

}  // namespace
}  // namespace graft::cypher
