#pragma once

// Holds the rows whose keys do not fit into a full GroupTable. The rows wait on disk with their input positions,
// partitioned by hash. After the input ends, each partition is grouped in its own table, which may overflow in turn.
// All rows of a group thus reach one aggregate state in input order, and states are never written to disk. The results
// are merged by the position of each group's first row.

#include <memory>
#include <optional>
#include <vector>

#include "cypher/executor/group_table.h"
#include "cypher/executor/spill/hash_partitions.h"
#include "cypher/executor/spill/sorted_runs.h"
#include "cypher/executor/spill/spill_gauge.h"

namespace graft::cypher {

class GroupOverflow {
 public:
  // Reduces each group of a partition to one result row.
  class Reducer {
   public:
    virtual ~Reducer() = default;
    virtual void begin_partition() = 0;
    // `rows` has the columns given to divert(), followed by the input position.
    virtual void reduce(const SpillRows& rows, const uint32_t* groups, uint32_t group_count) = 0;
    virtual void spill_states() = 0;  // called when memory is short
    // Writes the result rows of the next groups to `out`, in group order. Returns false when no group is left.
    virtual bool next_groups(const GroupTable& table, SpillRows* out) = 0;
  };

  // keys: the number of leading columns that form the grouping key.
  GroupOverflow(QueryContext& context, size_t keys);

  void add(SpillRows* from, std::span<const uint32_t> rows);
  // Moves the rows whose keys are not in the table to disk. Sets *groups to the groups of the remaining rows.
  void divert(const GroupTable& table, SpillRows* rows, std::vector<uint32_t>* groups);

  // Call once, after all rows have been added. Without a reducer, the result of a group is its first row.
  void reduce(Reducer* reducer);
  SpillRows* next();  // returns the next result rows, which have one extra column, or null at the end

 private:
  struct Partition {
    SpillRun rows;
    uint32_t level = 0;
  };
  void set_aside(const GroupTable& table, SpillRows* rows, std::vector<uint32_t>* groups);
  void end_overflow(uint32_t level);
  void reduce_partition(const Partition& partition, Reducer* reducer);
  void write_groups(const GroupTable& table, std::span<const uint64_t> positions, Reducer& reducer);
  void write_results(const SpillRows& from, std::span<const uint32_t> rows);

  QueryContext& context_;
  const size_t keys_;
  uint64_t position_ = 0;
  std::optional<HashPartitions> overflow_;  // the rows that did not fit into the current table
  std::vector<Partition> waiting_;
  SortedRuns results_;  // the first column holds each result's input position
  std::vector<uint32_t> absent_, present_;
  SpillRows staying_;
};

}  // namespace graft::cypher
