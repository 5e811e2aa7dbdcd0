// Compares IN by hash with IN by comparison, and reduce() in place with separate steps.

#include "cypher/functions/repeated_search.h"

#include <gtest/gtest.h>

#include <limits>
#include <random>

#include "cypher/functions/operators.h"
#include "cypher/test_database.h"

namespace graft::cypher {
namespace {

using graph::List;
using graph::Map;
using graph::Value;

class RandomValues {
 public:
  explicit RandomValues(uint32_t seed) : random_(seed) {}
  int below(int n) { return std::uniform_int_distribution<int>(0, n - 1)(random_); }

  // Few different values, so that many are equal.
  Value any(int depth = 2) {
    constexpr double kNan = std::numeric_limits<double>::quiet_NaN(),
                     kInfinity = std::numeric_limits<double>::infinity();
    static const double kFloats[] = {0.0, -0.0, 1.0, 1.5, kNan, kInfinity, 9007199254740992.0, 9223372036854775808.0};
    static const int64_t kIntegers[] = {0, 1, 2, 9007199254740993, 9007199254740992, INT64_MAX, INT64_MIN};
    switch (below(depth > 0 ? 17 : 14)) {
      case 0: return {};
      case 1: return Value::boolean(below(2) == 0);
      case 2:
      case 3: return Value::integer(kIntegers[below(7)]);
      case 4:
      case 5: return Value::floating(kFloats[below(8)]);
      case 6: return Value::string(below(2) == 0 ? "1" : "");
      case 7: return Value::date({below(2)});
      case 8: return Value::duration({below(2), below(2) * int64_t{30}, 0, 0});
      case 9: return Value::date_time({below(2), 0, below(2) * 3600, below(2) == 0 ? "" : "Europe/Paris"});
      case 10: return Value::time({below(2) * 3'600'000'000'000, below(2) * 3600});
      case 11: return Value::point({below(2) == 0 ? 7203u : 9157u, kFloats[below(5)], 1, 0});
      case 12: return Value::node(static_cast<uint64_t>(below(3)));
      case 13: return Value::relationship(static_cast<uint64_t>(below(3)));
      case 14: {
        Map map;
        if (below(2) == 0) map.emplace_back("a", any(depth - 1));
        if (below(2) == 0) map.emplace_back("b", any(depth - 1));
        if (below(2) == 0) std::reverse(map.begin(), map.end());
        return Value::map(std::move(map));
      }
      default: return Value::list(list(below(4), depth - 1));
    }
  }
  List list(int size, int depth = 2) {
    List out;
    for (int i = 0; i < size; ++i) out.push_back(any(depth));
    return out;
  }

