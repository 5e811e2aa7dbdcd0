#include "env/posix/machine.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "testing/test_directory.h"

namespace graft::env {
namespace {

class MemoryLimit : public testing::Test {
 protected:
  void write(const std::string& path, const std::string& text) {
    std::filesystem::create_directories((root_ / path).parent_path());
    std::ofstream(root_ / path) << text << "\n";
  }
  uint64_t read() { return memory_bytes(root_ / "groups", root_ / "own"); }

  const TestDirectory directory_;
  const std::filesystem::path root_ = directory_.path();
};

TEST_F(MemoryLimit, IsTheMachinesWithoutAGroup) {
  const uint64_t machine = read();
  EXPECT_GT(machine, uint64_t{64} << 20);
  write("own", "0::/");
  write("groups/memory.max", "max");
  EXPECT_EQ(read(), machine);
}

TEST_F(MemoryLimit, IsTheLeastOfTheGroupsAround) {
  write("own", "0::/system.slice/graft.service");
  write("groups/system.slice/memory.max", "50000000");
  write("groups/system.slice/graft.service/memory.max", "max");
  EXPECT_EQ(read(), 50'000'000u);
  write("groups/system.slice/graft.service/memory.max", "40000000");
  EXPECT_EQ(read(), 40'000'000u);
}

TEST_F(MemoryLimit, OfTheFirstVersionToo) {
  write("own", "5:cpu,cpuacct:/x\n4:memory:/docker/abc");
  write("groups/memory/memory.limit_in_bytes", "30000000");  // a container sees its own group as the root
  EXPECT_EQ(read(), 30'000'000u);
}

TEST_F(MemoryLimit, IsWhereTheKernelBeginsToThrottle) {
  write("own", "0::/graft");
  write("groups/graft/memory.max", "50000000");
  write("groups/graft/memory.high", "40000000");
  EXPECT_EQ(read(), 40'000'000u);
}

class ProcessorQuota : public MemoryLimit {
 protected:
  uint64_t quota() { return processor_quota(root_ / "groups", root_ / "own"); }
};

TEST_F(ProcessorQuota, IsTheLeastOfTheGroupsAroundRoundedUp) {
  write("own", "0::/pods/graft");
  write("groups/pods/graft/cpu.max", "max 100000");
  EXPECT_EQ(quota(), UINT64_MAX);
  write("groups/pods/cpu.max", "400000 100000");
  EXPECT_EQ(quota(), 4u);
  write("groups/pods/graft/cpu.max", "150000 100000");
  EXPECT_EQ(quota(), 2u);
}

TEST_F(ProcessorQuota, OfTheFirstVersionToo) {
  write("own", "5:cpu,cpuacct:/docker/abc");
  write("groups/cpu/cpu.cfs_period_us", "100000");
  write("groups/cpu/cpu.cfs_quota_us", "-1");
  EXPECT_EQ(quota(), UINT64_MAX);
  write("groups/cpu/cpu.cfs_quota_us", "50000");
  EXPECT_EQ(quota(), 1u);
}

TEST(AvailableMemory, IsSomeOfTheMachines) {
  EXPECT_GT(available_memory_bytes(), 0u);
  EXPECT_LT(available_memory_bytes(), memory_bytes());
}

}  // namespace
}  // namespace graft::env
