#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "server/bolt/packstream.h"

namespace graft::server {

// A node or relationship in a RECORD. The PackReaders are positioned at the corresponding fields.
struct PackedEntity {
  bool is_node = true, deleted = false;
  int64_t id = 0, start = 0, end = 0;
  std::string_view element_id{}, start_element_id{}, end_element_id{};
  PackReader names{"\x90"}, properties{"\xA0"};  // the labels or the type; at first an empty list and an empty map
  std::vector<PackedEntity> ends{};
};

// `in` is positioned after the head of the structure.
PackedEntity read_entity(const PackItem& head, PackReader* in);
// Returns a path's nodes and relationships in alternation, or an empty vector if an index is out of range.
std::vector<PackedEntity> read_walk(PackReader* in);

}  // namespace graft::server
