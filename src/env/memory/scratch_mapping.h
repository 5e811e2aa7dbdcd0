#pragma once

// Writable mappings of temporary files that survive a full disk.
//
// A copy-on-write file system (Btrfs, ZFS) needs new space whenever a page is changed again, whatever fallocate has
// reserved. Without that space the kernel answers a store with SIGBUS. The signal handler then maps the same range
// privately: the content stays, the store is repeated into ordinary memory, and the mapping's owner is told to give up.

#include <atomic>
#include <cstdint>
#include <memory>

namespace graft::env {

// The descriptor must stay open while the memory is in use. Returns null and sets errno on failure.
std::shared_ptr<char> map_scratch_file(int descriptor, uint64_t offset, uint64_t bytes);

// Arranges for *detached to be set when the mapping is detached from its file. Ignores memory of another origin.
void watch_scratch_mapping(const std::shared_ptr<char>& memory, std::atomic<bool>* detached);

// For the handler of SIGBUS; async-signal-safe. Returns true if the access to `address` may be repeated.
bool detach_scratch_mapping(const void* address);

}  // namespace graft::env
