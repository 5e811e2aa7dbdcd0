#include "graph/pages/ends.h"

#include <algorithm>
#include <string>
#include <vector>

namespace graft::graph {
namespace {

constexpr uint32_t kMaxRankedEnds = kSlotsPerBlock / 4;

size_t plain_pair_bytes(EndsForm form) { return form == EndsForm::kWide ? 16 : 8; }

void store_plain_pair(NodePair nodes, EndsForm form, char* to) {
  const size_t half = plain_pair_bytes(form) / 2;
  std::memcpy(to, &nodes.start, half);
  std::memcpy(to + half, &nodes.end, half);
}

bool needs_wide_ends(NodePair nodes) { return ((nodes.start | nodes.end) >> 32) != 0; }

// Up to the last slot that was used. Only filled blocks are packed.
size_t slots_of_ends(const RelationshipBlock& block, storage::PageView page) {
  return Ends(block, page).packed() ? kSlotsPerBlock : page.size() / plain_pair_bytes(block.ends);
}

void make_ends_plain(storage::Fork& fork, storage::TableId table, uint64_t no, RelationshipBlock* block, bool wide) {
  const storage::PageView page = fork.reader().page(table, no);  // absent: the block is new, or the page damaged
  std::vector<NodePair> pairs(page.data() == nullptr ? 0 : slots_of_ends(*block, page));
  const Ends ends(*block, page);
  for_each_live(block->live, 0, [&](uint32_t slot) {
    if (slot < pairs.size()) pairs[slot] = ends[slot];
    return true;
  });
  block->ends = wide || std::ranges::any_of(pairs, needs_wide_ends) ? EndsForm::kWide : EndsForm::kNarrow;
  if (pairs.empty()) return;
  const size_t each = plain_pair_bytes(block->ends);
  char* const to = fork.put(table, no, pairs.size() * each);
  for (size_t slot = 0; slot < pairs.size(); ++slot) store_plain_pair(pairs[slot], block->ends, to + slot * each);
}

// A width of 0: the pairs are too far apart for one word.
EndsPacking packing_for(const RelationshipBlock& block, const Ends& ends) {
  NodePair least{kNoId, kNoId}, most{0, 0};
  for_each_live(block.live, 0, [&](uint32_t slot) {
    const NodePair nodes = ends[slot];
    least = {std::min(least.start, nodes.start), std::min(least.end, nodes.end)};
    most = {std::max(most.start, nodes.start), std::max(most.end, nodes.end)};
    return true;
  });
  const uint32_t end_width = PackedWords::width_for(most.end - least.end);
  const uint32_t width = PackedWords::width_for(most.start - least.start) + end_width;
  if (width > 64) return {};
  return {least.start, least.end, width <= PackedWords::kMaxNarrowWidth ? width : 64, end_width};
}

std::string packed_ends(const RelationshipBlock& block, const Ends& ends, const EndsPacking& packing, bool ranked) {
  std::vector<uint64_t> words(ranked ? block.live_count : kSlotsPerBlock);
  uint32_t rank = 0;
  for_each_live(block.live, 0, [&](uint32_t slot) {
    const NodePair nodes = ends[slot];
    words[ranked ? rank++ : slot] =
        (nodes.start - packing.start_base) << packing.end_width | (nodes.end - packing.end_base);
    return true;
  });
  const size_t offset = ranked ? sizeof(EndsRanks) : kPackedEndsOffset;
  std::string image(offset + PackedWords::bytes(words.size(), packing.width), '\0');
  PackedWords(image.data() + offset, packing.width).assign(words);
  if (!ranked) return image;
  EndsRanks ranks{.stored = block.live};
  for (size_t i = 1; i < std::size(ranks.before); ++i)
    ranks.before[i] = static_cast<uint16_t>(ranks.before[i - 1] + std::popcount(block.live.words[i - 1]));
  std::memcpy(image.data(), &ranks, sizeof(ranks));
  return image;
}

}  // namespace

bool write_ends(storage::Fork& fork, uint32_t generation, RelationshipBlock* block, RelationshipId id, NodePair nodes) {
  const storage::TableId table = table_of(generation, LocalTable::kRelationshipEnds);
  const uint64_t no = block_of(id);
  const bool wide = needs_wide_ends(nodes);
  if (block->ends != EndsForm::kWide && (wide || block->ends != EndsForm::kNarrow))
    make_ends_plain(fork, table, no, block, wide);
  const size_t each = plain_pair_bytes(block->ends), at = slot_of(id) * each;
  const size_t size = fork.reader().page(table, no).size();
  char pair[sizeof(NodePair)];
  store_plain_pair(nodes, block->ends, pair);
  if (at > size) fork.append(table, no, std::string(at - size, '\0'));
  if (at < size) std::memcpy(fork.edit(table, no) + at, pair, each);
  else fork.append(table, no, {pair, each});
  return std::max(size, at + each) == kSlotsPerBlock * each;
}

void pack_ends(storage::Fork& fork, uint32_t generation, uint64_t block_number) {
  const storage::TableId blocks = table_of(generation, LocalTable::kRelationships);
  const storage::TableId table = table_of(generation, LocalTable::kRelationshipEnds);
  const auto* block = reinterpret_cast<const RelationshipBlock*>(fork.reader().page(blocks, block_number).data());
  const storage::PageView page = fork.reader().page(table, block_number);
  if (block == nullptr || block->live_count == 0 || page.size() <= kSmallPageBytes) return;
  if (slots_of_ends(*block, page) != kSlotsPerBlock) return;
  const Ends ends(*block, page);
  struct {
    RelationshipBlock block;
    EndsPacking packing;
  } header{*block, packing_for(*block, ends)};
  if (header.packing.width == 0) return;
  const bool ranked = block->live_count <= kMaxRankedEnds;
  const std::string image = packed_ends(*block, ends, header.packing, ranked);
  if (image.size() >= page.size()) return;
  header.block.ends = ranked ? EndsForm::kRanked : EndsForm::kPacked;
  fork.put(blocks, block_number, {reinterpret_cast<const char*>(&header), sizeof(header)});
  fork.put(table, block_number, image);
}

}  // namespace graft::graph
