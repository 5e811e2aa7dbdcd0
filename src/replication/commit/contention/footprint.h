#pragma once

#include <cstdint>

#include "graph/read/read_set.h"

namespace graft::replication {

// The data that a write reserves. Two footprints conflict if one reads data that the other writes.
struct Footprint {
  // Whether the reads stand for themselves, for all data of their kinds (graph::Outline), or for the whole database.
  enum class Width : uint8_t { kExact, kOutline, kDatabase };

  graph::ReadSet read;
  graph::WriteSet written;
  Width width = Width::kExact;
  // An increment takes effect only at its commit, which requests the counter as written. Until then the counter stands
  // here, and keeps out only those readers that would hold it: commits do not wait for each other's open increments.
  graph::TermSet incremented{};
  bool is_commit = false;

  bool is_changed_by(const graph::WriteSet& other) const {
    return width == Width::kDatabase || (width == Width::kOutline && read.outline().meets(other.outline())) ||
           conflicts(read, other);
  }
  bool depends_on(const Footprint& other) const {
    return is_changed_by(other.written) || (!is_commit && read.terms().meets(other.incremented));
  }
  bool conflicts_with(const Footprint& other) const { return depends_on(other) || other.depends_on(*this); }
};

}  // namespace graft::replication
