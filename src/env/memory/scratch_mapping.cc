#include "env/memory/scratch_mapping.h"

#include <sched.h>
#include <sys/mman.h>

#include <cerrno>
#include <map>

namespace graft::env {
namespace {

struct ScratchMapping {
  int descriptor = -1;
  uint64_t offset = 0, bytes = 0;
  std::atomic<bool>* detached = nullptr;
  bool is_private = false;
};

// Locks the table of mappings. A signal handler may take this spin lock: the signal comes from an access to a file
// mapping, and no thread makes such an access while it holds the lock.
class LockedScratchMappings {
 public:
  using Table = std::map<const void*, ScratchMapping, std::greater<>>;  // by first byte

  LockedScratchMappings() {
    while (locked_.test_and_set(std::memory_order_acquire)) ::sched_yield();
  }
  ~LockedScratchMappings() { locked_.clear(std::memory_order_release); }
  LockedScratchMappings(const LockedScratchMappings&) = delete;
  LockedScratchMappings& operator=(const LockedScratchMappings&) = delete;
  Table* operator->() const { return table_; }

 private:
  static inline std::atomic_flag locked_;
  static inline Table* const table_ = new Table;  // never destroyed: a signal may come during exit
};

}  // namespace

std::shared_ptr<char> map_scratch_file(int descriptor, uint64_t offset, uint64_t bytes) {
  void* address = ::mmap(nullptr, bytes, PROT_READ | PROT_WRITE, MAP_SHARED, descriptor, static_cast<off_t>(offset));
  if (address == MAP_FAILED) return nullptr;
  std::shared_ptr<char> memory(static_cast<char*>(address), [bytes](char* mapped) {
    LockedScratchMappings()->erase(mapped);
    ::munmap(mapped, bytes);
  });
  LockedScratchMappings::Table added{{address, {descriptor, offset, bytes}}};  // allocates outside the lock
  LockedScratchMappings()->merge(added);
  return memory;
}

void watch_scratch_mapping(const std::shared_ptr<char>& memory, std::atomic<bool>* detached) {
  const LockedScratchMappings mappings;
  if (const auto found = mappings->find(memory.get()); found != mappings->end()) found->second.detached = detached;
}

bool detach_scratch_mapping(const void* address) {
  const LockedScratchMappings mappings;
  const auto found = mappings->lower_bound(address);
  if (found == mappings->end()) return false;
  auto& [begin, mapping] = *found;
  if (reinterpret_cast<uintptr_t>(address) - reinterpret_cast<uintptr_t>(begin) >= mapping.bytes) return false;
  if (mapping.is_private) return false;  // the file cannot even be read
  const int interrupted_errno = errno;
  mapping.is_private =
      ::mmap(const_cast<void*>(begin), mapping.bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_FIXED | MAP_NORESERVE,
             mapping.descriptor, static_cast<off_t>(mapping.offset)) != MAP_FAILED;
  errno = interrupted_errno;
  if (mapping.detached != nullptr) *mapping.detached = true;
  return mapping.is_private;
}

}  // namespace graft::env
