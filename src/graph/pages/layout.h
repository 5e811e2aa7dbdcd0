#pragma once

// How a graph is stored in pages: table numbers, page numbers and the fixed parts of pages.
// Each database is such a set of tables, in the root of its number. Only root 0 has system records.
// All structures are little-endian and 8-byte aligned.
//
//   table                     page number                page
//   kMetaTable                0                          Meta
//                             1                          encoded catalog
//                             2                          encoded label sets (numbering is local to this store)
//   kSystemTable              B+tree                     record key -> page number in kSystemValues
//   kNodes                    block                      NodeBlock: live slots, label set (or one per slot: mixed)
//   kRelationships            block                      RelationshipBlock: live slots, type
//   kRelationshipEnds         block                      start and end of each slot: see ends.h
//   kLabelBlocks/kTypeBlocks  token << 20 | block >> 12  bitmap of the blocks that hold that label or type
//   kOut, kIn                 node id >> 4               adjacency of 16 nodes: see adjacency.h
//   kDegreesOut, kDegreesIn   node id >> 9               the lists' total lengths: see degrees.h
//   kHubTree*, kHubLeaf*      B+tree, leaf number        long adjacency lists: see adjacency.h
//   kLabelCounts ...          counters
//   kIndexProgress            index                      u64: the next entity to build, while the index is populated
//   kSortedBuilds             index                      the runs of a large build: see sorted_build.h
//   kNodeKeys, ...Keys        entity id >> 8             the keys that have a column page of that number
//   kNodeKeyMasks, ...Masks   entity id >> 13            the same for 32 numbers: see column_keys.h
//   columns (per key)         entity id >> 8             ColumnHeader and values of 256 slots: see column.h
//   kColumnParts              see column_parts.h         the cells of a column page that has outgrown one page
//   kSymbolTables             see symbol_table.h         the symbols with which a key's texts are compressed
//   kRepackProgress           0                          see write/maintenance/repack.h
//   kNodeRows, ...Rows        entity id >> 3             8 entities' values of keys without a column page: see row.h
//   kNodeSparse, ...Sparse    block                      what is left of nearly empty column pages: see sparse.h
//   kReceiptIds, kReceipts    B+trees                    answers of transactions with a key: see receipt_table.h
//   long values (per key)     entity id                  one encoded value
//   index                     B+tree                     encoded values, entity id (big-endian)
//   full text index           see packed_text.h          postings in segments; in older revisions a B+tree: fulltext.h
//   vector index              id >> 14                   sums of its contents: see vector_pages.h

#include <cstdint>
#include <cstring>

#include "base/checksum.h"
#include "graph/pages/packed_words.h"
#include "graph/value/ids.h"
#include "storage/page_map.h"

namespace graft::graph {

// Tables of the graph proper are numbered under a generation: dropping the whole graph only starts the next generation.
enum class LocalTable : uint32_t {
  kNodes,
  kRelationships,
  kRelationshipEnds,
  kLabelBlocks,
  kTypeBlocks,
  kOut,
  kIn,
  kHubTreeOut,
  kHubTreeIn,
  kHubLeafOut,
  kHubLeafIn,
  kLabelCounts,
  kTypeCounts,
  kPairCounts,
  kNodeKeys,
  kRelationshipKeys,
  kDegreesOut,
  kDegreesIn,
  kIndexProgress,
  kNodeRows,
  kRelationshipRows,
  kNodeKeyMasks,
  kRelationshipKeyMasks,
  kNodeSparse,
  kRelationshipSparse,
  kReceiptIds,
  kReceipts,
  kSortedBuilds,
  kRepackProgress,
  kColumnParts,
  kSymbolTables,
  kFixedEnd = 32,
};
inline constexpr storage::TableId kMetaTable = 0;
inline constexpr storage::TableId kSystemTable = 1;
inline constexpr storage::TableId kSystemValues = 2;
inline constexpr storage::PageNo kMetaPage = 0;
inline constexpr storage::PageNo kCatalogPage = 1;
inline constexpr storage::PageNo kLabelSetsPage = 2;

inline constexpr uint32_t kGenerationShift = 20;
inline constexpr uint32_t kMaxGeneration = 0xfff;
inline constexpr uint32_t kFirstIndexTable = 1u << 19;
inline constexpr uint32_t kMaxTokens = 1u << 20;  // labels; relationship types
inline constexpr uint32_t kMaxPropertyKeys = (kFirstIndexTable - static_cast<uint32_t>(LocalTable::kFixedEnd)) / 4;
inline constexpr uint32_t kMaxIndexes = kFirstIndexTable;

constexpr storage::TableId table_of(uint32_t generation, LocalTable local) {
  return (generation << kGenerationShift) | static_cast<uint32_t>(local);
}
constexpr storage::TableId column_table(uint32_t generation, EntityKind kind, PropertyKeyId key) {
  return (generation << kGenerationShift) |
         (static_cast<uint32_t>(LocalTable::kFixedEnd) + key * 4 + static_cast<uint32_t>(kind));
}
constexpr storage::TableId long_value_table(uint32_t generation, EntityKind kind, PropertyKeyId key) {
  return column_table(generation, kind, key) + 2;
}
constexpr storage::TableId index_table(uint32_t generation, IndexId index) {
  return (generation << kGenerationShift) | (kFirstIndexTable + index);
}

// The values of one property key on one kind of entity.
struct ColumnId {
  uint32_t generation;
  EntityKind kind;
  PropertyKeyId key;

