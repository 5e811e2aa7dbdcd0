#pragma once

#include <memory>
#include <span>
#include <string_view>

#include "graph/read/view.h"

namespace graft::graph {

class TokenTable;

// The first blocks of ids that have never been used.
struct NextBlocks {
  uint64_t nodes = 0, relationships = 0;
  bool covers(const NextBlocks& other) const { return nodes >= other.nodes && relationships >= other.relationships; }
};

// Assigns entity ids (block, slot per label set or type) and token numbers, outside the versions: ids taken by a failed
// transaction remain unused. One per leader term. Thread-safe.
class IdAllocator {
 public:
  // Starts above everything that `view` contains.
  explicit IdAllocator(const GraphView& view);
  // For a graph that got ids and names from elsewhere. Later ids come from new blocks.
  void advance_past(const GraphView& view);
  NextBlocks next_blocks() const;
  void skip_to(NextBlocks next);  // another allocator has given out the ids below
  NodeId allocate_node(std::span<const LabelId> sorted_labels);
  RelationshipId allocate_relationship(TypeId type);
  // Always returns the same number for the same name; kNoToken when there are too many (2^20; 2^17 property keys).
  // taken: a table without the name. If it uses that number, as a restored snapshot may, the name gets a new one.
  uint32_t label(std::string_view name, const TokenTable* taken = nullptr);
  uint32_t type(std::string_view name, const TokenTable* taken = nullptr);
  uint32_t property_key(std::string_view name, const TokenTable* taken = nullptr);
  IndexId index();

 private:
  struct State;
  std::shared_ptr<State> state_;
};

}  // namespace graft::graph
