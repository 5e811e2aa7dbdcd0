#pragma once

// The distinct values of one column, numbered as by a GroupTable. Once they are a good share of the graph's nodes or
// relationships, an array by id replaces the table: it needs no hashes, and never grows.

#include <cstdint>
#include <vector>

#include "cypher/executor/group_table.h"

namespace graft::cypher {

class ValueNumbers {
 public:
  ValueNumbers(QueryContext& context, bool may_use_array)
      : context_(context), table_(context), memory_(context), may_use_array_(may_use_array) {}
  void find_or_add(const Column& values, uint32_t count, uint32_t* numbers);
  uint32_t size() const { return by_id_.empty() ? table_.size() : in_array_; }
  void reserve(size_t values) {
    if (by_id_.empty()) table_.reserve(values);
  }
  GroupTable& table();  // moves the values back from the array, for good

 private:
  void consider_array();
  bool fit_array(const Column& values, uint32_t count) const;

  QueryContext& context_;
  GroupTable table_;
  std::vector<uint32_t> by_id_;  // by id + 1, so that null comes first; empty: the table has the values
  Column::Form form_ = Column::Form::kUnset;
  uint32_t in_array_ = 0;
  MemoryAccount memory_;
  bool may_use_array_;
};

}  // namespace graft::cypher
