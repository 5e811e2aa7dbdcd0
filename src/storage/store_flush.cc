#include "storage/store_flush.h"

#include <utility>

namespace graft::storage {

Status write_checkpoint(Store& store, CheckpointMeta meta) {
  constexpr uint64_t kStepBytes = 16 << 20;
  GRAFT_TRY_ASSIGN(auto checkpoint, store.begin_checkpoint(store.applied(), std::move(meta)));
  for (bool done = false; !done;) {
    GRAFT_TRY_ASSIGN(done, checkpoint->step(kStepBytes));
  }
  return {};
}

void release_all_clean_pages(Store& store) {
  constexpr size_t kReleasePages = 1 << 16;
  for (bool more = true; more;) {
    const Store::Released released = store.release_clean_pages(kReleasePages);
    if (released.version) store.advance_applied();
    more = released.more;
  }
}

Status spill_pages(Store& store) {
  GRAFT_TRY(write_checkpoint(store, {}));
  release_all_clean_pages(store);
  return {};
}

}  // namespace graft::storage