 private:
  std::mt19937 random_;
};

TEST(RepeatedSearch, InByHashSaysWhatComparingSays) {
  QueryContext context(nullptr, nullptr, {});
  int answers[3] = {};
  for (uint32_t seed = 1; seed <= 2000; ++seed) {
    RandomValues random(seed);
    List items = random.list(random.below(12), 2);
    while (items.size() < 16 && seed % 2 == 0) items.push_back(Value::string("filler"));  // long enough for an index
    const Value list = Value::list(items);
    ListSearch search(context);
    ItemSet set(context);
    set.follow(items);
    for (int i = 0; i < 30; ++i) {
      const Value item = items.empty() || random.below(3) > 0
                             ? random.any()
                             : items[static_cast<size_t>(random.below(static_cast<int>(items.size())))];
      const Value wanted = in_list(context, item, list);
      ASSERT_TRUE(identical(search.contains(item, list), wanted)) << to_text(item) << " IN " << to_text(list);
      ASSERT_TRUE(identical(set.contains(item, items), wanted)) << to_text(item) << " IN " << to_text(list);
      ++answers[wanted.is_null() ? 2 : wanted.as_boolean() ? 1 : 0];
    }
  }
  for (int n : answers) EXPECT_GT(n, 5000);
}

TEST(RepeatedSearch, AListThatGrowsIsFollowed) {
  QueryContext context(nullptr, nullptr, {});
  RandomValues random(7);
  List items;
  ItemSet set(context);
  for (int i = 0; i < 300; ++i) {
    items.push_back(random.any());
    set.follow(items);
    const Value item = random.any();
    ASSERT_TRUE(identical(set.contains(item, items), in_items(context, item, items))) << to_text(item);
  }
}

TEST(RepeatedSearch, MapsAreLookedUpByHash) {
  MapSearch search;
  for (int size : {0, 3, 16, 500}) {
    Map entries;
    for (int i = 0; i < size; ++i) entries.emplace_back(std::to_string(i), i % 7 == 0 ? Value() : Value::integer(i));
    const Value map = Value::map(entries);
    for (int i = 0; i < size + 5; ++i) {
      const Value* wanted = map.find(std::to_string(i));
      EXPECT_TRUE(identical(search.find(map, std::to_string(i)), wanted == nullptr ? Value() : *wanted));
    }
  }
}

// Steps of a reduce() with a body that reads the accumulator in many places.
class RandomSteps {
 public:
  explicit RandomSteps(uint32_t seed) : values_(seed) {}
  std::string initial() { return pick({"[]", "[0]", "''", "'a'", "{l: [], s: '', n: 0}", "0", "null"}); }
  std::string step(int depth = 2) {
    if (depth == 0) return pick({"acc", "acc", "x", "[x]", "acc.l", "acc.s", "acc.n", "'t'", "[]"});
    const std::string a = step(depth - 1), b = step(depth - 1);
    switch (values_.below(10)) {
      case 0: return "acc";
      case 1:
      case 2:
      case 3: return a + " + " + b;
      case 4: return "x + acc";
      case 5: return "CASE WHEN " + condition() + " THEN " + a + " ELSE " + b + " END";
      case 6: return "CASE x WHEN 1 THEN " + a + " WHEN 2 THEN " + b + " END";
      case 7: return "{l: " + a + ", s: " + b + ", n: acc.n}";
      case 8: return "[" + a + ", " + b + "]";
      default: return "acc + " + a;
    }
  }

 private:
  std::string condition() {
    return pick({"x = 2", "x IN acc", "NOT x IN acc", "size(acc) < 3", "acc = []", "x IN acc.l", "acc.n > 0"});
  }
  std::string pick(const std::vector<std::string>& from) {
    return from[static_cast<size_t>(values_.below(static_cast<int>(from.size())))];
  }
  RandomValues values_;
};

TEST(Reduce, GivesWhatItsStepsGiveOneAfterAnother) {
  InProcessDatabase database;
  int same = 0;
  for (uint32_t seed = 1; seed <= 1500; ++seed) {
    RandomSteps random(seed);
    const std::string initial = random.initial(), step = random.step();
    const List items = {
        Value::integer(1), Value::integer(2), Value::string("x"), Value::integer(2), Value::list({Value::integer(3)}),
        Value::integer(1)};
    const auto at_once = database.run("WITH $initial AS i RETURN reduce(acc = i, x IN $items | " + step + ") AS r",
                                      {{"initial", database.value(initial)}, {"items", Value::list(items)}});
    // A parameter must not be changed in place
    Result<QueryAnswer> singly = database.run("RETURN " + initial + " AS r");
    for (const Value& item : items) {
      if (!singly.ok()) break;
      const Value acc = singly->rows.at(0).at(0);
      singly = database.run("WITH $acc AS acc, $x AS x RETURN " + step + " AS r", {{"acc", acc}, {"x", item}});
    }
    ASSERT_EQ(at_once.ok(), singly.ok()) << initial << " | " << step << "\n"
                                         << (at_once.ok() ? singly.error().message : at_once.error().message);
    if (!singly.ok()) continue;
    ASSERT_TRUE(identical(at_once->rows.at(0).at(0), singly->rows.at(0).at(0))) << initial << " | " << step << "\n"
                                                                                << to_text(at_once->rows[0][0]) << "\n"
                                                                                << to_text(singly->rows[0][0]);
    ++same;
  }
  EXPECT_GT(same, 400);
}

}  // namespace
}  // namespace graft::cypher
