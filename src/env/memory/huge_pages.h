#pragma once

#include <sys/mman.h>

#include <cstdint>
#include <span>

namespace graft::env {

// Asks the kernel for pages of 2 MiB in an array that is read at random places, where small pages miss the processor's
// cache of addresses at nearly each read. The kernel may ignore the request.
inline void prefer_huge_pages(std::span<char> memory) {
  constexpr size_t kHugePage = 2 << 20;
  const size_t skipped = -reinterpret_cast<uintptr_t>(memory.data()) % kHugePage;
  if (memory.size() < skipped + kHugePage) return;
  ::madvise(memory.data() + skipped, (memory.size() - skipped) / kHugePage * kHugePage, MADV_HUGEPAGE);
}

}  // namespace graft::env
