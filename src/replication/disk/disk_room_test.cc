#include "replication/disk/disk_room.h"

#include <gtest/gtest.h>

#include "env/posix/file_system.h"
#include "replication/disk/write_admission.h"
#include "replication/snapshot/snapshot_patience.h"
#include "testing/manual_runner.h"
#include "testing/test_directory.h"

namespace graft::replication {
namespace {

using namespace std::chrono_literals;

constexpr uint64_t kMegabyte = 1 << 20;

class SmallDisk final : public env::DiskMeter {
 public:
  Result<env::DiskSpace> space(const std::string&) override { return env::DiskSpace{free, total}; }
  uint64_t free = 1000 * kMegabyte;
  uint64_t total = 10'000 * kMegabyte;
};

class DiskRoomTest : public testing::Test {
 protected:
  uint64_t reserve() {
    auto file = files_.read_file(directory_ + "/reserve");
    return file.ok() ? file->size() : 0;
  }

  env::PosixFileSystem files_;
  const TestDirectory test_directory_;
  const std::string directory_ = test_directory_.path();
  ManualClock clock_;
  SmallDisk disk_;
  DiskRoom room_{files_, &disk_, clock_, directory_, 100'000};
};

TEST_F(DiskRoomTest, IsShortBelowWhatIsNeededAndUntilThereIsAQuarterMore) {
  room_.look(0);
  EXPECT_FALSE(room_.shortage());
  EXPECT_FALSE(room_.tight());
  disk_.free = 100 * kMegabyte;
  room_.look(0);
  EXPECT_FALSE(room_.shortage());
  EXPECT_TRUE(room_.tight());
  room_.look(50 * kMegabyte);  // a checkpoint needs more than what is left
  EXPECT_EQ(*room_.shortage(), "the disk of " + directory_ + " has 100 MB free, 114 MB are needed");
  disk_.free = 70 * kMegabyte;
  room_.look(0);
  EXPECT_TRUE(room_.shortage());
  disk_.free = 90 * kMegabyte;
  room_.look(0);
  EXPECT_FALSE(room_.shortage());
}

TEST_F(DiskRoomTest, ReplacesAReserveOfZerosWhichCompressionWouldUndo) {
  ASSERT_TRUE(env::replace_file(files_, directory_ + "/reserve", std::string(100'000, '\0')).ok());
  room_.look(0);
  EXPECT_EQ(reserve(), 100'000u);
  EXPECT_LT(std::ranges::count(files_.read_file(directory_ + "/reserve").value(), '\0'), 1000);
}

// Writers may be quicker than those who look.
TEST_F(DiskRoomTest, CountsWhatIsWrittenBetweenTwoLooks) {
  disk_.free = 100 * kMegabyte;
  room_.took(90 * kMegabyte);
  EXPECT_FALSE(room_.shortage());  // nobody has looked yet
  room_.look(0);
  room_.took(18 * kMegabyte);  // in the log now, in the page file later
  EXPECT_FALSE(room_.shortage());
  room_.took(kMegabyte);
  EXPECT_EQ(*room_.shortage(), "the disk of " + directory_ + " has 81 MB free, 83 MB are needed");
}

TEST_F(DiskRoomTest, ACommitNeedsRoomForTheWholeCheckpoint) {
  disk_.free = 100 * kMegabyte;
  room_.look(0);
  EXPECT_FALSE(room_.lacks_for_commit(52 * kMegabyte, false));
  EXPECT_TRUE(room_.lacks_for_commit(53 * kMegabyte, false));
  // Another member with this disk could spare 36 MB, and is judged by the same margin.
  EXPECT_EQ(room_.added_by_commit(52 * kMegabyte), 36 * kMegabyte);
  EXPECT_FALSE(room_.lacks_for_commit(68 * kMegabyte, true));
  room_.checkpoint_wrote(kMegabyte);
  EXPECT_TRUE(room_.lacks_for_commit(68 * kMegabyte, true));
}

TEST_F(DiskRoomTest, ReserveIsGivenUpWhenThereIsNoneAndTakenAgain) {
  room_.look(0);
  EXPECT_EQ(reserve(), 100'000u);
  disk_.free = 0;
  room_.look(0);
  EXPECT_EQ(reserve(), 50'000u);
  disk_.free = 70 * kMegabyte;
  room_.look(0);
  EXPECT_EQ(reserve(), 50'000u);
  disk_.free = 1000 * kMegabyte;
  room_.look(0);
  EXPECT_EQ(reserve(), 100'000u);
  room_.ran_out();
  EXPECT_EQ(reserve(), 50'000u);
  room_.look(0);
  EXPECT_TRUE(room_.shortage());
  clock_.now += 4s;
  room_.look(0);
  EXPECT_FALSE(room_.shortage());
}

TEST_F(DiskRoomTest, TellsWhetherASnapshotFits) {
  room_.look(0);
  EXPECT_FALSE(room_.lacks(900 * kMegabyte));
  EXPECT_TRUE(room_.lacks(950 * kMegabyte));
}

TEST(WriteAdmission, NeedsAMajorityWithRoom) {
  WriteAdmission admission;
  auto all = [](raft::MemberId) { return true; };
  auto but_three = [](raft::MemberId id) { return id != 3; };
  const std::vector<raft::MemberId> voters{1, 2, 3};
  EXPECT_FALSE(admission.refusal(voters, but_three, std::nullopt, 1s));
  admission.note_shortage(2, "full", 1s);
  EXPECT_FALSE(admission.refusal(voters, all, std::nullopt, 1s));
  EXPECT_EQ(admission.refusal(voters, but_three, std::nullopt, 1s), "node 2: full");
  EXPECT_EQ(admission.refusal(voters, all, "full too", 1s), "full too");
  EXPECT_FALSE(admission.refusal(voters, but_three, std::nullopt, 10s));  // it has not said so for a while
}

TEST(SnapshotPatience, WaitsTwiceAsLongEachTime) {
  SnapshotPatience patience;
  EXPECT_TRUE(patience.may_offer(2, 0s));
  EXPECT_TRUE(patience.declined(2, 0s));
  EXPECT_FALSE(patience.may_offer(2, 9s));
  EXPECT_TRUE(patience.may_offer(2, 10s));
  EXPECT_FALSE(patience.declined(2, 10s));
  EXPECT_FALSE(patience.may_offer(2, 29s));
  EXPECT_TRUE(patience.may_offer(2, 30s));
  EXPECT_TRUE(patience.may_offer(3, 10s));
  patience.declined(2, 30s);
  patience.forget(2);
  EXPECT_TRUE(patience.may_offer(2, 30s));
}

}  // namespace
}  // namespace graft::replication
