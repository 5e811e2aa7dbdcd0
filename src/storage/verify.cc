#include <unordered_set>

#include "storage/store_impl.h"

namespace graft::storage {

namespace {

// Checks every extent that a tree names, or that one of its heap copies claims to be stored in.
// nodes: those that have been checked, since roots share them.
Status verify_tree(const PageFile& file, uint64_t slot, uint32_t depth, bool with_released,
                   std::unordered_set<uint64_t>* nodes) {
  if (slot_in_file(slot) && !with_released) return {};
  if (slot == 0 || (depth != 0 && !nodes->insert(slot).second)) return {};
  const char* bytes;
  if (slot_in_file(slot)) {
    GRAFT_TRY(file.check(slot));
    bytes = file.resolve(slot);
    if (bytes == nullptr) return file.health();
  } else {
    PageHeader* page = PageHeader::of(slot);
    for (uint64_t disk = page->disk.load(std::memory_order_acquire); disk != 0;) {
      Status s = file.check(disk);
      if (s.ok()) break;
      uint64_t now = page->disk.load(std::memory_order_acquire);
      if (now == disk) return s;
      disk = now;  // a checkpoint has moved it meanwhile
    }
    bytes = page->bytes();
  }
  if (depth == 0) return {};
  for (uint32_t i = 0; i < stored_slots(slot); ++i)
    GRAFT_TRY(verify_tree(file, reinterpret_cast<const uint64_t*>(bytes)[i], depth - 1, with_released, nodes));
  return {};
}

}  // namespace

Status StoreImpl::verify_pages(bool with_released) {
  GRAFT_TRY(health());
  VersionRef version = applied();
  std::unordered_set<uint64_t> nodes;
  for (const TableRoot& t : version.version_->all_tables()) {
    Status s = verify_tree(*file_, t.slot, t.depth, with_released, &nodes);
    if (!s.ok()) {
      file_->fail(s.error());
      return s;
    }
  }
  return {};
}

}  // namespace graft::storage
