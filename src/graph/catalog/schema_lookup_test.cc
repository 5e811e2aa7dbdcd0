#include "graph/catalog/schema_lookup.h"

#include "graph/write/test_model.h"

namespace graft::graph {
namespace {

std::vector<std::string> names_of_indexes(std::span<const IndexDefinition* const> indexes) {
  std::vector<std::string> names;
  for (const IndexDefinition* index : indexes) names.push_back(index->name);
  return names;
}

TEST(SchemaLookup, FindsWhatConcernsALabelAndKeyAndFollowsChanges) {
  using Names = std::vector<std::string>;
  constexpr EntityKind kNode = EntityKind::kNode;
  TestGraph graph;
  auto t = graph.begin();
  const LabelId a = t->label("A"), b = t->label("B");
  const PropertyKeyId x = t->property_key("x"), y = t->property_key("y");
  const auto lookup = [&]() -> const SchemaLookup& { return t->view().catalog_data().lookup(); };
  ASSERT_TRUE(t->create_index({.name = "bx", .labels_or_types = {b}, .keys = {x}}).ok());
  ASSERT_TRUE(t->create_index({.name = "axy", .labels_or_types = {a}, .keys = {x, y}}).ok());
  ASSERT_TRUE(t->create_index({.name = "ay", .labels_or_types = {a}, .keys = {y}}).ok());
  EXPECT_EQ(names_of_indexes(lookup().indexes_on(kNode, a, x)), Names({"axy"}));
  EXPECT_EQ(names_of_indexes(lookup().indexes_on(kNode, a, y)), Names({"axy", "ay"}));
  EXPECT_EQ(names_of_indexes(t->view().catalog().indexes_on(kNode, {a, b, a})), Names({"bx", "axy", "ay"}));
  EXPECT_TRUE(lookup().indexes_on(EntityKind::kRelationship, a).empty());
  EXPECT_FALSE(lookup().is_indexed(EntityKind::kRelationship, x));

  const GraphTransaction::Savepoint savepoint = t->savepoint();
  ASSERT_TRUE(t->drop_index("axy").ok());
  ASSERT_TRUE(
      t->create_constraint({.name = "c", .kind = ConstraintKind::kExists, .label_or_type = b, .keys = {y}}).ok());
  EXPECT_TRUE(lookup().indexes_on(kNode, a, x).empty());
  EXPECT_EQ(lookup().constraints_on(kNode, b).size(), 1u);
  EXPECT_TRUE(lookup().checks_presence(kNode));
  t->rollback_to(savepoint);
  EXPECT_EQ(names_of_indexes(lookup().indexes_on(kNode, a, x)), Names({"axy"}));
  EXPECT_FALSE(lookup().checks_presence(kNode));
}

}  // namespace
}  // namespace graft::graph
