#pragma once

// Sorted runs on disk, and their merge. The merge is stable: among rows with equal keys, earlier runs come first.
// Operators that work in partitions restore their input order by merging on the input position.

#include <memory>
#include <vector>

#include "cypher/executor/spill/spill_file.h"

namespace graft::cypher {

class SortedRuns {
 public:
  struct Key {
    size_t column = 0;
    bool descending = false;
  };
  SortedRuns(QueryContext& context, std::vector<Key> keys);
  ~SortedRuns();

  void begin_run();
  void add(const ColumnRefs& columns, std::span<const uint32_t> rows) { runs_.back().add(columns, rows); }

  // After the last add(): the next rows, which the caller may take. Null at the end.
  SpillRows* next();

 private:
  class Merge;
  void merge_to_fewer_runs();

  QueryContext& context_;
  const std::vector<Key> keys_;
  std::shared_ptr<SpillFile> file_;
  std::vector<SpillRun> runs_;
  std::unique_ptr<Merge> merge_;
};

}  // namespace graft::cypher
