#pragma once

// Out-of-memory handling. Client work is aborted: inside expendable(), an allocation throws std::bad_alloc and the
// caller turns that into an error. All other work, notably the roles that keep the cluster running, waits for the
// memory this frees.

#include <cstddef>
#include <new>
#include <utility>

namespace graft::env {

// For main(): from now on allocations outside expendable() wait. A process that cannot allocate for 30 s exits.
void wait_for_memory_when_short();

// For a thread that serves all clients: even its expendable work waits a moment for memory before it fails, because
// the shortage is probably another client's doing.
void wait_briefly_for_memory_here();

// True if work outside expendable() is waiting for memory, or just was. Large consumers should back off. Any thread.
bool memory_is_short();

// malloc and realloc that treat a shortage as operator new does.
void* allocate(size_t bytes);
void* reallocate(void* memory, size_t bytes);

// For allocators of other languages, which must not see an exception: waits a moment. False: allocations fail here.
bool wait_for_memory() noexcept;

// Marks the caller's work as expendable for this object's lifetime. Each thread and each fiber has a mark of its own.
class Expendable {
 public:
  explicit Expendable(bool expendable = true);
  ~Expendable();
  Expendable(const Expendable&) = delete;
  Expendable& operator=(const Expendable&) = delete;

 private:
  const bool outer_;
};

// The result of work(), or of without_memory() if memory ran out meanwhile.
template <class Work, class WithoutMemory>
auto expendable(Work&& work, WithoutMemory&& without_memory) -> decltype(work()) {
  try {
    const Expendable marked;
    return work();
  } catch (const std::bad_alloc&) {
    return without_memory();
  }
}

}  // namespace graft::env
