// Whole pages at a time, for BulkLoader.

#include <algorithm>

#include "graph/write/bulk_adjacency.h"
#include "graph/write/writer.h"

namespace graft::graph {

void GraphWriter::put_relationship_block(uint64_t block, const RelationshipBlock& header,
                                         std::span<const uint32_t> ends) {
  fork().put(id_of(LocalTable::kRelationships), block, {reinterpret_cast<const char*>(&header), sizeof(header)});
  fork().put(id_of(LocalTable::kRelationshipEnds), block,
             {reinterpret_cast<const char*>(ends.data()), ends.size_bytes()});
  set_block_bit(LocalTable::kTypeBlocks, header.type, block, true);
  if (may_pack()) packer_.note_ends(block);
  graph_.meta.next_relationship_block = std::max(graph_.meta.next_relationship_block, block + 1);
}

void GraphWriter::insert_adjacency(const BlockAdjacency& lists) {
  const bool out = lists.direction == Direction::kOutgoing;
  Meta& meta = graph_.meta;
  for (const auto& [no, image] : lists.pages) fork().put(id_of(out ? LocalTable::kOut : LocalTable::kIn), no, image);
  for (const auto& [key, image] : lists.hub_leaves) {
    const storage::PageNo leaf = meta.next_hub_leaf++;
    fork().put(id_of(out ? LocalTable::kHubLeafOut : LocalTable::kHubLeafIn), leaf, image);
    TreeWriter(fork(), id_of(out ? LocalTable::kHubTreeOut : LocalTable::kHubTreeIn), true).insert(key.view(), leaf);
  }
  DegreesWriter degrees(fork(), id_of(out ? LocalTable::kDegreesOut : LocalTable::kDegreesIn), may_pack());
  for (const auto& [node, type, count] : lists.groups) {
    degrees.add(node, static_cast<int32_t>(count));
    count_pairs(label_sets().set(label_set_of(node)), type, lists.direction, count);
    if (out) count_type(type, count);
  }
  degrees.finish();
  (out ? meta.sums.out_adjacency : meta.sums.in_adjacency) += lists.adjacency_sum;
  meta.sums.relationships += lists.relationships_sum;
}

}  // namespace graft::graph
