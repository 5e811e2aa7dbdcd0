#include "server/http/user_entries.h"

#include <gtest/gtest.h>

namespace graft::server {
namespace {

TEST(UserEntries, AUserDisplacesOnlyOwnEntriesOrThoseOfALargerUser) {
  UserEntries<int> entries(3, 5);
  entries.add("ann", "ann's", 0, env::Duration(0));
  for (int i = 1; i <= 100; ++i) entries.add(i % 2 == 0 ? "bob" : "cy", std::to_string(i), i, env::Duration(i));
  int kept = 0;
  for (int i = 1; i <= 100; ++i) kept += entries.find(std::to_string(i)) != nullptr ? 1 : 0;
  EXPECT_EQ(kept, 4);
  EXPECT_NE(entries.find("ann's"), nullptr);
  EXPECT_EQ(*entries.newest_of("bob"), 100);
}

TEST(UserEntries, EqualKeysAreTakenInOrderAndOldEntriesExpire) {
  UserEntries<int> entries(3, 10);
  for (int i = 1; i <= 4; ++i) entries.add("ann", "key", i, env::Duration(i));
  EXPECT_EQ(*entries.find("key"), 2);
  entries.erase("key");
  EXPECT_EQ(*entries.find("key"), 3);
  entries.sweep(env::Duration(3), [](int) { return false; });
  EXPECT_EQ(*entries.find("key"), 4);
  entries.sweep(env::Duration(3), [](int) { return true; });
  EXPECT_TRUE(entries.empty());
}

}  // namespace
}  // namespace graft::server
