#pragma once

// The one place that finds the data of a node or relationship that a statement holds. Such an entity is one of these:
//
//   stored    in the statement's own graph
//   deleted   gone from that graph, but a trigger may still read its last state
//   virtual   made by the statement, and in no graph (graph/value/made_entities.h)
//   foreign   stored in another graph, or in a past state

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "graph/read/view.h"
#include "graph/value/made_entities.h"

namespace graft::graph {

// The last known state of an entity that a trigger gets as a parameter, and that no longer exists.
struct DeletedEntity {
  std::vector<LabelId> labels;
  PropertyList properties;  // sorted by key
  RelationshipRecord relationship;
};

// Answers with names, since each graph has its own tokens. An entity that does not exist has no labels, type or
// properties. Several threads may resolve one entity, each with an object of its own.
class ResolvedEntity {
 public:
  // Each pointer may be null. Without `own`, only virtual and foreign entities can be read.
  ResolvedEntity(const GraphView* own, const MadeEntities* made, EntityKind kind, uint64_t id,
                 const DeletedEntity* last_state = nullptr);

  bool is_stored() const { return virtual_ == nullptr && foreign_ == nullptr && last_state_ == nullptr; }
  bool is_virtual() const { return virtual_ != nullptr; }
  const ForeignGraph* foreign_graph() const { return foreign_; }  // null unless the entity is foreign

  Value labels() const;  // a list of strings
  Value type() const;    // a string, or null
  // The ends have the ids by which the statement knows them. Virtual and foreign types have no token.
  RelationshipRecord record() const;
  Map properties() const;  // in no particular order
  Value property(std::string_view key) const;
  std::string element_id() const;

 private:
  const GraphView& view() const;
  RelationshipRecord record_in_view() const;

  const EntityKind kind_;
  const MadeEntity* const virtual_;
  const ForeignGraph* const foreign_;
  const uint64_t id_;  // in view()
  const DeletedEntity* const last_state_;
  const GraphView* const view_;
  std::optional<GraphView> private_view_;  // a copy of a restricted foreign view, which threads cannot share
};

}  // namespace graft::graph
