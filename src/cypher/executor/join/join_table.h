#pragma once

// The two ends of a hash join: the keys of rows as columns, and the table that numbers them.

#include <span>
#include <vector>

#include "cypher/executor/group_table.h"
#include "cypher/executor/operator.h"

namespace graft::cypher {

// Finds the keys of one side's rows, a column for each equality. For one thread.
class JoinKeys {
 public:
  JoinKeys(Executor& executor, const PlanHashJoin& join, bool of_left);

  // Leaves out the rows with a null or NaN, which equal nothing.
  void read(const Batch& batch, std::span<const uint32_t> rows);
  const std::vector<uint32_t>& rows() const { return rows_; }
  std::vector<Column>& columns() { return columns_; }  // a row for each of rows()

 private:
  void drop_unequal();

  Executor& executor_;
  const PlanHashJoin& join_;
  std::vector<EvaluatorPtr> expressions_;  // none: the keys are nodes
  std::vector<Column> columns_;
  std::vector<uint32_t> rows_, kept_;
};

// Lists the rows that belong to each distinct key.
class GroupedRows {
 public:
  explicit GroupedRows(QueryContext& context) : memory_(context) {}

  void add(std::span<const uint32_t> groups);  // appends rows, given the group of each
  // Call after the last add(). If `with_members` is false, count() works but members() does not.
  void index(size_t group_count, bool with_members);
  const std::vector<uint32_t>& groups() const { return groups_; }  // the group of each row
  uint32_t count(uint32_t group) const { return starts_[group + 1] - starts_[group]; }
  std::span<const uint32_t> members(uint32_t group) const { return {members_.data() + starts_[group], count(group)}; }

 private:
  std::vector<uint32_t> groups_, starts_, members_;
  MemoryAccount memory_;
};

// Groups the rows of the left side by their keys. Dense integer keys, such as ids, are mapped to group numbers by
// subtracting the least key. All other keys are hashed.
class JoinTable {
 public:
  explicit JoinTable(QueryContext& context) : hashed_(context), rows_(context), integers_memory_(context) {}

  void add(GroupTable::Keys keys, uint32_t count);  // `keys` must come from JoinKeys
  // Call these two before finish(). They return the memory that finish() needs, and the keys of added rows.
  size_t bytes_to_finish() const;
  std::vector<Column> keys_of(uint32_t first, uint32_t count) const;
  void finish(bool with_members);

  // After finish(), any number of threads may call the following methods.
  size_t group_count() const { return range_ > 0 ? range_ : hashed_.size(); }  // some may be empty
  const GroupedRows& rows() const { return rows_; }
  void find(GroupTable::Keys keys, uint32_t count, uint32_t* groups) const;  // GroupTable::kNone: no row has the key

 private:
  void add_hashed(GroupTable::Keys keys, uint32_t count);
  void empty_integers();
  uint64_t range_of_integers() const;
  uint32_t group_of_integer(uint64_t word) const;
  uint32_t group_of_value(const graph::Value& value) const;

  GroupTable hashed_;
  GroupedRows rows_;
  std::vector<int64_t> integers_;                     // the keys so far, as long as all are integers
  int64_t lowest_ = INT64_MAX, highest_ = INT64_MIN;  // the range of integers_
  MemoryAccount integers_memory_;
  uint64_t least_ = 0, range_ = 0;  // range_ > 0: a key's group is its distance from least_
  std::vector<uint32_t> groups_;
};

}  // namespace graft::cypher
