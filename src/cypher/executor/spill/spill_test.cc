// Statements that spill must stay within a small budget, return the same rows as with a large budget, and leave no
// files. random_execution_test.cc compares many more statements, which spill after a few rows.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cypher/runtime/spill_space.h"
#include "cypher/test_database.h"
#include "cypher/test_random_queries.h"
#include "env/heap.h"
#include "env/posix/file_system.h"
#include "env/posix/thread_runner.h"
#include "testing/test_directory.h"

namespace graft::cypher {
namespace {

using testing::HasSubstr;

constexpr const char* kLargeSort = "UNWIND range(1, 100000) AS x WITH x ORDER BY x * 7919 % 1009 RETURN count(x)";

// Appends clauses whose result depends on the order of the rows.
std::string with_digest(const std::string& text, const std::string& number) {
  return text + " WITH collect(CASE WHEN " + number + " % 97 = 0 THEN " + number +
         " END) AS some, count(*) AS n, sum(" + number + ") AS total RETURN n, total, some";
}

// The operators that have spilled.
std::string spilling_operators(const PlanDescription& plan) {
  std::string names;
  for (const auto& [name, value] : plan.arguments) names += name == "SpilledBytes" ? plan.operator_name + " " : "";
  for (const PlanDescription& child : plan.children) names += spilling_operators(child);
  return names;
}

class Spill : public testing::Test {
 protected:
  static constexpr uint64_t kSmallMemory = 2 << 20;

  ~Spill() override { helpers_.stop(); }

  void use(SpillSpace::Options options, uint64_t memory = kSmallMemory) {
    options.directory = directory_;
    database_.options().spill = &space_.emplace(*files_, std::move(options));
    database_.set_limits({}, memory);
  }
  // The faulty disk's files lie on the heap, and so count as the statement's memory.
  void use_faulty_disk(uint32_t test_rows) {
    files_ = &faulty_files_;
    use({.test_rows = test_rows}, uint64_t{1} << 30);
  }
  void use_memory_only(uint64_t memory) {
    database_.options().spill = nullptr;
    database_.set_limits({}, memory);
  }
  std::vector<std::string> files() { return files_->list(directory_).value(); }

  // Writes are rolled back.
  Result<QueryAnswer> profile(const std::string& text) {
    const bool writes = text.find("CREATE") != std::string::npos;
    if (writes) database_.begin();
    Result<QueryAnswer> answer = database_.run("PROFILE " + text);
    database_.rollback();
    return answer;
  }

  // test_rows: 0 for a statement that is too large for a small memory.
  void expect_same_rows(const std::string& text, const char* spilling, uint32_t test_rows = 0) {
    SCOPED_TRACE(text);
    if (test_rows == 0 && env::thread_heap_bytes() == 0) test_rows = 5000;  // sanitizers do not count the heap
    use_memory_only(uint64_t{1} << 30);
    const Result<QueryAnswer> wanted = profile(text);
    ASSERT_TRUE(wanted.ok()) << wanted.error().message;
    use_memory_only(kSmallMemory);
    ASSERT_TRUE(test_rows > 0 || !profile(text).ok());
    use({.test_rows = test_rows});
    const Result<QueryAnswer> got = profile(text);
    ASSERT_TRUE(got.ok()) << got.error().message;
    EXPECT_EQ(rows_of(*got, true), rows_of(*wanted, true));
    EXPECT_THAT(spilling_operators(got->profile.value_or(PlanDescription())), HasSubstr(spilling));
    EXPECT_EQ(files(), std::vector<std::string>());
  }

  void expect_refusal(const char* text, ErrorCode code, const char* words) {
    const Result<QueryAnswer> answer = database_.run(text);
    ASSERT_FALSE(answer.ok());
    EXPECT_EQ(answer.error().code, code);
    EXPECT_THAT(answer.error().message, HasSubstr(words));
    EXPECT_EQ(files(), std::vector<std::string>());
    EXPECT_EQ(database_.options().spill->used_bytes(), 0u);
  }

  std::unique_ptr<Execution> start(const char* text, env::Random* random) {
    ExecutionOptions options = database_.options();
    options.clock = &clock_;
    options.random = random;
    const auto query = std::get<std::shared_ptr<const PreparedQuery>>(database_.engine().prepare(text, view_));
    return database_.engine().start(query, view_, nullptr, options);
  }

