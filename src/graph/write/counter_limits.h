#pragma once

// Upper limits of stored counters and of ids that are never reused. pages/layout.h has more, and
// docs/reference/limits.md lists them all. The limits are checked when a transaction makes a change, before the Raft
// proposal, and never cause a committed entry to be rejected.

#include <cstdint>
#include <string_view>

#include <fmt/format.h>

#include "base/result.h"
#include "graph/pages/layout.h"

namespace graft::graph {

// A higher block number would overflow into the block bitmap of the next label or type.
inline constexpr uint64_t kMaxBlocks = block_bitmap_page(1, 0) << kBlockBitmapBits;
// The highest index id is unusable: in the last generation, its table number is the one reserved for root records and
// for root markers in snapshots.
inline constexpr IndexId kUsableIndexes = kMaxIndexes - 1;
static_assert(index_table(kMaxGeneration, kUsableIndexes) == ~storage::TableId{0});
// Degrees have 32 bits. The margin is for relationships that still wait in a WriteBatch.
inline constexpr uint32_t kMaxDegree = 4'000'000'000;
// The catalog, the label sets and a long value are one page each, and a page's length has 32 bits. The margin is for
// the encoding, and for the other commits of the same fork.
inline constexpr uint64_t kMaxGrowingPageBytes = uint64_t{2} << 30;

inline Error numbers_used_up(std::string_view of, uint64_t limit) {
  return {ErrorCode::kInvalidArgument,
          fmt::format("The database has used up its {} {} numbers, which are not reused. Load its data into a new "
                      "database.",
                      limit, of)};
}

inline Error page_limit_reached(std::string_view of) {
  return {ErrorCode::kInvalidArgument,
          fmt::format("The database's {} have reached their limit of 2 GiB. Load its data into a new database.", of)};
}

}  // namespace graft::graph
