#pragma once

// The page file's on-disk structures; docs/internals/file-formats.md describes them.

#include <cstdint>

#include "storage/page_map.h"

namespace graft::storage {

inline constexpr const char* kPageFileName = "pages.graft";
inline constexpr uint64_t kSuperblockBytes = 4096;  // one at 0, one at 4096
inline constexpr uint64_t kSegmentBytes = 1 << 20;  // segment 0 holds the superblocks only
inline constexpr uint64_t kBlockBytes = 4096;       // of common file systems
inline constexpr uint64_t kGranuleBytes = uint64_t{1} << FileMap::kGranuleShift;
inline constexpr TableId kRootTable = ~TableId{0};  // ExtentHeader::table of a root record
// The last character of a superblock's magic: 2 if the file has, or has had, roots other than 0; 3 if roots have shared
// extents; 4 if it has had tight extents.
inline constexpr uint64_t kPageFileWithRoots = 2, kPageFileWithFamilies = 3, kPageFileWithTightExtents = 4;

// An extent begins at a multiple of 256, unless it is tight (extent_allocator.h). Its offset thus tells its size class.
inline constexpr uint64_t kTightStepBytes = 64, kFirstTightOffset = 32;
constexpr bool is_tight_offset(uint64_t offset) { return offset % kTightStepBytes == kFirstTightOffset; }
constexpr bool is_extent_offset(uint64_t offset) { return offset % kGranuleBytes == 0 || is_tight_offset(offset); }

// Directly before an extent's bytes. Little-endian, like everything in the file.
struct ExtentHeader {
  uint64_t checksum = 0;  // of the rest of this header and the bytes, seeded with the bytes' file offset
  VersionNo born = 0;     // stamp of its contents
  uint32_t length = 0;    // of the bytes
  TableId table = 0;
  uint64_t key = 0;  // number of the page, of the first page below the node, or of the root
};
static_assert(sizeof(ExtentHeader) == 32);

struct Superblock {
  char magic[8] = {'G', 'R', 'A', 'F', 'T', 'P', 'G', '1'};
  uint64_t sequence = 0;    // of two valid ones, the greater counts
  VersionNo version = 0;    // of the checkpoint; numbering continues from here
  uint64_t root_slot = 0;   // file slot of the root record; 0: no tables
  uint64_t file_bytes = 0;  // the file is at least this long
  uint64_t applied_index = 0;
  uint64_t applied_term = 0;
  uint64_t checksum = 0;  // of all before it
};
static_assert(sizeof(Superblock) == 64);

constexpr uint64_t round_up_to_block(uint64_t bytes) { return (bytes + kBlockBytes - 1) / kBlockBytes * kBlockBytes; }

inline const ExtentHeader* extent_header(const char* data) { return reinterpret_cast<const ExtentHeader*>(data) - 1; }
// The stamp of the extent that a file slot refers to; 0 (older than all) when it cannot be read.
inline VersionNo extent_born(const FileMap& file, uint64_t slot) {
  const char* data = file.resolve(slot);
  return data ? extent_header(data)->born : 0;
}

}  // namespace graft::storage
