#pragma once

#include <cstddef>
#include <cstdint>

namespace graft::env {

// Bytes this thread has allocated minus bytes it has freed, since it began: the growth during a piece of work is the
// memory that the work holds. Always 0 where the allocator does not count (sanitizers).
int64_t thread_heap_bytes();

// Lets the allocator return free memory to the system also while the program is idle. Call after any fork.
void return_free_memory_in_background();

// Returns all free memory to the system now. Takes about as long as it took to touch it.
void return_free_memory();

// Sets address space aside for threads that call use_heap_reserve(). It takes no memory before it is used. Once, at the
// start of the program; does nothing where the allocator has no arenas.
void make_heap_reserve(size_t bytes);
// From now on this thread allocates from the reserve first.
void use_heap_reserve();

}  // namespace graft::env
