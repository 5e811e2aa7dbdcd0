#include "tools/import/graph_digest.h"

#include <gtest/gtest.h>

#include "tools/export/schema_rules.h"

namespace graft::tools {
namespace {

struct DigestedRoad {
  graph::NodeId start, end;
  graph::Value km;
};

GraphDigest digest_of_roads(const std::vector<DigestedRoad>& roads) {
  GraphDigest digest;
  for (const auto& [start, end, km] : roads) {
    const ImportBatch batch{.keys = std::make_shared<std::vector<std::string>>(1, "km"),
                            .names = {{"ROAD"}},
                            .rows = {{.value_count = 1, .start = start, .end = end}},
                            .values = {km},
                            .value_keys = {0}};
    digest.add({graph::EntityKind::kRelationship, batch});
  }
  return digest;
}

TEST(GraphDigest, IgnoresOrderAndNamesWhatDiffers) {
  using Lines = std::vector<std::string>;
  const graph::Value one = graph::Value::integer(1), two = graph::Value::integer(2);
  const auto against = [&](const std::vector<DigestedRoad>& copy) {
    return digest_of_roads({{0, 1, one}, {1, 2, two}}).differences(digest_of_roads(copy));
  };
  const std::string other_roads = "relationships :`ROAD`: as many, but not the same";
  EXPECT_EQ(against({{1, 2, two}, {0, 1, one}}), Lines{});
  EXPECT_EQ(against({{1, 0, one}, {1, 2, two}}), Lines{other_roads});
  EXPECT_EQ(against({{0, 1, two}, {1, 2, one}}), Lines{other_roads});
  EXPECT_EQ(against({{0, 1, graph::Value::floating(1)}, {1, 2, two}}),
            (Lines{"property `km` of relationships: as many, but not the same", other_roads}));
  EXPECT_EQ(against({}).at(1), "relationships :`ROAD`: 2 in the source, 0 in the copy");
}

TEST(SchemaRule, ACopyMayAddSettingsButNotLoseOrChangeOne) {
  const auto with = [](const char* name) { return SchemaRule{.settings = {{"analyzer", graph::Value::string(name)}}}; };
  EXPECT_TRUE(SchemaRule().is_met_by(with("english")));
  EXPECT_FALSE(with("english").is_met_by({}));
  EXPECT_FALSE(with("english").is_met_by(with("german")));
  EXPECT_FALSE(SchemaRule().is_met_by({.definition = "another"}));
}

}  // namespace
}  // namespace graft::tools
