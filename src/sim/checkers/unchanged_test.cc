#include "sim/checkers/unchanged.h"

#include <gmock/gmock.h>

#include "testing/test_graph.h"

namespace graft::sim {
namespace {

TEST(StateSummary, NoticesDataSchemaAndRecords) {
  graph::TestGraph graph;
  const auto change_by = [&](const std::function<void(graph::GraphTransaction&)>& work) {
    const StateSummary before(graph.view());
    auto transaction = graph.begin();
    work(*transaction);
    graph.commit(std::move(transaction));
    return before.change_in(StateSummary(graph.view())).value_or("none");
  };
  using ::testing::HasSubstr;
  EXPECT_THAT(change_by([](auto& t) { ASSERT_TRUE(t.create_node({}, {}).ok()); }), HasSubstr("root 0 was"));
  EXPECT_THAT(change_by([](auto& t) {
                graph::IndexDefinition index;
                index.name = "mine";
                index.labels_or_types = {t.label("L")};
                index.keys = {t.property_key("k")};
                ASSERT_TRUE(t.create_index(index).ok());
              }),
              HasSubstr("index mine"));
  EXPECT_EQ(change_by([](auto& t) { t.set_system_record("user/ann", "x"); }), "the record user/ann is new");
  EXPECT_EQ(change_by([](auto& t) { t.set_system_record("user/ann", ""); }), "the record user/ann is gone");
  EXPECT_EQ(change_by([](auto& t) { t.set_system_record("cluster/member/1", "x"); }), "none");
  EXPECT_EQ(change_by([](auto& t) { t.set_system_record("cluster/lessons", "x"); }), "none");
}

}  // namespace
}  // namespace graft::sim
