#pragma once

#include "base/result.h"
#include "graph/read/view.h"
#include "storage/damage.h"

namespace graft::graph {

// The error is transient: other members have intact pages, and this member repairs itself.
inline Error damaged_pages() {
  return {
      ErrorCode::kUnavailable,
      "This member has found damage on its disk, so the transaction was ended. Try again: other members can answer, "
      "and this one once it has healed."};
}

// The error for a view whose pin was cancelled. Any result or error obtained through that view must be discarded.
inline Error lost_pin(const GraphView& view) {
  if (storage::is_damaged(view.version())) return damaged_pages();
  return {ErrorCode::kOutOfMemory,
          "The transaction was ended because the version of the graph it reads retained too much memory (a share of "
          "memory_limit_mb). Run it again, end it sooner, or raise the limit."};
}

}  // namespace graft::graph
