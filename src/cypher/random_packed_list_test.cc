// No statement can tell a packed list from any other list, nor a vector that is read in place from a copy.
//
// GRAFT_PACKED_ROUNDS sets the number of rounds, GRAFT_PACKED_SEED the first seed.

#include <absl/strings/str_replace.h>
#include <gtest/gtest.h>

#include <cmath>
#include <random>

#include "cypher/procedures/registry.h"
#include "cypher/test_database.h"
#include "env/posix/thread_runner.h"
#include "graph/pages/stored_value.h"
#include "graph/value/nested_value.h"
#include "graph/value/number_array.h"
#include "testing/setting.h"

namespace graft::cypher {
namespace {

using graph::Value;

class RandomPackedLists : public testing::Test {
 protected:
  struct Forms {
    Value boxed, packed;
  };

  // Mostly floats, but also empty lists and lists with an integer or a null, which stay boxed.
  graph::List random_numbers(size_t size) {
    constexpr double kOdd[] = {NAN, -0.0, 0.0, 1.0, INFINITY, 1e300, 1e-30};
    const bool is_narrow = random_() % 2 == 0, has_odd = random_() % 3 == 0;
    graph::List items(size);
    for (Value& item : items) {
      const double number = std::uniform_real_distribution<double>(-2, 2)(random_);
      item = Value::floating(has_odd && random_() % size == 0 ? kOdd[random_() % std::size(kOdd)]
                             : is_narrow                      ? static_cast<float>(number)
                                                              : number);
    }
    if (size != 0 && random_() % 6 == 0) items[random_() % size] = random_() % 4 == 0 ? Value() : Value::integer(1);
    return items;
  }

  // The packed form is also a slice, or has the width that the pages choose.
  Forms random_forms(size_t size) {
    graph::List items = random_numbers(size);
    const Value boxed = Value::list(items);
    if (random_() % 2 == 0) {
      std::string stored;
      graph::encode_stored(boxed, true, &stored);
      return {boxed, graph::StoredValue{stored}.decode()};
    }
    items.insert(items.begin(), Value::floating(7));
    return {boxed, graph::packed_if_floats(items).slice(1, size + 1)};
  }

  size_t random_size() { return std::array<size_t, 7>{0, 1, 2, 3, 17, 70, 130}[random_() % 7]; }

  std::string outcome(const std::string& text, const Parameters& parameters) {
    const Result<QueryAnswer> answer = database_.run(text, parameters);
    if (!answer.ok()) return "error: " + answer.error().message;
    std::string bytes = "rows:";
    for (const std::vector<Value>& row : answer->rows) bytes += graph::to_text(Value::list(row));
    return bytes;
  }

  void expect_same_outcome(const std::string& text) {
    const size_t size = random_size();
    const Forms a = random_forms(size), b = random_() % 4 == 0 ? a : random_forms(random_() % 4 == 0 ? 2 : size);
    const std::string wanted = outcome(text, {{"a", a.boxed}, {"b", b.boxed}});
    answered_ += wanted.starts_with("rows:") ? 1 : 0;
    for (const Value& second : {b.packed, b.boxed}) {
      ASSERT_EQ(outcome(text, {{"a", a.packed}, {"b", second}}), wanted) << text << "\n"
                                                                         << graph::to_text(a.boxed) << "\n"
                                                                         << graph::to_text(b.boxed);
    }
  }

  void for_each_seed(uint32_t times, const std::function<void()>& round) {
    for (uint32_t seed = first_; seed < first_ + times * rounds_ && !HasFailure(); ++seed) {
      SCOPED_TRACE("seed " + std::to_string(seed));
      random_.seed(seed);
      round();
    }
  }

