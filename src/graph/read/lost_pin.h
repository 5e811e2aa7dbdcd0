#pragma once

#include "base/result.h"
#include "graph/read/view.h"
#include "storage/damage.h"

namespace graft::graph {

// Transient: other members have whole pages, and this one heals.
inline Error damaged_pages() {
  return {
      ErrorCode::kUnavailable,
      "This member has found damage on its disk, so the transaction was ended. Try again: other members can answer, "
      "and this one once it has healed."};
}

// Why a view's pin was cancelled. What has been read through it is void, any error too.
inline Error lost_pin(const GraphView& view) {
  if (storage::is_damaged(view.version())) return damaged_pages();
  return {ErrorCode::kOutOfMemory,
          "The transaction was ended because the version of the graph it reads retained too much memory (a share of "
          "memory_limit_mb). Run it again, end it sooner, or raise the limit."};
}

}  // namespace graft::graph
