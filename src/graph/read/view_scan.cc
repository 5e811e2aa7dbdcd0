// Scans over nodes and relationships, by block.

#include <algorithm>
#include <cstring>
#include <utility>

#include "base/check.h"
#include "graph/catalog/catalog_data.h"
#include "graph/pages/ends.h"
#include "graph/read/block_sequence.h"
#include "graph/read/read_set.h"
#include "graph/read/restricted_reads.h"
#include "graph/read/view.h"

namespace graft::graph {

namespace {

uint64_t blocks_below(uint64_t id, uint64_t all) { return id == 0 ? 0 : std::min(block_of(id - 1) + 1, all); }

// The live slots of a block's word, from `from` on and below the id `end`.
uint64_t live_bits(const LiveBitmap& live, uint64_t block, uint32_t word, uint32_t from, uint64_t end) {
  uint64_t bits = live.words[word];
  if (word == from >> 6) bits &= ~uint64_t{0} << (from & 63);
  const uint64_t first = (block << kSlotBits) + uint64_t{word} * 64;
  if (end <= first) return 0;
  return end - first < 64 ? bits & ((uint64_t{1} << (end - first)) - 1) : bits;
}

class NodeScan final : public NodeCursor {
 public:
  NodeScan(const GraphView& view, LabelId label, IdRange ids)
      : view_(view),
        label_(label),
        generation_(view.meta().generation),
        blocks_(view, LocalTable::kLabelBlocks, label, blocks_below(ids.end, view.meta().next_node_block)),
        end_(ids.end),
        block_(block_of(ids.begin)),
        slot_(slot_of(ids.begin)) {}

  size_t next(std::span<NodeId> out) override {
    size_t n = 0;
    if (view_.meta().generation != generation_) return 0;  // the graph has been dropped
    storage::TableReader nodes = view_.reader().table(table_of(generation_, LocalTable::kNodes));
    while (n < out.size()) {
      uint64_t block = blocks_.next(block_);
      if (block == kNoBlock) return n;
      if (block != block_) {
        block_ = block;
        slot_ = 0;
      }
      n += read_block(nodes.page(block), out.subspan(n));
    }
    return n;
  }

 private:
  size_t read_block(storage::PageView page, std::span<NodeId> out) {
    const auto* block = reinterpret_cast<const NodeBlock*>(page.data());
    size_t n = 0;
    for (uint32_t word = slot_ >> 6; block != nullptr && word < kSlotsPerBlock / 64; ++word) {
      const bool all_match = label_ == kNoToken || block->mixed == 0;
      const NodeId first = (block_ << kSlotBits) + uint64_t{word} * 64;
      uint64_t bits = live_bits(block->live, block_, word, slot_, end_);
      if (all_match && bits == ~uint64_t{0} && out.size() - n >= 64) {
        for (uint64_t i = 0; i < 64; ++i) out[n + i] = first + i;
        n += 64;
        continue;
      }
      for (; bits != 0; bits &= bits - 1) {
        const NodeId id = first + static_cast<uint64_t>(__builtin_ctzll(bits));
        if (n == out.size()) {
          slot_ = slot_of(id);
          return n;
        }
        if (all_match || has_label(block->label_set_of(slot_of(id)))) out[n++] = id;
      }
    }
    ++block_;
    slot_ = 0;
    return n;
  }
  bool has_label(LabelSetId set) const {
    const std::vector<LabelId>& labels = view_.label_sets().set(set);
    return std::binary_search(labels.begin(), labels.end(), label_);
  }

