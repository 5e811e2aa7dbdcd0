#include "graph/write/databases/graph_copy.h"

#include <algorithm>

#include "graph/catalog/catalog_data.h"
#include "graph/catalog/shape_rules.h"
#include "graph/history/event.h"
#include "graph/read/block_sequence.h"
#include "graph/read/lost_pin.h"
#include "graph/read/read_set.h"
#include "graph/write/copied_rules.h"

namespace graft::graph {
namespace {

// One step delays other writers about as long as one batch of ordinary writes takes.
constexpr uint64_t kCopiedPerStep = 1024;
constexpr ReplayCost kCostOfCopyStep = std::chrono::milliseconds(40);

// The copy functions below return the id at which to continue, or kNoId when finished.

uint64_t copy_names(const TokenTable& tokens, NameKind kind, uint64_t from, GraphTransaction& target) {
  const uint64_t end = std::min<uint64_t>(from + kCopiedPerStep, tokens.end());
  for (auto id = static_cast<uint32_t>(from); id < end; ++id)
    if (tokens.has(id)) target.restore_name(kind, id, tokens.name(id));
  return end == tokens.end() ? kNoId : end;
}

Result<uint64_t> copy_entities(const GraphView& source, EntityKind kind, uint64_t from, GraphTransaction& target) {
  const ReplayCost max_cost = target.replay_cost() + kCostOfCopyStep;
  UnprovenRules unproven(source.catalog_data(), target);
  uint64_t left_at = kNoId;
  const auto copy = [&](uint64_t id) -> Status {
    if (left_at == kNoId && target.replay_cost() >= max_cost) left_at = id;
    if (left_at != kNoId) return {};
    const PropertyList properties = properties_of(source, {kind, id});
    return unproven.admit([&] {
      return kind == EntityKind::kNode ? target.restore_node(id, source.labels(id), properties)
                                       : target.restore_relationship(id, source.relationship(id), properties);
    });
  };
  GRAFT_TRY(walk_entities(source, kind, kNoToken, kCopiedPerStep, &from, copy));
  return left_at != kNoId ? left_at : from;
}

Result<uint64_t> copy_receipts(const GraphView& source, std::optional<Receipt>* last, GraphTransaction& target,
                               const ReceiptFilter& filter) {
  constexpr size_t kReceiptBytesPerStep = 256 << 10, kBytesOfAnId = 256;
  const ReceiptReader receipts(source.reader(), source.meta());
  for (size_t bytes = 0; bytes < kReceiptBytesPerStep;) {
    *last = receipts.next(*last ? &**last : nullptr);
    if (!*last) return kNoId;
    Receipt receipt = **last;
    bytes += kBytesOfAnId + receipt.content.size();
    if (filter == nullptr || filter(&receipt)) GRAFT_TRY(target.add_receipt(std::move(receipt)));
  }
  return uint64_t{0};
}

Result<uint64_t> copy_finished_schemas(const CatalogData& source, GraphTransaction& target) {
  for (const LabelSchema& schema : source.schemas())
    if (!schema.validating) GRAFT_TRY(copy_schema(source, schema, target));
  GRAFT_TRY(copy_shape_rules(source, target));
  return kNoId;
}

bool has_rules_for_the_end(const CatalogData& source) {
  return !source.schemas().empty() ||
         std::ranges::any_of(source.constraints(), is_shape_rule, &ConstraintDefinition::kind);
}

Result<uint64_t> copy_unfinished_schemas(const CatalogData& source, CopyPosition* at, GraphTransaction& target) {
  for (; at->schema < source.schemas().size(); ++at->schema, at->next = 0) {
    const LabelSchema& schema = *std::next(source.schemas().begin(), static_cast<ptrdiff_t>(at->schema));
    if (!schema.validating) continue;
    GRAFT_TRY_ASSIGN(const uint64_t next, copy_schema_if_it_fits(source, schema, at->next, kCopiedPerStep, target));
    if (next != kNoId) return next;
  }
  return kNoId;
}

Result<uint64_t> copy_phase(const GraphView& source, CopyPosition* at, GraphTransaction& target,
                            const ReceiptFilter& filter, StatementFilter statement_filter) {
  using enum CopyPosition::Phase;
  const CatalogData& catalog = source.catalog_data();
  switch (at->phase) {
    case kLabels: return copy_names(catalog.label_tokens(), NameKind::kLabel, at->next, target);
    case kTypes: return copy_names(catalog.type_tokens(), NameKind::kType, at->next, target);
    case kKeys: return copy_names(catalog.key_tokens(), NameKind::kPropertyKey, at->next, target);
    case kIndexes:
      for (const auto& statement : catalog.stored_statements())
        target.restore_stored_statement(statement_filter == nullptr ? statement : statement_filter(source, statement));
      GRAFT_TRY(copy_indexes(catalog, target));
      return kNoId;
    case kNodes: return copy_entities(source, EntityKind::kNode, at->next, target);
    case kRelationships: return copy_entities(source, EntityKind::kRelationship, at->next, target);
    case kReceipts: return copy_receipts(source, &at->last_receipt, target, filter);
    case kSchemas: return copy_finished_schemas(catalog, target);
    default: return copy_unfinished_schemas(catalog, at, target);
  }
}

}  // namespace

Result<CopyPosition> copy_step(const GraphView& source, CopyPosition from, GraphTransaction& target,
                               const ReceiptFilter& filter, StatementFilter statement_filter) {
  while (from.phase != CopyPosition::Phase::kDone) {
    GRAFT_TRY_ASSIGN(from.next, copy_phase(source, &from, target, filter, statement_filter));
    if (from.next != kNoId) break;
    from = {static_cast<CopyPosition::Phase>(static_cast<uint8_t>(from.phase) + 1), 0};
    // Copy the schemas in a separate commit, because a commit validates its new entities against its final schemas.
    if (from.phase == CopyPosition::Phase::kSchemas && has_rules_for_the_end(source.catalog_data())) break;
  }
  if (from.phase == CopyPosition::Phase::kDone) target.reserve_ids();
  if (storage::is_damaged(source.version())) return lost_pin(source);
  if (source.pin_cancelled())
    return Error{ErrorCode::kTransactionTerminated, "The source changed too much while it was being copied."};
  return from;
}

}  // namespace graft::graph