  env::PosixFileSystem real_files_;
  MemoryFileSystem faulty_files_{512, 8 << 20};
  env::FileSystem* files_ = &real_files_;
  const TestDirectory test_directory_;
  const std::string directory_ = test_directory_.path();
  std::optional<SpillSpace> space_;
  InProcessDatabase database_;
  const graph::GraphView view_ = database_.view();
  env::PosixClock clock_;
  env::ThreadRunner helpers_{"helper", 2};
  env::Processors processors_{helpers_, clock_, {.count = 4, .threads_per_loop = 3, .alone_for = env::Duration(0)}};
};

TEST_F(Spill, Sorts) {
  expect_same_rows(with_digest("UNWIND range(1, 150000) AS x WITH x ORDER BY x * 7919 % 1009 DESC", "x"), "Sort");
  expect_same_rows(with_digest("UNWIND range(1, 80000) AS x WITH x ORDER BY 'k' + x % 977 SKIP 9 LIMIT 60000", "x"),
                   "Top");
  expect_same_rows(
      with_digest("UNWIND range(1, 20000) AS x WITH x, {l: ['v' + x, [x]]} AS m ORDER BY -x", "(x + size(m.l))"),
      "Sort");
}

TEST_F(Spill, Groups) {
  const std::string rows = "UNWIND range(1, 120000) AS x ";
  expect_same_rows(with_digest(rows + "WITH x * 7919 % 90001 AS k, sum(x) AS s", "(k + s)"), "Aggregation");
  expect_same_rows(with_digest(rows + "WITH DISTINCT x * 7919 % 90001 AS k", "k"), "Distinct");
  expect_same_rows(rows + "RETURN count(DISTINCT x * 7919 % 90001)", "Aggregation");
  expect_same_rows(rows + "RETURN x % 7, count(DISTINCT x / 3)", "Aggregation");
  expect_same_rows(rows + "WITH x % 50 AS k, collect('v' + x) AS l RETURN k, size(l), l[0], l[1234], l[-1]",
                   "Aggregation");
}

TEST_F(Spill, TheSearchForDuplicatesAndJoins) {
  ASSERT_TRUE(database_.run("UNWIND range(0, 299) AS i CREATE (:P {i: i})").ok());
  ASSERT_TRUE(
      database_
          .run("MATCH (p:P) WITH collect(p) AS all UNWIND range(0, 39999) AS j "
               "WITH all[j % 300] AS a, all[j / 300 % 120] AS b, j CREATE (a)-[:FOLLOWS {j: j, k: j * 7919}]->(b)")
          .ok());
  database_.options().morsel_rows = 4096;
  database_.options().processors = &processors_;
  expect_same_rows("MATCH (a)-[r:FOLLOWS]->(b) WITH a, b, collect(r) AS rs WHERE size(rs) > 1 RETURN count(*)",
                   "Aggregation");
  expect_same_rows(
      with_digest("MATCH ()-[r:FOLLOWS]->() MATCH ()-[s:FOLLOWS]->() WHERE r.k + 7919 = s.k", "(r.j + s.j)"),
      "HashJoin");
}

TEST_F(Spill, JoinsOfEachKindAndKeptRows) {
  ASSERT_TRUE(database_.run("UNWIND range(1, 400) AS i CREATE (:L {i: i, k: i % 90, one: 1})").ok());
  ASSERT_TRUE(database_.run("UNWIND range(1, 300) AS i CREATE (:R {i: i, k: i % 110 * 1.0, one: i / 299})").ok());
  for (const char* text :
       {"MATCH (l:L), (r:R) WHERE l.k = r.k RETURN l.i, r.i", "MATCH (l:L), (r:R) WHERE l.one = r.one RETURN l.i, r.i",
        "MATCH (l:L), (r:R) WHERE l.k = r.k RETURN l.i, count(*)",
        "MATCH (l:L), (r:R) WHERE l.k = r.k RETURN r.i, count(*)",
        "MATCH (l:L) WITH l ORDER BY -l.i MATCH (r:R) WHERE l.k = r.k RETURN l.i, r.i"}) {
    expect_same_rows(text, "HashJoin", 3);
  }
  expect_same_rows("MATCH (l:L), (r:R) WHERE l.i < 9 AND r.i < 40 RETURN l.i, r.i", "CartesianProduct", 3);
  expect_same_rows(
      "MATCH (l:L) WHERE l.i < 40 CREATE (:L {i: -l.i}) WITH l MATCH (m:L) WHERE m.i < -35 RETURN l.i, m.i", "Eager",
      3);
}

TEST_F(Spill, ValuesOfEveryTypeComeBack) {
  expect_same_rows(
      "CREATE p = (a:N)-[r:T]->() WITH [1, -0.0, 'a', true, null, [[1], {a: [2]}], range(1, 9, 2), date('2024-02-29'), "
      "datetime('2024-01-01T10:00[Europe/Paris]'), duration('P1DT2S'), point({x: 1, y: 2}), time('10:00+01:00'), a, r, "
      "p] "
      "AS all UNWIND range(0, 14) AS i WITH all[i] AS v, i ORDER BY i % 4 RETURN valueType(v), CASE WHEN i < 12 THEN v "
      "END",
      "Sort", 3);
}

TEST_F(Spill, SharedValuesAreNotWrittenForEachRow) {
  for (const char* value :
       {"[y IN range(1, 5000) | y]", "range(1, 20000)", "reduce(s = [1], y IN range(1, 60) | [s, s])"}) {
    use({.test_rows = 500});
    const auto answer = database_.run(std::string("WITH ") + value +
                                      " AS l UNWIND range(1, 2000) AS x WITH l, x ORDER BY -x RETURN sum(size(l) + x)");
    ASSERT_TRUE(answer.ok()) << answer.error().message;
    EXPECT_THAT(database_.options().spill->written_bytes(), testing::AllOf(testing::Gt(0u), testing::Lt(200'000u)))
        << value;
  }
}

TEST_F(Spill, WhatFitsWritesNothing) {
  use({}, 32 << 20);
  ASSERT_TRUE(database_.run(kLargeSort).ok());
  EXPECT_EQ(database_.options().spill->written_bytes(), 0u);
}

TEST_F(Spill, RefusalsNameTheirCauseAndLeaveNoFile) {
  use({.limit_bytes = 1 << 20});
  expect_refusal(kLargeSort, ErrorCode::kQueryMemory, "1 MiB (temp_limit_mb)");
  expect_refusal("UNWIND range(1, 300000) AS x RETURN collect(x)", ErrorCode::kQueryMemory, "query_memory_mb");

  struct NearlyFull final : env::DiskMeter {
    Result<env::DiskSpace> space(const std::string&) override { return env::DiskSpace{90 << 20, 1000 << 20}; }
  } disk;
  use({.disk = &disk});
  expect_refusal(kLargeSort, ErrorCode::kQueryMemory, "(temp_directory) is nearly full");

  use({});
  database_.options().brief = true;
  expect_refusal(kLargeSort, ErrorCode::kTimeout, "");
  EXPECT_EQ(database_.options().spill->written_bytes(), 0u);
  database_.options().brief = false;

  use_faulty_disk(1000);
  faulty_files_.set_room(300'000);
  expect_refusal(kLargeSort, ErrorCode::kQueryMemory, "(temp_directory) is nearly full");
}

TEST_F(Spill, CancellationLeavesNoFile) {
  struct Canceller final : env::Random {
    uint64_t next() override {
      if (space->written_bytes() > 0) execution->cancel();
      return ++calls * 0x9E3779B97F4A7C15;
    }
    const SpillSpace* space = nullptr;
    Execution* execution = nullptr;
    uint64_t calls = 0;
  } random;
  use({});
  auto execution = start("UNWIND range(1, 1000000000) AS x RETURN x ORDER BY rand()", &random);
  random.space = database_.options().spill;
  random.execution = execution.get();
  bool done = false;
  EXPECT_EQ(execution->next(1, &done).error().code, ErrorCode::kCancelled);
  EXPECT_EQ(files().size(), 1u);
  execution = nullptr;
  EXPECT_EQ(files(), std::vector<std::string>());
}

TEST_F(Spill, ADamagedFileIsAnError) {
  env::KernelRandom random;
  use_faulty_disk(2500);
  const auto execution = start("UNWIND range(1, 5000) AS x RETURN x ORDER BY x + 1", &random);
  bool done = false;
  ASSERT_TRUE(execution->next(1, &done).ok());
  const std::string path = directory_ + "/" + files().at(0);
  for (uint64_t offset = 0; offset < faulty_files_.file_size(path); offset += 100)
    faulty_files_.flip_byte(path, offset);
  const Result<RowBatch> rest = execution->next(10'000, &done);
  ASSERT_FALSE(rest.ok());
  EXPECT_THAT(rest.error().message, HasSubstr("damaged"));
}

TEST_F(Spill, OnlyLeftoversAreRemoved) {
  faulty_files_.put(directory_ + "/graft-spill-1", "rows");
  faulty_files_.put(directory_ + "/notes", "someone's");
  use_faulty_disk(50'000);
  ASSERT_TRUE(database_.run(kLargeSort).ok());  // takes another name
  EXPECT_EQ(files().size(), 2u);
  database_.options().spill->remove_leftovers();
  EXPECT_EQ(files(), std::vector<std::string>{"notes"});
}

TEST(SpillSpace, HasAReserveForDatabasesThatHoldLittle) {
  MemoryFileSystem files(512, 8 << 20);
  SpillSpace space(files, {.directory = "temp", .limit_bytes = 1600});
  SpillSpace::File loud(space, {"loud"}), calm(space, {"calm"});
  ASSERT_TRUE(loud.append(std::string(1600, 'a')).ok());
  EXPECT_FALSE(SpillSpace::File(space, {"loud"}).append("a").ok());
  EXPECT_TRUE(calm.append(std::string(100, 'a')).ok());
  EXPECT_FALSE(SpillSpace::File(space, {"calm"}).append(std::string(100, 'a')).ok());
  SpillSpace::File third(space, {"third"});
  EXPECT_TRUE(third.append(std::string(100, 'a')).ok());
  EXPECT_FALSE(SpillSpace::File(space, {"fourth"}).append("a").ok());
  EXPECT_EQ(space.used_bytes(), 1800u);
}

}  // namespace
}  // namespace graft::cypher