  const GraphView& view_;
  LabelId label_;
  uint32_t generation_;
  BlockSequence blocks_;
  uint64_t end_, block_;
  uint32_t slot_;
};

// 64 relationships whose slots are all live: 3 stores of 16 bytes per pair.
void put_all(RelationshipId first, const uint32_t* ends, RelationshipCursor::Item* to) {
  static_assert(sizeof(RelationshipCursor::Item) == 24);
  using Halves = uint32_t __attribute__((vector_size(16)));
  using Words = uint64_t __attribute__((vector_size(16)));
  auto* out = reinterpret_cast<char*>(to);
  Words ids = {first, first + 1};
  const Words two = {2, 2};
  for (uint32_t i = 0; i < 64; i += 2, ends += 4, out += 48, ids += two) {
    Halves both;
    std::memcpy(&both, ends, sizeof(both));
    const Words a = {both[0], both[1]}, b = {both[2], both[3]};
    const Words rows[] = {{ids[0], a[0]}, {a[1], ids[1]}, b};
    std::memcpy(out, rows, sizeof(rows));
  }
}

void put_all(RelationshipId first, const Ends& ends, RelationshipCursor::Item* to) {
  uint64_t words[PackedWords::kUnpackedAtOnce];
  ends.words().unpack(slot_of(first), words);
  const Ends own = ends;  // which the stores cannot change
  for (uint32_t i = 0; i < PackedWords::kUnpackedAtOnce; ++i) {
    const NodePair nodes = own.split(words[i]);
    to[i] = {first + i, nodes.start, nodes.end};
  }
}

class RelationshipScan final : public RelationshipCursor {
 public:
  RelationshipScan(const GraphView& view, TypeId type, IdRange ids)
      : view_(view),
        generation_(view.meta().generation),
        blocks_(view, LocalTable::kTypeBlocks, type, blocks_below(ids.end, view.meta().next_relationship_block)),
        end_(ids.end),
        block_(block_of(ids.begin)),
        slot_(slot_of(ids.begin)) {}

  size_t next(std::span<Item> out) override {
    size_t n = 0;
    if (view_.meta().generation != generation_) return 0;
    storage::TableReader headers = view_.reader().table(table_of(generation_, LocalTable::kRelationships));
    storage::TableReader ends = view_.reader().table(table_of(generation_, LocalTable::kRelationshipEnds));
    while (n < out.size()) {
      const uint64_t block = blocks_.next(block_);
      if (block == kNoBlock) return n;
      if (std::exchange(block_, block) != block) slot_ = 0;
      // Usually the next block of this type. The processor's own prefetching stops at the end of a page.
      ahead_ = ends.page(block_ + 1);
      __builtin_prefetch(headers.page(block_ + 1).data());
      n += read_block(headers.page(block_), ends.page(block_), out.subspan(n));
    }
    return n;
  }

 private:
  size_t read_block(storage::PageView header, storage::PageView ends, std::span<Item> out) {
    size_t n = 0;
    if (header.data() != nullptr && ends.data() != nullptr) {
      const auto* block = reinterpret_cast<const RelationshipBlock*>(header.data());
      n = read_slots(*block, ends, out);
      if (slot_ != kSlotsPerBlock) return n;
    }
    ++block_;
    slot_ = 0;
    return n;
  }

  // Starts at slot_; slot_ becomes the place to continue, or kSlotsPerBlock.
  size_t read_slots(const RelationshipBlock& block, storage::PageView page, std::span<Item> out) {
    const Ends ends(block, page);
    const bool narrow = block.ends == EndsForm::kNarrow, at_once = narrow || block.ends == EndsForm::kPacked;
    const auto* plain = reinterpret_cast<const uint32_t*>(page.data());
    const size_t word_bytes = ahead_.size() / (kSlotsPerBlock / 64);
    Item* to = out.data();
    Item* const limit = to + out.size();
    RelationshipId first = block_ << kSlotBits;
    for (uint32_t word = slot_ >> 6; word < kSlotsPerBlock / 64; ++word) {
      uint64_t bits = live_bits(block.live, block_, word, slot_, end_);
      if (at_once && bits == ~uint64_t{0} && limit - to >= 64) {  // all live: no need to test each bit
        prefetch_ahead(word * word_bytes, word_bytes);
        if (narrow) put_all(first | (word * 64), plain + size_t{word} * 128, to);
        else put_all(first | (word * 64), ends, to);
        to += 64;
        continue;
      }
      for (; bits != 0; bits &= bits - 1) {
        uint32_t slot = word * 64 + static_cast<uint32_t>(__builtin_ctzll(bits));
        if (to == limit) {
          slot_ = slot;
          return out.size();
        }
        const NodePair nodes = ends[slot];
        *to++ = {first | slot, nodes.start, nodes.end};
      }
    }
    slot_ = kSlotsPerBlock;
    return static_cast<size_t>(to - out.data());
  }

