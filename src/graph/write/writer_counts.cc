// Counters and state sums.

#include <cstring>

#include "graph/access/database_records.h"
#include "graph/pages/adjacency.h"
#include "graph/write/writer.h"

namespace graft::graph {

void GraphWriter::add_count(LocalTable table, storage::PageNo no, uint32_t index, int64_t change) {
  cost_ += kCostOfCount;
  batch_.change_count(table, no, index, change);
}

void GraphWriter::count_labels(std::span<const LabelId> labels, int64_t change) {
  for (LabelId label : labels)
    add_count(LocalTable::kLabelCounts, label / kCountersPerPage, label % kCountersPerPage, change);
}

void GraphWriter::count_pairs(std::span<const LabelId> labels, TypeId type, Direction direction, int64_t change) {
  for (LabelId label : labels)
    add_count(LocalTable::kPairCounts, pair_count_page(label, direction, type), type % kCountersPerPage, change);
}

void GraphWriter::count_pairs_of_node(NodeId id, std::span<const LabelId> labels, int64_t change) {
  if (labels.empty()) return;
  for (Direction direction : {Direction::kOutgoing, Direction::kIncoming}) {
    for_each_group(section_of(id, direction), [&](const AdjacencyGroup& group) {
      count_pairs(labels, group.type, direction, change * static_cast<int64_t>(group.count()));
    });
  }
}

void GraphWriter::count_type(TypeId type, int64_t change) {
  if (graph_.meta.relationship_count == 0) graph_.meta.sole_type = type;
  if (graph_.meta.sole_type != type) graph_.meta.sole_type = kNoToken;
  graph_.meta.relationship_count += static_cast<uint64_t>(change);
  add_count(LocalTable::kTypeCounts, type / kCountersPerPage, type % kCountersPerPage, change);
}

void GraphWriter::count_relationship(TypeId type, NodeId start, NodeId end, int64_t change) {
  count_type(type, change);
  const storage::TableReader nodes = reader().table(id_of(LocalTable::kNodes));
  for (const auto& [node, direction] : {std::pair(start, Direction::kOutgoing), std::pair(end, Direction::kIncoming)}) {
    const auto* block = reinterpret_cast<const NodeBlock*>(nodes.page(block_of(node)).data());
    // The relationships of a deleted node may be erased after it: they no longer count.
    if (block != nullptr && block->live.test(slot_of(node)))
      count_pairs(graph_.label_sets->set(block->label_set_of(slot_of(node))), type, direction, change);
  }
}

namespace {

enum ItemKind : uint64_t {
  kNodeItem = 1,
  kPropertyItem,
  kRelationshipItem,
  kAdjacencyItem,
  kIndexItem,
  kSystemItem,
  kIndexProgressItem
};

template <size_t N>
Sum128 hash_words(const uint64_t (&words)[N]) {
  return hash128({reinterpret_cast<const char*>(words), sizeof(words)});
}

}  // namespace

Sum128 node_item(NodeId id, std::span<const LabelId> labels) {
  uint64_t seed = checksum64({reinterpret_cast<const char*>(labels.data()), labels.size_bytes()});
  return hash_words({kNodeItem, id, labels.size(), seed});
}

Sum128 property_item(EntityKind kind, uint64_t id, PropertyKeyId key, const Value& value) {
  uint64_t words[3] = {kPropertyItem | static_cast<uint64_t>(kind) << 8, id, key};
  constexpr size_t kKeptBytes = 4096;
  thread_local std::string bytes;
  bytes.assign(reinterpret_cast<const char*>(words), sizeof(words));
  encode_value(value, &bytes);
  const Sum128 item = hash128(bytes);
  if (bytes.capacity() > kKeptBytes) std::string().swap(bytes);
  return item;
}

Sum128 relationship_item(RelationshipId id, TypeId type, NodeId start, NodeId end) {
  return hash_words({kRelationshipItem, id, type, start, end});
}

Sum128 adjacency_item(NodeId node, TypeId type, NodeId neighbour, RelationshipId relationship) {
  return hash_words({kAdjacencyItem, node, type, neighbour, relationship});
}

Sum128 index_item(IndexId index, std::string_view key_and_id) {
  return hash128(key_and_id, static_cast<uint64_t>(kIndexItem) << 32 | index);
}

Sum128 index_progress_item(IndexId index, uint64_t next) {
  return next == 0 ? Sum128{} : hash_words({kIndexProgressItem, index, next});
}

Sum128 system_item(std::string_view key, std::string_view value) {
  Sum128 item = hash_words({kSystemItem, checksum64(key), checksum64(value), key.size()});
  if (key.starts_with(kDatabaseRecordPrefix)) item.low = 0;  // users' cached rights go by that half: access_version
  return item;
}

void GraphWriter::node_sum(NodeId id, LabelSetId labels, bool add) {
  Sum128 item = node_item(id, graph_.label_sets->set(labels));
  if (add) graph_.meta.sums.nodes += item;
  else graph_.meta.sums.nodes -= item;
}

void GraphWriter::relationship_sums(RelationshipId id, TypeId type, NodeId start, NodeId end, bool add) {
  Sum128 item = relationship_item(id, type, start, end);
  Sum128 out = adjacency_item(start, type, end, id), in = adjacency_item(end, type, start, id);
  Sums& sums = graph_.meta.sums;
  if (add) {
    sums.relationships += item;
    sums.out_adjacency += out;
    sums.in_adjacency += in;
  } else {
    sums.relationships -= item;
    sums.out_adjacency -= out;
    sums.in_adjacency -= in;
  }
}

}  // namespace graft::graph
