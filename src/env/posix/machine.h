#pragma once

// Resources that the machine, or this process's control group, provides. Any thread.

#include <cstdint>
#include <string>

namespace graft::env {

// Bytes of memory that this process may use: the machine's memory, or the lowest limit of its control group and its
// ancestors (cgroup v2 or v1). `groups` is where they are mounted, `own` names the process's own group.
uint64_t memory_bytes(const std::string& groups = "/sys/fs/cgroup", const std::string& own = "/proc/self/cgroup");

// The lowest CPU quota of those groups, rounded up to whole processors. UINT64_MAX: there is none.
uint64_t processor_quota(const std::string& groups = "/sys/fs/cgroup", const std::string& own = "/proc/self/cgroup");

// How many processes the kernel has killed for lack of memory in this process's innermost memory control group.
// Returns 0 if the system does not tell.
uint64_t oom_kill_count();

// The memory that this process holds, without mapped files. 0: the system does not tell.
uint64_t anonymous_bytes();

// How much of memory_bytes() is still available. The page cache counts as free, since files can be read again.
uint64_t available_memory_bytes();

// This process's resource usage.
struct ProcessUse {
  uint64_t resident_bytes = 0;
  double cpu_seconds = 0;  // all threads, user and system time
  uint64_t major_faults = 0;
  uint64_t read_bytes = 0;  // from disks
};
ProcessUse process_use();

// Raises the limit of open files as far as the system allows, and returns it.
uint64_t raise_descriptor_limit();

}  // namespace graft::env
