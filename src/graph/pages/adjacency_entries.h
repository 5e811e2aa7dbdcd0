#pragma once

// Adjacency entries in memory, while a group or leaf is rebuilt.

#include <cstring>
#include <string>

#include "graph/pages/adjacency.h"

namespace graft::graph {

// Its ids have 4 bytes until one needs 8.
class EntryBuffer {
 public:
  void clear() {
    neighbours_.clear();
    relationships_.clear();
    wide_ = false;
  }
  uint32_t count() const { return static_cast<uint32_t>(neighbours_.size() / width()); }
  bool wide() const { return wide_; }
  size_t bytes(uint32_t count) const { return 2 * width() * count; }
  EntryArrays arrays() const { return {neighbours_.data(), relationships_.data(), count(), wide_}; }

  void add(NodeId neighbour, RelationshipId relationship) {
    if (!wide_ && ((neighbour | relationship) >> 32) != 0) widen();
    neighbours_.append(reinterpret_cast<const char*>(&neighbour), width());
    relationships_.append(reinterpret_cast<const char*>(&relationship), width());
  }
  void add(const EntryArrays& others, uint32_t from, uint32_t to) {
    if (from == to) return;
    if (others.wide != wide_ || others.relationships == nullptr) {
      for (uint32_t i = from; i < to; ++i) add(others.neighbour(i), others.relationship(i));
      return;
    }
    neighbours_.append(others.neighbours + from * width(), (to - from) * width());
    relationships_.append(others.relationships + from * width(), (to - from) * width());
  }
  // Writes bytes(to - from).
  void write(uint32_t from, uint32_t to, char* out) const {
    const size_t half = (to - from) * width();
    std::memcpy(out, neighbours_.data() + from * width(), half);
    std::memcpy(out + half, relationships_.data() + from * width(), half);
  }

 private:
  size_t width() const { return wide_ ? 8 : 4; }
  void widen() {
    for (std::string* ids : {&neighbours_, &relationships_}) {
      std::string wide(2 * ids->size(), '\0');
      for (size_t at = 0; at < ids->size(); at += 4) std::memcpy(wide.data() + 2 * at, ids->data() + at, 4);
      ids->swap(wide);
    }
    wide_ = true;
  }

  std::string neighbours_, relationships_;
  bool wide_ = false;
};

}  // namespace graft::graph
