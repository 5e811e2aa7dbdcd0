#include "graph/read/pair_unique.h"

#include <algorithm>
#include <array>

#include "base/work_meter.h"

namespace graft::graph {
namespace {

const std::string& pair_unique_options() {
  static const std::string options = [] {
    std::string bytes;
    encode_value(Value::map({{"pairUnique", Value::boolean(true)}}), &bytes);
    return bytes;
  }();
  return options;
}

}  // namespace

bool is_pair_unique(const IndexDefinition& index) {
  return !index.options.empty() && index.options == pair_unique_options();
}

void make_pair_unique(IndexDefinition* index) { index->options = pair_unique_options(); }

// Many pairs may share a value, and one pair may have many relationships. So the entries with the value are read only
// until they outnumber the relationships that the pair can have.
RelationshipId find_in_pair(const GraphView& view, const IndexDefinition& index, NodeId start, NodeId end,
                            const Value& value, RelationshipId except) {
  const std::span<const TypeId> type = index.labels_or_types;
  const std::unique_ptr<NodeCursor> entries = view.index_seek(index.id, {&value, 1});
  const uint64_t most =
      std::min(view.degree(start, Direction::kOutgoing, type), view.degree(end, Direction::kIncoming, type));
  std::array<RelationshipId, 256> batch;  // each call of next() descends the index's tree again
  for (uint64_t left = most + 1; left > 0;) {
    const size_t count = entries->next(std::span(batch).first(std::min<uint64_t>(left, batch.size())));
    if (count == 0) return kNoId;
    WorkMeter::steps(count);
    left -= count;
    for (const RelationshipId id : std::span(batch).first(count)) {
      const RelationshipRecord record = view.relationship(id);
      if (id != except && record.start == start && record.end == end) return id;
    }
  }
  std::vector<RelationshipId> parallel;
  view.relationships_between(start, end, Direction::kOutgoing, type, &parallel);
  for (const RelationshipId id : parallel)
    if (id != except && compare_order(view.relationship_property(id, index.keys[0]), value) == 0) return id;
  return kNoId;
}

}  // namespace graft::graph
