#pragma once

// Memory-mapped files: prefetching, and which pages are in memory. Any thread. Addresses need not be aligned; the calls
// act on whole system pages.

#include <cstddef>
#include <cstdint>
#include <vector>

namespace graft::env {

// 4 KiB on x86; also 16 or 64 KiB on arm64.
size_t system_page_bytes();

// Asks the system to read the range in the background.
void prefetch_mapped(const char* begin, size_t n);

// For each system page, starting with that of `begin`, whether it is in memory. Empty: the system does not say. Takes
// some milliseconds per gigabyte.
std::vector<bool> mapped_pages_present(const char* begin, size_t n);

// How often this thread has waited for the disk on touching such memory (major faults).
int64_t thread_disk_waits();

}  // namespace graft::env
