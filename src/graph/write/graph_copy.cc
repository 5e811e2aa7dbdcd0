#include "graph/write/graph_copy.h"

#include <algorithm>

#include "graph/catalog/catalog_data.h"
#include "graph/history/event.h"
#include "graph/read/block_sequence.h"
#include "graph/read/read_set.h"

namespace graft::graph {
namespace {

// A step holds up other writers for about as long as one of their batches.
constexpr uint64_t kCopiedPerStep = 1024;
constexpr ReplayCost kCostOfCopyStep = std::chrono::milliseconds(40);

// These return where to continue, or kNoId.

uint64_t copy_names(const TokenTable& tokens, NameKind kind, uint64_t from, GraphTransaction& target) {
  const uint64_t end = std::min<uint64_t>(from + kCopiedPerStep, tokens.end());
  for (auto id = static_cast<uint32_t>(from); id < end; ++id)
    if (tokens.has(id)) target.restore_name(kind, id, tokens.name(id));
  return end == tokens.end() ? kNoId : end;
}

// The target is still empty, so everything is online at once, and is kept up to date from then on.
Result<uint64_t> copy_schema(const CatalogData& catalog, GraphTransaction& target) {
  for (LabelSchema schema : catalog.schemas()) {
    schema.validating = false;
    GRAFT_TRY(target.create_label_schema(std::move(schema)));
  }
  for (ConstraintDefinition constraint : catalog.constraints()) {
    if (target.view().catalog_data().constraint(constraint.name) != nullptr) continue;  // a schema's primary key
    constraint.backing_index = kNoToken;
    constraint.validating = false;
    GRAFT_TRY(target.create_constraint(std::move(constraint)));
  }
  for (IndexDefinition index : catalog.indexes()) {
    if (index.state == IndexState::kFailed || target.view().catalog_data().index(index.name) != nullptr) continue;
    index.state = IndexState::kOnline;
    GRAFT_TRY(target.create_index(std::move(index)));
  }
  return kNoId;
}

Result<uint64_t> copy_entities(const GraphView& source, EntityKind kind, uint64_t from, GraphTransaction& target) {
  const ReplayCost max_cost = target.replay_cost() + kCostOfCopyStep;
  uint64_t left_at = kNoId;
  const auto copy = [&](uint64_t id) -> Status {
    if (left_at == kNoId && target.replay_cost() >= max_cost) left_at = id;
    if (left_at != kNoId) return {};
    const PropertyList properties = properties_of(source, {kind, id});
    return kind == EntityKind::kNode ? target.restore_node(id, source.labels(id), properties)
                                     : target.restore_relationship(id, source.relationship(id), properties);
  };
  GRAFT_TRY(walk_entities(source, kind, kNoToken, kCopiedPerStep, &from, copy));
  return left_at != kNoId ? left_at : from;
}

Result<uint64_t> copy_phase(const GraphView& source, const CopyPosition& at, GraphTransaction& target) {
  using enum CopyPosition::Phase;
  const CatalogData& catalog = source.catalog_data();
  switch (at.phase) {
    case kLabels: return copy_names(catalog.label_tokens(), NameKind::kLabel, at.next, target);
    case kTypes: return copy_names(catalog.type_tokens(), NameKind::kType, at.next, target);
    case kKeys: return copy_names(catalog.key_tokens(), NameKind::kPropertyKey, at.next, target);
    case kSchema: return copy_schema(catalog, target);
    case kNodes: return copy_entities(source, EntityKind::kNode, at.next, target);
    default: return copy_entities(source, EntityKind::kRelationship, at.next, target);
  }
}

}  // namespace

Result<CopyPosition> copy_step(const GraphView& source, CopyPosition from, GraphTransaction& target) {
  while (from.phase != CopyPosition::Phase::kDone) {
    GRAFT_TRY_ASSIGN(from.next, copy_phase(source, from, target));
    if (from.next != kNoId) break;
    from = {static_cast<CopyPosition::Phase>(static_cast<uint8_t>(from.phase) + 1), 0};
  }
  if (from.phase == CopyPosition::Phase::kDone) target.reserve_ids();
  if (source.pin_cancelled())
    return Error{ErrorCode::kTransactionTerminated, "The source changed too much while it was being copied."};
  return from;
}

}  // namespace graft::graph