  void prefetch_ahead(size_t offset, size_t bytes) const {
    for (size_t at = offset; at < offset + bytes && at < ahead_.size(); at += 64)
      __builtin_prefetch(ahead_.data() + at);
  }

  const GraphView& view_;
  uint32_t generation_;
  BlockSequence blocks_;
  storage::PageView ahead_;  // the ends page of the block after block_; valid within one next() only
  uint64_t end_, block_;
  uint32_t slot_;
};

class NoNodes final : public NodeCursor {
 public:
  size_t next(std::span<NodeId>) override { return 0; }
};

class NoRelationships final : public RelationshipCursor {
 public:
  size_t next(std::span<Item>) override { return 0; }
};

}  // namespace

std::unique_ptr<NodeCursor> GraphView::scan_nodes(IdRange ids) const {
  if (restriction_ != nullptr) return restriction_->visible_nodes(everything().scan_nodes(ids));
  record_label_read(kNoToken);
  return std::make_unique<NodeScan>(*this, kNoToken, ids);
}

std::unique_ptr<NodeCursor> GraphView::scan_nodes(LabelId label, IdRange ids) const {
  if (restriction_ != nullptr) return restriction_->visible_nodes(everything().scan_nodes(label, ids));
  record_label_read(label);
  if (label >= kMaxTokens) return std::make_unique<NoNodes>();
  return std::make_unique<NodeScan>(*this, label, ids);
}

std::unique_ptr<RelationshipCursor> GraphView::scan_relationships(IdRange ids) const {
  if (restriction_ != nullptr) return restriction_->visible_relationships(everything().scan_relationships(ids));
  record_type_read(kNoToken);
  return std::make_unique<RelationshipScan>(*this, kNoToken, ids);
}

std::unique_ptr<RelationshipCursor> GraphView::scan_relationships(TypeId type, IdRange ids) const {
  if (restriction_ != nullptr) return restriction_->visible_relationships(everything().scan_relationships(type, ids));
  record_type_read(type);
  if (type >= kMaxTokens) return std::make_unique<NoRelationships>();
  return std::make_unique<RelationshipScan>(*this, type, ids);
}

std::vector<IdRange> GraphView::split_scan(EntityKind entity, uint32_t token, uint64_t parts) const {
  const BlockSequence sequence(*this, entity == EntityKind::kNode ? LocalTable::kLabelBlocks : LocalTable::kTypeBlocks,
                               token, block_of(id_limit(entity)));
  std::vector<uint64_t> blocks;
  for (uint64_t block = sequence.next(0); block != kNoBlock; block = sequence.next(block + 1)) blocks.push_back(block);
  const uint64_t slots = blocks.size() << kSlotBits;
  uint64_t step = std::max<uint64_t>(1, slots / parts);
  if (step > kSlotsPerBlock) step -= slot_of(step);  // whole blocks are read fastest
  std::vector<IdRange> ranges(1);
  for (uint64_t at = step; at < slots; at += step) {
    ranges.back().end = blocks[block_of(at)] << kSlotBits | slot_of(at);
    ranges.push_back({ranges.back().end, kNoId});
  }
  return ranges;
}

uint64_t GraphView::scan_from(EntityKind entity, uint32_t token, uint64_t from, uint64_t most,
                              std::vector<uint64_t>* out) const {
  GRAFT_CHECK(restriction_ == nullptr);
  uint64_t next = from;
  Status walked = walk_entities(*this, entity, token, most, &next, [&](uint64_t id) -> Status {
    // All relationships of a block have the same type.
    if (entity == EntityKind::kRelationship) out->push_back(id);
    else if (const auto& labels = label_sets().set(node_block(id)->label_set_of(slot_of(id)));
             std::binary_search(labels.begin(), labels.end(), token))
      out->push_back(id);
    return {};
  });
  GRAFT_CHECK(walked.ok());
  return next;
}

}  // namespace graft::graph
