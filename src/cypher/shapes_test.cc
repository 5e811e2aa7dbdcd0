// Runs the statements of tests/cypher/shapes.txt on graphs of extreme shapes. The stack is small, so recursion whose
// depth the graph decides overflows it even at the usual size. GRAFT_SHAPE_SIZE sets the number of relationships;
// GRAFT_SHAPE_VERBOSE prints each statement before it runs.

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/str_split.h>
#include <absl/strings/strip.h>
#include <gtest/gtest.h>

#include <cmath>
#include <cstdio>
#include <cstdlib>
#include <set>

#include "cypher/parser/parser.h"
#include "cypher/planner/planner.h"
#include "cypher/procedures/stored_routines.h"
#include "cypher/semantic/analyzer.h"
#include "cypher/test_database.h"
#include "env/fiber.h"
#include "env/posix/file_system.h"
#include "testing/setting.h"
#include "testing/source_path.h"

namespace graft::cypher {
namespace {

using graph::Value;

#ifdef __SANITIZE_ADDRESS__
constexpr size_t kSmallStackBytes = size_t{512} << 10;  // a sanitizer's stack frames are larger
#else
constexpr size_t kSmallStackBytes = size_t{192} << 10;
#endif

// Nodes are numbered from 0. Paths lead from the first node to the last.
struct Shape {
  std::string name;
  int64_t nodes = 0;
  std::vector<std::pair<int64_t, int64_t>> relationships;
  int64_t distance = 1;
};

Shape make_shape(const std::string& name, int64_t size) {
  Shape shape{name};
  const auto link = [&shape](int64_t from, int64_t to) {
    shape.relationships.emplace_back(from, to);
    shape.nodes = std::max(shape.nodes, std::max(from, to) + 1);
  };
  const auto side = static_cast<int64_t>(std::sqrt(name == "grid" ? size / 2 : size));
  for (int64_t i = 0; i < size; ++i) {
    const int64_t row = i / side, column = i % side;
    if (name == "chain") link(i, i + 1);
    if (name == "hub") link(0, i + 1);
    if (name == "parallel") link(0, 1);
    if (name == "loops") link(0, i == size - 1 ? 1 : 0);
    if (name == "clique" && row < side && row != column) link(row, column);
    if (name == "grid" && row < side && column + 1 < side) link(i, i + 1);
    if (name == "grid" && row + 1 < side) link(i, i + side);
  }
  if (name == "chain") shape.distance = size;
  if (name == "grid") shape.distance = 2 * (side - 1);
  return shape;
}

// The counts that the statements of shapes.txt expect, computed without the engine.
Parameters facts_of(const Shape& shape) {
  const int64_t last = shape.nodes - 1;
  int64_t from_first = 0, first_to_last = 0, loops = 0;
  std::set<int64_t> sources, targets;
  for (const auto& [from, to] : shape.relationships) {
    from_first += from == 0;
    first_to_last += from == 0 && to == last;
    loops += from == to;
    sources.insert(from);
    targets.insert(to);
  }
  return {{"shape", Value::string(shape.name)},
          {"nodes", Value::integer(shape.nodes)},
          {"relationships", Value::integer(std::ssize(shape.relationships))},
          {"last", Value::integer(last)},
          {"distance", Value::integer(shape.distance)},
          {"degree", Value::integer(from_first)},
          {"direct", Value::integer(first_to_last)},
          {"loops", Value::integer(loops)},
          {"sources", Value::integer(std::ssize(sources))},
          {"targets", Value::integer(std::ssize(targets))}};
}

struct ShapeCase {
  std::string statement, expected;
  bool rolled_back = false;
};

std::string source_file(const std::string& path) { return env::PosixFileSystem().read_file(source_path(path)).value(); }

std::vector<ShapeCase> read_cases() {
  std::vector<ShapeCase> cases;
  ShapeCase next;
  const std::string text = source_file("tests/cypher/shapes.txt");
  for (absl::string_view line : absl::StrSplit(text, '\n', absl::SkipEmpty())) {
    if (absl::StartsWith(line, "#")) continue;
    if (absl::ConsumePrefix(&line, "> ")) {
      next.expected = std::string(line);
      cases.push_back(std::exchange(next, {}));
    } else {
      next.rolled_back |= absl::ConsumePrefix(&line, "ROLLBACK ");
      next.statement += std::string(line) + "\n";
    }
  }
  return cases;
}

bool is_called(const std::vector<ShapeCase>& cases, std::string_view name) {
  const std::string call = std::string(name) + "(";
  return std::ranges::any_of(cases, [&](const ShapeCase& c) { return absl::StrContains(c.statement, call); });
}

// The value of the column x, or else the number of rows; for an error, the last word of its status.
Value outcome_of(const Result<QueryAnswer>& answer) {
  if (!answer.ok()) {
    const std::string_view status = neo4j_status(answer.error().code);
    return Value::string(status.substr(status.rfind('.') + 1));
  }
  if (answer->columns == std::vector<std::string>{"x"} && answer->rows.size() == 1) return answer->rows[0][0];
  return Value::integer(std::ssize(answer->rows));
}

class Shapes : public testing::TestWithParam<const char*> {
 protected:
  void SetUp() override {
    const Shape shape = make_shape(GetParam(), test_setting<int64_t>("GRAFT_SHAPE_SIZE", 5000));
    facts_ = facts_of(shape);
    database_.options().imports = &imports_;
    database_.set_limits(std::chrono::minutes(10), uint64_t{4} << 30);  // only a failing test reaches these limits
    graph::List pairs;
    for (const auto& [from, to] : shape.relationships)
      pairs.push_back(Value::list({Value::integer(from), Value::integer(to)}));
    ASSERT_TRUE(database_
                    .run("UNWIND range(0, $last) AS i CREATE (n:N {i: i, text: 'node', v: [1.0, toFloat(i)]}) "
                         "WITH collect(n) AS nodes UNWIND $pairs AS pair WITH nodes[pair[0]] AS a, nodes[pair[1]] AS b "
                         "CREATE (a)-[:R {w: 1, text: 'link', v: [1.0, 0.0]}]->(b)",
                         {{"last", Value::integer(shape.nodes - 1)}, {"pairs", Value::list(std::move(pairs))}})
                    .ok());
  }

