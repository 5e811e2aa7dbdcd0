#pragma once

// Rows on disk in several runs, by the hash of their keys: equivalent keys are in the same run, and rows keep their
// order within it.

#include <vector>

#include "cypher/executor/spill/spill_file.h"

namespace graft::cypher {

class HashPartitions {
 public:
  static constexpr size_t kCount = 16;
  // keys: the number of leading columns that form the key. level: how often these rows have been partitioned before.
  HashPartitions(QueryContext& context, size_t keys, uint32_t level);

  void add(const SpillRows& from, std::span<const uint32_t> rows);
  std::vector<SpillRun> finish();  // returns one run for each of the kCount partitions

 private:
  const size_t keys_;
  const uint32_t level_;
  std::vector<SpillRun> runs_;
  std::vector<uint64_t> hashes_;
  std::vector<std::vector<uint32_t>> rows_;  // by partition
};

}  // namespace graft::cypher