  uint64_t number() const { return uint64_t{key} * 2 + static_cast<uint64_t>(kind); }  // has at most 18 bits
  storage::TableId pages() const { return column_table(generation, kind, key); }
  storage::TableId long_values() const { return long_value_table(generation, kind, key); }
  storage::TableId parts() const { return table_of(generation, LocalTable::kColumnParts); }
  storage::TableId symbol_tables() const { return table_of(generation, LocalTable::kSymbolTables); }
};

constexpr uint64_t block_of(uint64_t id) { return id >> kSlotBits; }
constexpr uint32_t slot_of(uint64_t id) { return static_cast<uint32_t>(id & (kSlotsPerBlock - 1)); }
inline constexpr uint64_t kMaxEntityId = (uint64_t{1} << 48) - 1;  // generation 0 of all blocks

struct Sums {  // see StateSums in transaction.h
  Sum128 nodes, properties, relationships, out_adjacency, in_adjacency, indexes, catalog, system;
};

// Page 0 of kMetaTable. Absent in an empty store, which is the same as Meta{}.
struct Meta {
  uint32_t format = 1;
  uint32_t generation = 1;
  uint64_t next_node_block = 0;  // above every block ever applied, also after drop_all
  uint64_t next_relationship_block = 0;
  uint32_t next_label = 0, next_type = 0, next_key = 0, next_index = 0;
  uint64_t node_count = 0;
  uint64_t relationship_count = 0;
  uint64_t next_system_page = 0;
  uint64_t next_hub_leaf = 0;
  TypeId sole_type = kNoToken;  // the type of all relationships; kNoToken: there are or were several
  uint32_t unused = 0;
  Sums sums;               // sums.catalog is the hash of the encoded catalog, zero when it is empty
  Sum128 label_sets_hash;  // of the encoded label sets
};
static_assert(sizeof(Meta) % 8 == 0);

inline Meta read_meta(const storage::PageReader& reader) {
  Meta meta;
  const storage::PageView page = reader.page(kMetaTable, kMetaPage);
  if (page.data() != nullptr) std::memcpy(&meta, page.data(), sizeof(meta));
  return meta;
}

struct LiveBitmap {
  uint64_t words[kSlotsPerBlock / 64] = {};
  bool test(uint32_t slot) const { return (words[slot >> 6] >> (slot & 63)) & 1; }
  void set(uint32_t slot) { words[slot >> 6] |= uint64_t{1} << (slot & 63); }
  void clear(uint32_t slot) { words[slot >> 6] &= ~(uint64_t{1} << (slot & 63)); }
};

struct NodeBlock {  // mixed: followed by the label set of each slot
  static constexpr uint16_t kPlainMixed = 1;
  static constexpr uint32_t kPlainWidth = 32;

  uint32_t label_set = 0;
  uint16_t live_count = 0;
  uint16_t mixed = 0;  // 0, kPlainMixed, or one more than the width of the label sets
  LiveBitmap live;
  PackedWords label_sets() const { return {this + 1, mixed == kPlainMixed ? kPlainWidth : mixed - 1u}; }
  LabelSetId label_set_of(uint32_t slot) const {
    return mixed != 0 ? static_cast<LabelSetId>(label_sets()[slot]) : label_set;
  }
};

enum class EndsForm : uint16_t { kNarrow, kWide, kPacked, kRanked };  // see ends.h

struct RelationshipBlock {
  TypeId type = 0;
  uint16_t live_count = 0;
  EndsForm ends = EndsForm::kNarrow;
  LiveBitmap live;
};

// Bitmaps of blocks: one page covers 4,096 blocks.
inline constexpr uint32_t kBlockBitmapBits = 12;
inline constexpr uint32_t kBlockBitmapBytes = (1u << kBlockBitmapBits) / 8;
constexpr storage::PageNo block_bitmap_page(uint32_t token, uint64_t block) {
  return (uint64_t{token} << 20) | (block >> kBlockBitmapBits);
}

// Counter pages: 64 counters each. Pairs: (label, direction, type).
inline constexpr uint32_t kCountersPerPage = 64;
constexpr storage::PageNo pair_count_page(LabelId label, Direction direction, TypeId type) {
  return ((uint64_t{label} * 2 + (direction == Direction::kIncoming ? 1 : 0)) << 14) | (type / kCountersPerPage);
}

// Calls visit(slot) for each live slot from `from` on until it returns false.
template <class F>
inline void for_each_live(const LiveBitmap& live, uint32_t from, F&& visit) {
  for (uint32_t word = from >> 6; word < kSlotsPerBlock / 64; ++word) {
    uint64_t bits = live.words[word];
    if (word == (from >> 6)) bits &= ~uint64_t{0} << (from & 63);
    while (bits != 0) {
      uint32_t slot = word * 64 + static_cast<uint32_t>(__builtin_ctzll(bits));
      if (!visit(slot)) return;
      bits &= bits - 1;
    }
  }
}

}  // namespace graft::graph
