#pragma once

// The system's paging of memory-mapped files. Any thread.

#include <cstddef>
#include <cstdint>

namespace graft::env {

// 4 KiB on x86; also 16 or 64 KiB on arm64.
size_t system_page_bytes();

// How often this thread has waited for the disk on touching mapped memory (major faults).
int64_t thread_disk_waits();

}  // namespace graft::env
