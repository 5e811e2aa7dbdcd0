#include "replication/health/quarantine.h"

#include <gtest/gtest.h>

#include "env/crash/crash_record.h"

namespace graft::replication {
namespace {

constexpr env::Duration kCrashTime = std::chrono::hours(1000);

QuarantineEntry crash_of(uint64_t fingerprint, env::Duration time = kCrashTime) {
  return {fingerprint, "ann", "shop", time, 2, "127.0.0.1:5"};
}

TEST(Quarantine, RefusesOneCombinationUntilItExpires) {
  Quarantine quarantine;
  quarantine.merge({crash_of(7)}, kCrashTime + std::chrono::minutes(59));
  EXPECT_TRUE(quarantine.find(7, "ann", "shop"));
  EXPECT_FALSE(quarantine.find(8, "ann", "shop") || quarantine.find(7, "bo", "shop") || quarantine.find(7, "ann", "x"));
  quarantine.merge({crash_of(7), crash_of(8, env::Duration::max())}, kCrashTime + std::chrono::minutes(60));
  EXPECT_TRUE(quarantine.empty());
}

TEST(Quarantine, AClearanceOverridesItsCrashButNoLaterCrash) {
  QuarantineEntry cleared = crash_of(7);
  cleared.cleared = true;
  Quarantine quarantine;
  quarantine.merge({crash_of(7), cleared, crash_of(7)}, kCrashTime);
  EXPECT_FALSE(quarantine.find(7, "ann", "shop"));
  quarantine.merge({crash_of(7, kCrashTime + std::chrono::seconds(1)), cleared}, kCrashTime);
  EXPECT_TRUE(quarantine.find(7, "ann", "shop"));
}

TEST(Quarantine, CrashesInTwoDatabasesCoverAllUntilTheyAreCleared) {
  QuarantineEntry second = crash_of(7, kCrashTime + std::chrono::seconds(1));
  second.database = "mail";
  Quarantine quarantine, reversed;
  quarantine.merge({crash_of(7), second}, kCrashTime);
  reversed.merge({second}, kCrashTime);
  reversed.merge({crash_of(7)}, kCrashTime);
  EXPECT_EQ(quarantine.entries(), reversed.entries());
  EXPECT_TRUE(quarantine.find(7, "ann", "x"));
  EXPECT_FALSE(quarantine.find(7, "bo", "x"));

  std::vector<QuarantineEntry> listed = quarantine.in_force();
  ASSERT_EQ(listed.size(), 1U);
  listed[0].cleared = true;
  quarantine.merge(listed, kCrashTime);
  quarantine.merge(reversed.entries(), kCrashTime);
  EXPECT_TRUE(quarantine.in_force().empty());

  quarantine.merge({crash_of(7, kCrashTime + std::chrono::seconds(2))}, kCrashTime);
  EXPECT_TRUE(quarantine.find(7, "ann", "shop"));
  EXPECT_FALSE(quarantine.find(7, "ann", "mail"));
}

TEST(Quarantine, CrashesAsTwoImpersonatedUsersCoverTheLogin) {
  QuarantineEntry first = crash_of(7), second = crash_of(7, kCrashTime + std::chrono::seconds(1));
  first.client = impersonating_client("app", "127.0.0.1:5");
  second.client = impersonating_client("app", "127.0.0.1:6");
  second.user = "bo";
  Quarantine quarantine;
  quarantine.merge({first}, kCrashTime);
  EXPECT_FALSE(quarantine.find(7, "app", "shop"));
  quarantine.merge({second}, kCrashTime);
  EXPECT_TRUE(quarantine.find(7, "app", "mail") && quarantine.find(7, "ann", "shop"));
  EXPECT_FALSE(quarantine.find(7, "cy", "shop") || quarantine.find(7, "ann", "mail"));

  std::vector<QuarantineEntry> listed = quarantine.in_force();
  for (QuarantineEntry& entry : listed) entry.cleared = true;
  quarantine.merge(listed, kCrashTime);
  EXPECT_TRUE(quarantine.in_force().empty());
}

TEST(Quarantine, KeepsTheNewestEntries) {
  Quarantine quarantine;
  for (int i = 0; i < 100; ++i) quarantine.merge({crash_of(i, kCrashTime - env::Duration(i))}, kCrashTime);
  EXPECT_EQ(quarantine.entries().size(), Quarantine::kMaxEntries);
  EXPECT_TRUE(quarantine.find(0, "ann", "shop"));
}

TEST(Quarantine, IgnoresDamagedBytes) {
  const std::string list = encode_quarantine({crash_of(7)});
  EXPECT_EQ(decode_quarantine(list), std::vector{crash_of(7)});
  const env::CrashRecord record = env::CrashRecord::of({"RETURN 1", 7, std::string(500, 'a')}, kCrashTime);
  const std::string file(reinterpret_cast<const char*>(&record), sizeof record);
  EXPECT_TRUE(env::CrashRecord::decode(file));
  const auto flipped = [](std::string bytes, size_t at) {
    bytes[at] ^= 1;
    return bytes;
  };
  for (size_t at = 0; at < list.size(); ++at) EXPECT_TRUE(decode_quarantine(flipped(list, at)).empty());
  for (size_t at = 0; at < file.size(); ++at) EXPECT_FALSE(env::CrashRecord::decode(flipped(file, at)));
}

}  // namespace
}  // namespace graft::replication
