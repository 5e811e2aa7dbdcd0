#include <gtest/gtest.h>

#include "base/codec.h"
#include "graph/access/access_rights.h"
#include "testing/test_graph.h"

namespace graft::graph {
namespace {

TEST(Access, AnAdministratorIsStoredAsOlderProgramsReadIt) {
  std::string oldest;
  ByteWriter writer(&oldest);
  writer.u8(1);
  writer.u8(1);
  writer.bytes("hash");
  const UserRecord admin{.password_hash = "hash", .roles = {"admin"}};
  EXPECT_EQ(encode_user(admin), oldest);
  EXPECT_EQ(decode_user(oldest), admin);
}

TEST(Access, RecordsComeBackAsTheyWere) {
  const UserRecord user{"hash", true, true, "default", "who counts", {"a", "b"}};
  EXPECT_EQ(decode_user(encode_user(user)), user);
  EXPECT_EQ(decode_user(encode_user(user).substr(1)), std::nullopt);
  TestGraph graph;
  const RoleRecord role{
      "text", true, {{true, false, PrivilegeAction::kRead, EntityKind::kRelationship, "*", "T", "x"}}};
  auto t = graph.begin();
  t->set_system_record(role_key("r"), encode_role(role));
  t->set_system_record(role_key("reader"), dropped_role());
  EXPECT_EQ(find_role(t->view(), "r"), role);
  EXPECT_EQ(find_role(t->view(), "reader"), std::nullopt);
  EXPECT_EQ(all_roles(t->view()).size(), 6u);
}

TEST(Access, OnlyWhoMayDoEverythingIsUnlimited) {
  TestGraph graph;
  auto t = graph.begin();
  for (std::string_view role : {"reader", "editor", "publisher", "architect", "admin"})
    t->set_system_record(user_key(role), encode_user({.password_hash = "x", .roles = {std::string(role)}}));
  for (std::string_view role : {"reader", "editor", "publisher", "architect", "admin"}) {
    const AccessRights rights(t->view(), std::string(role));
    EXPECT_EQ(rights.unlimited(), role == "admin") << role;
    EXPECT_EQ(rights.read_access(), nullptr) << role;
  }
  const AccessRights nobody(t->view(), "nobody");
  EXPECT_FALSE(nobody.is_active());
  EXPECT_FALSE(nobody.check_access().ok());
  EXPECT_NE(nobody.read_access(), nullptr);
}

TEST(Access, RightsAreOutOfDateAfterAChange) {
  TestGraph graph;
  const AccessRights before(graph.view(), "ann");
  EXPECT_TRUE(before.hold_in(graph.view()));
  auto t = graph.begin();
  t->set_system_record(user_key("ann"), encode_user({.password_hash = "x"}));
  graph.commit(std::move(t));
  EXPECT_FALSE(before.hold_in(graph.view()));
}

// DENY overrides any GRANT; DENY MATCH of one property hides no element.
TEST(Access, RulesForReading) {
  const std::vector<Privilege> privileges = {
      {.action = PrivilegeAction::kMatch, .element = "A"},
      {.deny = true, .action = PrivilegeAction::kMatch, .element = "A", .detail = "x"},
      {.deny = true, .action = PrivilegeAction::kTraverse, .element = "B"},
      {.action = PrivilegeAction::kWrite}};
  const AccessRules expected = {{false, AccessAction::kTraverse, EntityKind::kNode, "A", ""},
                                {false, AccessAction::kRead, EntityKind::kNode, "A", ""},
                                {true, AccessAction::kRead, EntityKind::kNode, "A", "x"},
                                {true, AccessAction::kTraverse, EntityKind::kNode, "B", ""}};
  EXPECT_EQ(read_rules(privileges), expected);
}

TEST(Access, Patterns) {
  EXPECT_TRUE(matches_pattern("db.index.fulltext.drop", "db.index.*"));
  EXPECT_TRUE(matches_pattern("db.labels", "db.l?be*s"));
  EXPECT_TRUE(matches_pattern("db.labels", "*"));
  EXPECT_FALSE(matches_pattern("db.labels", "db.label"));
  EXPECT_FALSE(matches_pattern("db.labels", "*.types"));
}

}  // namespace
}  // namespace graft::graph
