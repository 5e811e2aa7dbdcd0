#pragma once

#include <cstdint>
#include <limits>
#include <span>
#include <vector>

#include "algorithms/workers.h"

namespace graft::algorithms {

// A number or a list of numbers for each node. A missing value is kNoInteger, NaN or the empty list.
struct Column {
  static constexpr int64_t kNoInteger = std::numeric_limits<int64_t>::min();

  bool of_floats = false;
  std::vector<int64_t> integers;
  std::vector<double> floats;
  std::vector<uint64_t> offsets;  // where each node's list begins, plus the end; empty if the values are not lists

  static Column of(std::vector<int64_t> values) { return {.integers = std::move(values)}; }
  static Column of(std::vector<double> values) { return {.of_floats = true, .floats = std::move(values)}; }
  // Cuts the values into lists of equal length.
  Column as_lists(Node nodes, size_t length) && {
    offsets = tabulate<uint64_t>(size_t{nodes} + 1, [&](size_t v) { return v * length; });
    return std::move(*this);
  }

  bool of_lists() const { return !offsets.empty(); }
  size_t begin(Node v) const { return of_lists() ? offsets[v] : v; }
  size_t end(Node v) const { return begin(v + 1); }
  double number(size_t at) const {
    if (of_floats) return floats[at];
    return integers[at] == kNoInteger ? std::numeric_limits<double>::quiet_NaN() : static_cast<double>(integers[at]);
  }
  size_t bytes() const { return (integers.capacity() + floats.capacity() + offsets.capacity()) * sizeof(uint64_t); }

  // The column whose node i has the value of node from[i], or none for kNoNode.
  Column gathered(std::span<const Node> from) const;
};

}  // namespace graft::algorithms