  const uint32_t first_ = test_setting("GRAFT_PACKED_SEED", 1U), rounds_ = test_setting("GRAFT_PACKED_ROUNDS", 4U);
  std::mt19937_64 random_;
  InProcessDatabase database_;
  uint32_t answered_ = 0;
};

TEST_F(RandomPackedLists, HaveTheSameBytesHashesAndSizes) {
  const auto traits = [](const Value& list) {
    std::string encoded, key, stored;
    graph::encode_value(list, &encoded);
    graph::encode_index_key(list, &key);
    graph::encode_stored(list, true, &stored);
    return std::tuple(encoded, key, stored, graph::hash_equivalent(list), list.heap_bytes(), list.depth(),
                      graph::is_plain(list), graph::stored_size(Value::list({list, Value()})).value());
  };
  for_each_seed(200, [&] {
    const Forms list = random_forms(random_size());
    answered_ += list.packed.is_packed() ? 1 : 0;
    ASSERT_EQ(traits(list.packed), traits(list.boxed)) << graph::to_text(list.boxed);
    ASSERT_TRUE(graph::identical(list.packed, list.boxed));
  });
  EXPECT_GT(answered_, 100 * rounds_);
}

TEST_F(RandomPackedLists, GiveTheSameUnderEveryFunction) {
  for_each_seed(1, [&] {
    for (const FunctionInfo* function : database_.procedures()->functions()) {
      if (function->effects.stability != Stability::kForever && !function->aggregating) continue;
      const size_t count = static_cast<size_t>(std::max(function->min_args, function->max_args == 0 ? 0 : 1));
      std::string arguments;
      for (size_t i = 0; i < count; ++i) {
        const TypeMask types = i < function->argument_types.size() ? function->argument_types[i] : kAnyMask;
        arguments += i == 0 ? "" : ", ";
        arguments += (types & kListMask) != 0 ? (i == 0 ? "a" : "b") : (types & kStringMask) != 0 ? "'x'" : "1";
      }
      expect_same_outcome("UNWIND [$a, $b, $a] AS a WITH a, $b AS b RETURN " + function->name + "(" + arguments + ")");
    }
  });
  EXPECT_GT(answered_, 100 * rounds_);
}

TEST_F(RandomPackedLists, GiveTheSameUnderEveryOperator) {
  const char* const statements[] = {
      "RETURN $a = $b, $a <> $b, $a < $b, $a >= $b, $a = $a, [$a] = [$b], {k: $a} = {k: $b}, $a IS NULL",
      "RETURN $a + $b, $a + 1, 1.5 + $a, $a || $b, $a + [], $a + null",
      "RETURN $a[0], $a[-1], $a[200], $a[1..], $a[..-1], $a[1..][1..100], $a[2..1], $a[1..] + 2, tail(tail($a))",
      "RETURN $b[0] IN $a, 1 IN $a, 0 IN $a, null IN $a, $a IN [$b, 1], $a IN $b",
      "RETURN $a IS :: LIST<FLOAT>, $a IS :: LIST<FLOAT NOT NULL>, $a IS :: LIST<INTEGER>, $a IS :: LIST<ANY>",
      "RETURN [x IN $a WHERE x > 0 | x * 2], all(x IN $a WHERE x < 1), reduce(s = $b, x IN $a | tail(s) + x)",
      "RETURN CASE $a WHEN $b THEN 1 ELSE 2 END, vector($a, size($a), FLOAT32)",
      "UNWIND [$a, $b, $a, [1]] AS l RETURN DISTINCT l ORDER BY l",
      "UNWIND [$a, $b, $a] AS l UNWIND l AS x RETURN l, count(*), min(x), collect(x)",
      "CREATE (n:K {v: $a}) WITH n MATCH (m:K {v: $b}) WITH n, count(m) AS c, n.v AS v DELETE n RETURN c, v",
      "MERGE (n:K {v: $a}) SET n.w = $b, n.v = n.v + n.w WITH n, properties(n) AS p DELETE n RETURN p",
      "CREATE (n) WITH n CALL db.create.setNodeVectorProperty(n, 'v', $a) WITH n, n.v AS v DELETE n RETURN v"};
  ASSERT_TRUE(database_.run("CREATE INDEX FOR (n:K) ON (n.v)").ok());
  for_each_seed(15, [&] {
    for (const char* text : statements) expect_same_outcome(text);
  });
  EXPECT_GT(answered_, 120 * rounds_);
}

TEST_F(RandomPackedLists, ScoreInPlaceAsRowByRow) {
  const char* const calls[] = {"vector.similarity.cosine(X, Y)", "vector.similarity.euclidean(X, Y)",
                               "gds.similarity.cosine(X, Y)",    "gds.similarity.euclidean(X, Y)",
                               "gds.similarity.pearson(X, Y)",   "gds.similarity.euclideanDistance(X, Y)",
                               "vector_distance(X, Y, COSINE)",  "vector_distance(X, Y, HAMMING)",
                               "vector_norm(X, MANHATTAN)",      "size(X) + vector_dimension_count(Y)"};
  for_each_seed(15, [&] {
    const size_t size = 1 + random_size();
    const bool has_vectors = random_() % 2 == 0;
    const auto embedding = [&] {
      const graph::List numbers = random_numbers(random_() % 40 == 0 ? 1 + size : size);
      const Result<Value> vector = graph::make_vector(numbers, static_cast<graph::CoordinateType>(random_() % 6));
      if (has_vectors) return vector.ok() ? *vector : Value();
      return graph::is_plain(Value::list(numbers)) ? Value::list(numbers) : Value();
    };
    const Value all = Value::list({embedding(), embedding(), Value(), embedding()}), probe = embedding();
    ASSERT_TRUE(database_.run("MATCH (n) DELETE n").ok());
    ASSERT_TRUE(database_.run("UNWIND $all AS v CREATE ({v: v})", {{"all", all}}).ok());
    for (const char* call : calls) {
      for (const auto& [x, y] : {std::pair("n.v", "$p"), {"$p", "n.v"}, {"n.v", "m.v"}, {"v", "n.v"}}) {
        const std::string text =
            "MATCH (m), (n) WITH n, m, m.v AS v ORDER BY id(m), id(n) RETURN " +
            absl::StrReplaceAll(
                call, {{"(X", std::string("(") + x}, {"Y)", y + std::string(")")}, {"Y,", y + std::string(",")}});
        database_.options().row_by_row = true;
        const std::string wanted = outcome(text, {{"p", probe}});
        database_.options().row_by_row = false;
        answered_ += wanted.starts_with("rows:") ? 1 : 0;
        ASSERT_EQ(outcome(text, {{"p", probe}}), wanted) << text << "\n" << graph::to_text(all);
      }
    }
  });
  EXPECT_GT(answered_, 300 * rounds_);
}

TEST_F(RandomPackedLists, ALargeScanOfAnIndexGetsHelpAndTheSameScores) {
  env::PosixClock clock;
  env::ThreadRunner helpers("helper", 1);
  env::Processors processors(helpers, clock, {.count = 4, .threads_per_loop = 2, .alone_for = env::Duration(0)});
  ASSERT_TRUE(database_.run("CREATE INDEX FOR (n:E) ON (n.tenant)").ok());
  ASSERT_TRUE(
      database_.run("UNWIND range(1, 200) AS i CREATE (:E {tenant: 1, v: [k IN range(1, 2000) | sin(i * k)]})").ok());
  const std::string text =
      "UNWIND range(1, 40) AS i WITH [k IN range(1, 2000) | cos(i * k)] AS probe MATCH (n:E {tenant: 1}) "
      "RETURN sum(vector.similarity.cosine(n.v, probe))";
  const std::string alone = outcome(text, {});
  ASSERT_TRUE(alone.starts_with("rows:")) << alone;
  database_.options().processors = &processors;
  for (int attempt = 0; attempt < 1000 && processors.items_helped() == 0; ++attempt)
    EXPECT_EQ(outcome(text, {}), alone);
  EXPECT_GT(processors.items_helped(), 0u);
  helpers.stop();
}

}  // namespace
}  // namespace graft::cypher
