#include <gtest/gtest.h>

#include "graph/pages/column_format.h"
#include "graph/read/property_reader.h"
#include "graph/read/stored_format.h"
#include "testing/test_graph.h"

namespace graft::graph {

namespace {

TEST(DateTimeWords, KeepEveryFieldAndTheOrder) {
  const std::vector<std::pair<DateTime, bool>> ascending = {{{-9'100'000'000, 0, 0, ""}, false},
                                                            {{-9'000'000'000, 0, 0, ""}, true},
                                                            {{-1, 999'999'000, 64'800, ""}, true},
                                                            {{0, 0, -64'800, ""}, true},
                                                            {{0, 0, 0, ""}, true},
                                                            {{0, 0, 0, "Africa/Accra"}, false},
                                                            {{0, 0, 0, "UTC"}, true},
                                                            {{0, 0, 60, ""}, false},
                                                            {{0, 0, 20'700, ""}, true},
                                                            {{0, 1, 0, ""}, false},
                                                            {{0, 1000, 0, ""}, true},
                                                            {{9'000'000'000, 0, 0, ""}, true},
                                                            {{9'100'000'000, 0, 0, ""}, false}};
  std::vector<Value> earlier;
  for (const auto& [time, fits] : ascending) {
    const Value value = Value::date_time(time);
    SCOPED_TRACE(earlier.size());
    EXPECT_EQ(value.fits_word(), fits);
    EXPECT_EQ(value.as_date_time(), time);
    EXPECT_EQ(Value::local_date_time({time.seconds, time.nanos}).as_local_date_time(),
              (LocalDateTime{time.seconds, time.nanos}));
    for (const Value& before : earlier)
      EXPECT_TRUE(compare_order(before, value) < 0 && compare(before, value) == Comparison::kLess &&
                  compare_equal(before, value) == 0);
    earlier.push_back(value);
  }
}

TEST(DateTimeWords, AreStoredFromFormat5OnAndReadFromAllFormats) {
  for (const char format : {'\3', '\4', '\5'}) {
    TestGraph graph;
    auto t = graph.begin();
    t->set_system_record(kClusterFormatKey, std::string(1, format));
    graph.commit(std::move(t));
    t = graph.begin();
    const PropertyKeyId key = t->property_key("at");
    const auto time = [](size_t i) { return Value::date_time({static_cast<int64_t>(i) - 100, 0, 3600, ""}); };
    std::vector<NodeId> ids(300);
    for (size_t i = 0; i < ids.size(); ++i) ids[i] = t->create_node({}, {{key, time(i)}}).value();
    graph.commit(std::move(t));

    const GraphView view = graph.view();
    EXPECT_EQ(
        header_of(view.reader().page(column_table(view.meta().generation, EntityKind::kNode, key), column_page(ids[0])))
                ->variable == 0,
        format == 5);
    std::vector<uint64_t> words(ids.size());
    std::vector<uint8_t> nulls;
    ASSERT_EQ(PropertyReader(view, EntityKind::kNode, key, true).read(ids, words.data(), &nulls), ValueType::kDateTime);
    for (size_t i = 0; i < ids.size(); ++i) ASSERT_EQ(words[i], time(i).word());

    // Values without a word are exceptions at first, and then turn the page into one of cells.
    const Value zoned = Value::date_time({0, 1, 3600, "Europe/Oslo"});
    for (size_t changed = 0; changed < 20; ++changed) {
      t = graph.begin();
      ASSERT_TRUE(t->set_node_property(ids[changed], key, zoned).ok());
      graph.commit(std::move(t));
      for (size_t i = 0; i < ids.size(); ++i)
        ASSERT_TRUE(identical(graph.view().node_property(ids[i], key), i <= changed ? zoned : time(i)));
    }
  }
}

}  // namespace

}  // namespace graft::graph
