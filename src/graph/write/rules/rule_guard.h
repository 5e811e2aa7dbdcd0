#pragma once

// Whether a write obeys a rule tells its user something about the data that the check reads: twenty writes under a
// condition would reveal a hidden salary. So a change whose check could read hidden properties or relationships is
// refused before it is made. The refusal depends only on the user's privileges and on labels, never on hidden data.
// Entities that the transaction has created hide nothing from it.

#include <optional>
#include <span>

#include "graph/read/restricted_reads.h"
#include "graph/value/id_set.h"
#include "graph/write/writer.h"

namespace graft::graph {

// A relationship is hidden by its type, or by either of its nodes.
bool sees_all_relationships(const RestrictedReads& user, std::span<const TypeId> types);

// Call the methods only while `restricted` has a value. Their error is kForbidden.
class RuleGuard {
 public:
  RuleGuard(const GraphWriter& writer, const std::optional<GraphView>& restricted)
      : writer_(writer), restricted_(restricted) {}

  void note_created(EntityKind kind, uint64_t id) { created_[static_cast<size_t>(kind)].insert(id); }
  void forget_created();  // at any time

  Status may_set(EntityKind kind, uint64_t id, PropertyKeyId key) const;
  Status may_add_label(NodeId id, LabelId label) const;
  Status may_remove_label(NodeId id, LabelId label) const;
  Status may_create(const RelationshipRecord& record) const;
  Status may_delete(RelationshipId id) const;
  Status may_detach(NodeId id) const;

 private:
  using Rule = ConstraintDefinition;
  const RestrictedReads& user() const { return *restricted_->restriction(); }
  const SchemaLookup& lookup() const { return writer_.catalog().lookup(); }
  bool may_hide_data(EntityKind kind, uint64_t id) const;
  bool sees_inputs(const Rule& rule, uint64_t id) const;
  Status may_change_degree(const Rule& rule, const RelationshipRecord& record) const;
  bool is_own_dead_end(const Rule& rule, NodeId id, Direction direction) const;

  const GraphWriter& writer_;
  const std::optional<GraphView>& restricted_;
  IdSet created_[2];  // by EntityKind
};

}  // namespace graft::graph