  void check(const ShapeCase& c) {
    const Result<QueryAnswer> expected = database_.run("RETURN " + c.expected + " AS x", facts_);
    ASSERT_TRUE(expected.ok()) << c.expected << ": " << expected.error().message;
    if (std::getenv("GRAFT_SHAPE_VERBOSE") != nullptr) std::fputs(c.statement.c_str(), stderr);
    note_operators(c.statement);
    if (c.rolled_back) database_.begin();
    std::optional<Result<QueryAnswer>> answer;
    env::Fiber([&](env::Fiber&) { answer = database_.run(c.statement, facts_); }, kSmallStackBytes).resume();
    database_.rollback();
    EXPECT_EQ(graph::to_text(outcome_of(*answer)), graph::to_text(outcome_of(expected)))
        << c.statement << (answer->ok() ? "" : answer->error().message);
  }

  void note_operators(const std::string& text) {
    Arena arena;
    const auto registry = with_stored_routines(*database_.procedures(), database_.view().catalog_data());
    const ProcedureRegistry& procedures = *registry;
    try {
      Statement statement = parse(text, &arena);
      const Analysis analysis = analyze(&statement, &arena, procedures);
      const DataKnowledge knowledge{.fixed_graph = text.starts_with("/* reads */")};
      const auto planned = plan_statement(statement, analysis, procedures, database_.view(), {}, knowledge);
      for (std::vector<const PlanNode*> open{planned.plan->root}; !open.empty();) {
        const PlanNode* const node = open.back();
        open.pop_back();
        if (node == nullptr) continue;
        operators_.insert(static_cast<size_t>(node->op));
        open.insert(open.end(), {node->left, node->right});
      }
    } catch (const QueryError& error) {
      ADD_FAILURE() << text << error.message;
    }
  }

  // The enumerators of PlanOp in their order, from the source: C++ cannot list them.
  static std::vector<std::string> operator_names() {
    const std::string header = source_file("src/cypher/plan/plan.h");
    const size_t begin = header.find("enum class PlanOp");
    const std::string body = header.substr(begin, header.find("};", begin) - begin);
    std::vector<std::string> names;
    for (const absl::string_view line : absl::StrSplit(body, '\n')) {
      if (absl::StartsWith(line, "  k")) names.emplace_back(line.substr(2, line.find(',') - 2));
    }
    return names;
  }

