#pragma once

// A hash join of sides that do not fit into memory (a Grace join). Both sides are partitioned by the hash of their
// keys, and each pair of partitions is joined by itself. The rows of the leading side carry their positions, by which
// the results are merged: results come in the order of the leading side, and for each leading row in the order of the
// other side.

#include <vector>

#include "cypher/executor/join/join_table.h"
#include "cypher/executor/spill/hash_partitions.h"
#include "cypher/executor/spill/sorted_runs.h"

namespace graft::cypher {

class SpilledJoin {
 public:
  // The slots of the result. With a weight the other side is only counted, and a leading row may come several times,
  // each with a part of its count.
  struct Slots {
    std::vector<Slot> leading, other;
    Slot weight = kNoSlot;
  };
  SpilledJoin(QueryContext& context, size_t keys, Slots slots);

  // keys: as JoinKeys gives them, for `count` rows from `first` on.
  void add(bool leads, GroupTable::Keys keys, const Batch& rows, uint32_t first, uint32_t count);
  bool next(Batch* out);  // after all rows. False at the end

 private:
  struct Pair {
    SpillRun leading, other;
    uint32_t level = 0;
    uint64_t rows_before = 0;  // the number of rows that `other` had before its last partitioning
  };
  void add_pairs(HashPartitions& leading, HashPartitions& other, uint32_t level);
  bool join(const Pair& pair);
  void probe(const SpillRun& leading, const JoinTable& table, const SpillRows& other);
  void split(const Pair& pair);

  QueryContext& context_;
  const size_t keys_;
  const Slots slots_;
  std::vector<Slot> result_slots_;  // the input position follows these columns
  HashPartitions leading_, other_;
  uint64_t position_ = 0;
  std::vector<Pair> waiting_;
  SortedRuns results_;
  bool joined_ = false;
};

}  // namespace graft::cypher
