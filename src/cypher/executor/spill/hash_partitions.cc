#include "cypher/executor/spill/hash_partitions.h"

#include "cypher/executor/group_table.h"

namespace graft::cypher {

HashPartitions::HashPartitions(QueryContext& context, size_t keys, uint32_t level)
    : keys_(keys), level_(level), runs_(kCount, SpillRun(std::make_shared<SpillFile>(context))), rows_(kCount) {}

void HashPartitions::add(const SpillRows& from, std::span<const uint32_t> rows) {
  if (rows.empty()) return;
  hashes_.resize(from.size);
  GroupTable::hash(std::span(from.columns).first(keys_), from.size, hashes_.data());
  // Mixes the hash again (as in SplitMix64), so that a partition's keys still spread over a table or the next level.
  const uint64_t seed = (level_ + uint64_t{1}) * 0x9E3779B97F4A7C15;
  for (const uint32_t row : rows) {
    uint64_t mixed = hashes_[row] + seed;
    mixed = (mixed ^ mixed >> 30) * 0xBF58476D1CE4E5B9;
    mixed = (mixed ^ mixed >> 27) * 0x94D049BB133111EB;
    rows_[(mixed >> 32) % kCount].push_back(row);
  }
  const ColumnRefs columns = from.refs();
  for (size_t partition = 0; partition < kCount; ++partition) {
    if (!rows_[partition].empty()) runs_[partition].add(columns, rows_[partition]);
    rows_[partition].clear();
  }
}

std::vector<SpillRun> HashPartitions::finish() {
  for (SpillRun& run : runs_) run.finish();
  return std::move(runs_);
}

}  // namespace graft::cypher