  env::PosixFileSystem files_;
  const ImportDirectory imports_{&files_, source_path("tests/cypher/import")};
  InProcessDatabase database_;
  Parameters facts_;
  std::set<size_t> operators_;
};

TEST_P(Shapes, EveryStatementHasItsOutcome) {
  for (const ShapeCase& c : read_cases()) check(c);
  // Plans differ between shapes and sizes: one has to use all operators.
  if (std::string_view(GetParam()) != "chain" || std::getenv("GRAFT_SHAPE_SIZE") != nullptr) return;
  const std::vector<std::string> names = operator_names();
  ASSERT_GT(names.size(), *operators_.rbegin());
  for (size_t op = 0; op < names.size(); ++op)
    EXPECT_TRUE(operators_.contains(op)) << "add a statement with " << names[op] << " to tests/cypher/shapes.txt";
}

INSTANTIATE_TEST_SUITE_P(Graphs, Shapes, testing::Values("chain", "hub", "grid", "clique", "parallel", "loops"),
                         [](const auto& shape) { return std::string(shape.param); });

// The outcomes in shapes.txt do not apply to these graphs. A statement may be refused, but must not fail internally.
TEST(ShapeStatements, RunOnGraphsWithoutNodesOrRelationships) {
  const std::string nodes =
      "CREATE (a:N {i: 0, text: 'node', v: [1.0, 0.0]}), (b:N {i: 1, text: 'node', v: [1.0, 1.0]})";
  const std::string linked = nodes + ", (a)-[r:R {w: 1, text: 'link', v: [1.0, 0.0]}]->(b)";
  const Parameters facts = facts_of(make_shape("chain", 1));
  for (const std::string& set_up :
       {std::string("RETURN 1"), nodes, linked + " DELETE r", linked + " DELETE r, b", linked + " DELETE r, a, b"}) {
    InProcessDatabase database;
    ASSERT_TRUE(database.run(set_up).ok());
    for (const ShapeCase& c : read_cases()) {
      if (std::getenv("GRAFT_SHAPE_VERBOSE") != nullptr) std::fputs(c.statement.c_str(), stderr);
      if (c.rolled_back) database.begin();
      const Result<QueryAnswer> answer = database.run(c.statement, facts);
      database.rollback();
      EXPECT_TRUE(answer.ok() || answer.error().code != ErrorCode::kInternal) << set_up << '\n'
                                                                              << c.statement << answer.error().message;
    }
  }
}

TEST(ShapeStatements, OptionalCallsArePlannedOrRefused) {
  InProcessDatabase database;
  for (const std::string& name : database.procedures()->names()) {
    const Result<QueryAnswer> answer = database.run("EXPLAIN OPTIONAL CALL " + name);
    EXPECT_TRUE(answer.ok() || answer.error().code != ErrorCode::kInternal) << name << answer.error().message;
  }
  EXPECT_TRUE(database.run("OPTIONAL CALL db.awaitIndexes()").ok());
}

TEST(ShapeStatements, CallEveryProcedureAndPathFunction) {
  const std::vector<ShapeCase> cases = read_cases();
  InProcessDatabase database;
  std::vector<std::string> names = database.procedures()->names();
  const auto functions = database.run("SHOW FUNCTIONS YIELD name, signature WHERE signature CONTAINS 'PATH'").value();
  ASSERT_FALSE(functions.rows.empty());
  for (const std::vector<Value>& row : functions.rows) names.emplace_back(row[0].as_string());
  // The modes of a gds algorithm share its kernel, and estimates read only counts.
  const auto has_other_mode_called = [&](const std::string& name) {
    const std::string stem = name.substr(0, name.rfind('.'));
    if (!name.starts_with("gds.") || name.ends_with(".estimate")) return name.starts_with("gds.");
    return !name.starts_with("gds.graph.") && (is_called(cases, stem + ".stream") ||
                                               is_called(cases, stem + ".stats") || is_called(cases, stem + ".mutate"));
  };
  for (const std::string& name : names) {
    EXPECT_TRUE(is_called(cases, name) || has_other_mode_called(name))
        << "add a call of " << name << " to tests/cypher/shapes.txt";
  }
}

}  // namespace
}  // namespace graft::cypher
