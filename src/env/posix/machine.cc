#include "env/posix/machine.h"

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <optional>
#include <string_view>

namespace graft::env {
namespace {

// "max" or a missing file means no limit.
uint64_t limit_in(const std::filesystem::path& file) {
  std::ifstream in(file);
  uint64_t bytes = 0;
  return in >> bytes ? bytes : UINT64_MAX;
}

// The lowest limit of a group and its ancestors. A container sees its own group as the root, whatever its name.
uint64_t min_limit(const std::filesystem::path& root, const std::string& group, const char* file) {
  uint64_t least = limit_in(root / file);
  for (std::filesystem::path path = std::filesystem::path(group).relative_path(); !path.empty();
       path = path.parent_path()) {
    least = std::min(least, limit_in(root / path / file));
  }
  return least;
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
  std::ifstream in(own);
  for (std::string line; std::getline(in, line);) {  // "0::/group" in v2, "4:memory:/group" in v1
    const size_t first = line.find(':'), second = line.find(':', first + 1);
    if (second == std::string::npos) continue;
    const std::string controllers = "," + line.substr(first + 1, second - first - 1) + ",",
                      group = line.substr(second + 1);
    if (controllers == ",,") least = std::min(least, min_limit(groups, group, "memory.max"));
    if (controllers.find(",memory,") != std::string::npos)
      least = std::min(least, min_limit(groups + "/memory", group, "memory.limit_in_bytes"));
  }
  return least;
}

uint64_t available_memory_bytes() {
  const uint64_t limit = memory_bytes(), own = kilobytes_in("/proc/self/status", "RssAnon:").value_or(0);
  return std::min(kilobytes_in("/proc/meminfo", "MemAvailable:").value_or(0), limit - std::min(limit, own));
}

ProcessUse process_use() {
  rusage use{};
  ::getrusage(RUSAGE_SELF, &use);
  const auto seconds = [](const timeval& t) {
    return static_cast<double>(t.tv_sec) + static_cast<double>(t.tv_usec) / 1e6;
  };
  return {kilobytes_in("/proc/self/status", "VmRSS:").value_or(0), seconds(use.ru_utime) + seconds(use.ru_stime)};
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
