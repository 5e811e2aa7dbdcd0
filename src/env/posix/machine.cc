#include "env/posix/machine.h"

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <optional>
#include <string_view>
#include <vector>

namespace graft::env {
namespace {

// "max", -1 or a missing file means no limit.
uint64_t limit_in(const std::filesystem::path& file) {
  std::ifstream in(file);
  int64_t limit = 0;
  return in >> limit && limit >= 0 ? static_cast<uint64_t>(limit) : UINT64_MAX;
}

// The folders of the process's groups and their ancestors: those of v2, and those of v1 that have the controller. A
// container sees its own group as the root, whatever its name.
std::vector<std::filesystem::path> group_folders(const std::filesystem::path& groups, const std::string& own,
                                                 const std::string& controller) {
  std::vector<std::filesystem::path> folders;
  std::ifstream in(own);
  for (std::string line; std::getline(in, line);) {  // "0::/group" in v2, "4:memory:/group" in v1
    const size_t first = line.find(':'), second = line.find(':', first + 1);
    if (second == std::string::npos) continue;
    const std::string controllers = "," + line.substr(first + 1, second - first - 1) + ",";
    if (controllers != ",," && controllers.find("," + controller + ",") == std::string::npos) continue;
    const std::filesystem::path root = controllers == ",," ? groups : groups / controller;
    folders.push_back(root);
    for (auto path = std::filesystem::path(line.substr(second + 1)).relative_path(); !path.empty();
         path = path.parent_path())
      folders.push_back(root / path);
  }
  return folders;
}

// The value in bytes from a file of lines "Name: 123 kB". nullopt: no such file or line.
std::optional<uint64_t> kilobytes_in(const char* file, std::string_view name) {
  std::ifstream in(file);
  for (std::string line; std::getline(in, line);) {
    if (line.starts_with(name)) return std::strtoull(line.c_str() + name.size(), nullptr, 10) << 10;
  }
  return std::nullopt;
}

}  // namespace

uint64_t memory_bytes(const std::string& groups, const std::string& own) {
  uint64_t least = static_cast<uint64_t>(::sysconf(_SC_PHYS_PAGES)) * static_cast<uint64_t>(::sysconf(_SC_PAGE_SIZE));
  for (const std::filesystem::path& folder : group_folders(groups, own, "memory")) {
    for (const char* file : {"memory.max", "memory.high", "memory.limit_in_bytes"})
      least = std::min(least, limit_in(folder / file));
  }
  return least;
}

uint64_t processor_quota(const std::string& groups, const std::string& own) {
  uint64_t least = UINT64_MAX;
  for (const std::filesystem::path& folder : group_folders(groups, own, "cpu")) {
    uint64_t quota = 0, period = 0;
    if (std::ifstream v2(folder / "cpu.max"); !(v2 >> quota >> period)) {
      quota = limit_in(folder / "cpu.cfs_quota_us");
      period = limit_in(folder / "cpu.cfs_period_us");
    }
    if (quota != UINT64_MAX && quota > 0 && period > 0) least = std::min(least, (quota - 1) / period + 1);
  }
  return least;
}

uint64_t oom_kill_count() {
  std::vector<std::filesystem::path> folders = group_folders("/sys/fs/cgroup", "/proc/self/cgroup", "memory");
  std::sort(folders.rbegin(), folders.rend());  // puts each group before its ancestors
  for (const std::filesystem::path& folder : folders) {
    for (const char* file : {"memory.events", "memory.oom_control"}) {
      std::ifstream in(folder / file);
      uint64_t count = 0;
      for (std::string name; in >> name >> count;) {
        if (name == "oom_kill") return count;
      }
    }
  }
  return 0;
}

uint64_t anonymous_bytes() { return kilobytes_in("/proc/self/status", "RssAnon:").value_or(0); }

uint64_t available_memory_bytes() {
  const uint64_t limit = memory_bytes(), own = anonymous_bytes();
  return std::min(kilobytes_in("/proc/meminfo", "MemAvailable:").value_or(0), limit - std::min(limit, own));
}

ProcessUse process_use() {
  rusage use{};
  ::getrusage(RUSAGE_SELF, &use);
  const auto seconds = [](const timeval& t) {
    return static_cast<double>(t.tv_sec) + static_cast<double>(t.tv_usec) / 1e6;
  };
  return {kilobytes_in("/proc/self/status", "VmRSS:").value_or(0), seconds(use.ru_utime) + seconds(use.ru_stime),
          static_cast<uint64_t>(use.ru_majflt), static_cast<uint64_t>(use.ru_inblock) * 512};
}

uint64_t raise_descriptor_limit() {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return 1024;
  if (limit.rlim_cur < limit.rlim_max) {
    const rlimit raised{limit.rlim_max, limit.rlim_max};
    if (::setrlimit(RLIMIT_NOFILE, &raised) == 0) limit = raised;
  }
  return limit.rlim_cur;
}

}  // namespace graft::env
