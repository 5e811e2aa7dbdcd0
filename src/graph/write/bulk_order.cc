#include "graph/write/bulk_order.h"

#include <algorithm>
#include <array>
#include <numeric>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/codec.h"

namespace graft::graph {
namespace {

struct BucketRow {
  uint32_t end;
  size_t offset;  // in the bucket

  auto operator<=>(const BucketRow&) const = default;
};

// Calls visit(start, row) in the bucket's order.
template <class F>
void for_each_bucket_row(std::string_view bucket, const F& visit) {
  for (ByteReader reader(bucket); !reader.done(); reader.bytes()) {
    const size_t offset = bucket.size() - reader.remaining();
    const uint32_t start = reader.u32();
    visit(start, BucketRow{reader.u32(), offset});
  }
}

// Counting sort by start node, since comparing random ids causes branch mispredictions. Each node's few rows are then
// sorted by comparison.
std::vector<BucketRow> sorted_bucket_rows(std::string_view bucket) {
  std::array<size_t, kSlotsPerBlock + 1> next{};
  for_each_bucket_row(bucket, [&](uint32_t start, BucketRow) { ++next[slot_of(start) + 1]; });
  std::partial_sum(next.begin(), next.end(), next.begin());
  std::vector<BucketRow> rows(next.back());
  for_each_bucket_row(bucket, [&](uint32_t start, BucketRow row) { rows[next[slot_of(start)]++] = row; });
  for (uint32_t slot = 0; slot < kSlotsPerBlock; ++slot)
    std::sort(rows.data() + (slot == 0 ? 0 : next[slot - 1]), rows.data() + next[slot]);
  return rows;
}

}  // namespace

void RelationshipSorter::add(TypeId type, NodePair nodes, std::span<const PropertyKeyId> keys,
                             std::span<const Value> values) {
  constexpr size_t kBytesPerBucket = 96;
  GRAFT_CHECK(((nodes.start | nodes.end) >> 32) == 0);
  properties_.clear();
  for (size_t i = 0; i < keys.size(); ++i) {
    if (values[i].is_null()) continue;
    ByteWriter(&properties_).varint(keys[i]);
    encode_value(values[i], &properties_);
  }
  const auto [place, is_new] = buckets_.try_emplace(uint64_t{type} << 32 | block_of(nodes.start));
  std::string& bucket = place->second;
  const size_t capacity = bucket.capacity();
  ByteWriter writer(&bucket);
  writer.u64(nodes.end << 32 | nodes.start);
  writer.bytes(properties_);
  bytes_ += bucket.capacity() - capacity + (is_new ? kBytesPerBucket : 0);
}

Status RelationshipSorter::drain(const Visit& visit) {
  std::vector<uint64_t> order;
  order.reserve(buckets_.size());
  for (const auto& [place, bucket] : buckets_) order.push_back(place);
  std::ranges::sort(order);
  bytes_ = 0;
  std::vector<PropertyKeyId> keys;
  List values;
  for (const uint64_t place : order) {
    const std::string bucket = std::move(buckets_.extract(place).mapped());
    for (const BucketRow& row : sorted_bucket_rows(bucket)) {
      ByteReader reader(std::string_view(bucket).substr(row.offset));
      const NodePair nodes{reader.u32(), reader.u32()};
      keys.clear();
      values.clear();
      for (std::string_view properties = reader.bytes(); !properties.empty();) {
        ByteReader key(properties);
        keys.push_back(static_cast<PropertyKeyId>(key.varint()));
        properties = key.raw(key.remaining());
        GRAFT_CHECK(decode_value(&properties, &values.emplace_back()));
      }
      GRAFT_TRY(visit(static_cast<TypeId>(place >> 32), nodes, keys, values));
    }
  }
  return {};
}

}  // namespace graft::graph
