#include "replication/recovery/start_file.h"

#include <gtest/gtest.h>

#include <filesystem>

#include "env/posix/file_system.h"
#include "testing/test_directory.h"

namespace graft::replication {
namespace {

namespace stdfs = std::filesystem;

class StartFileTest : public ::testing::Test {
 protected:
  void SetUp() override { stdfs::create_directories(root_ / "a"); }

  StartRecord begin(const std::string& directory, uint64_t start, bool has_promised = true) {
    Result<StartFile> file = StartFile::open(fs_, &fs_, (root_ / directory).string());
    EXPECT_TRUE(file.ok());
    EXPECT_TRUE(file->begin(start, has_promised).ok());
    return file->record();
  }
  bool tells_copies() { return !begin("a", 1).identity.empty(); }

  env::PosixFileSystem fs_;
  const TestDirectory directory_;
  const stdfs::path root_ = directory_.path();
};

TEST_F(StartFileTest, KeepsTheNewestStartsFirst) {
  begin("a", 1);
  EXPECT_EQ(begin("a", 2).starts, (std::vector<uint64_t>{2, 1}));
  for (uint64_t start = 3; start < 100; ++start) begin("a", start);
  const StartRecord record = begin("a", 100);
  EXPECT_EQ(record.starts.size(), StartFile::kMaxStarts);
  EXPECT_EQ(record.starts[1], 99u);
  EXPECT_EQ(record.doubt, "");
}

TEST_F(StartFileTest, ACopyNoticesThatItIsOne) {
  if (!tells_copies()) GTEST_SKIP() << "this file system cannot tell a file from its copies";
  stdfs::copy(root_ / "a", root_ / "b", stdfs::copy_options::recursive);
  EXPECT_NE(begin("b", 2).doubt, "");
  EXPECT_NE(begin("b", 3).doubt, "") << "until it is settled";
  EXPECT_EQ(begin("a", 2).doubt, "") << "the original is what it was";

  stdfs::rename(root_ / "a", root_ / "c");
  EXPECT_EQ(begin("c", 3).doubt, "") << "a directory may be renamed";
}

TEST_F(StartFileTest, ACopyThatHasPromisedNothingHasForgottenNothing) {
  begin("a", 1);
  stdfs::copy(root_ / "a", root_ / "b", stdfs::copy_options::recursive);
  EXPECT_EQ(begin("b", 2, false).doubt, "");
}

TEST_F(StartFileTest, ADoubtStaysUntilItIsSettled) {
  begin("a", 1);
  Result<StartFile> file = StartFile::open(fs_, nullptr, (root_ / "a").string());
  ASSERT_TRUE(file.ok());
  ASSERT_TRUE(file->set_doubt("two\nlines").ok());
  EXPECT_EQ(begin("a", 2).doubt, "two lines");
  file = StartFile::open(fs_, nullptr, (root_ / "a").string());
  ASSERT_TRUE(file.ok());
  ASSERT_TRUE(file->set_doubt("").ok());
  EXPECT_EQ(begin("a", 3).doubt, "");
}

TEST_F(StartFileTest, ADamagedFileCountsAsMissing) {
  begin("a", 1);
  stdfs::resize_file(root_ / "a" / "start", 10);
  EXPECT_EQ(begin("a", 2).starts, (std::vector<uint64_t>{2}));
}

}  // namespace
}  // namespace graft::replication
