// Checks of existing data that the creator of a rule runs on its own snapshot, so that a refusal changes nothing.

#include <algorithm>

#include <fmt/format.h>

#include "base/work_meter.h"
#include "graph/catalog/shape_rules.h"
#include "graph/read/block_sequence.h"
#include "graph/write/indexing/constraint_text.h"
#include "graph/write/maintenance/expiry.h"
#include "graph/write/transaction_state.h"

namespace graft::graph {
namespace {

// A concurrent write that could break the rule then conflicts with the transaction.
void read_all_values(const GraphView& view, EntityKind kind, uint32_t token, std::span<const PropertyKeyId> keys,
                     ReadSet* reads) {
  if (reads == nullptr) return;
  if (kind == EntityKind::kNode) reads->read_label_scan(token);
  else reads->read_type_scan(token);
  uint64_t next = 0;
  const Status read = walk_entities(view, kind, token, kNoId, &next, [&](uint64_t id) {
    WorkMeter::steps(1);
    for (const PropertyKeyId key : keys) reads->read_property(id, kind == EntityKind::kRelationship, key);
    return Status();
  });
  GRAFT_CHECK(read.ok());
}

}  // namespace

// The reads are not recorded, since a mistaken timestamp that slips in meanwhile never expires.
Status GraphMutations::State::check_stored_timestamps(const IndexDefinition& index) {
  uint64_t next = 0;
  return walk_entities(view.unrecorded(), index.entity, index.labels_or_types[0], kNoId, &next, [&](uint64_t id) {
    WorkMeter::steps(1);
    if (!writer.covers(index, id) || !is_mistaken_timestamp(writer.property(index.entity, id, index.keys[0])))
      return Status();
    const char* const kind = index.entity == EntityKind::kNode ? "Node" : "Relationship";
    return Status(mistaken_timestamp_error(writer.catalog(), index, fmt::format("{}({})", kind, id)));
  });
}

// An entity in `known` may have another key by now, so equal hashes prove nothing by themselves.
Status GraphMutations::State::check_known_keys(const IndexDefinition& index, uint64_t id, KnownKeys* known) {
  WorkMeter::steps(1);
  const auto is_covered = [&](uint64_t entity) {
    return exists(view.unrecorded(), {index.entity, entity}) && writer.covers(index, entity);
  };
  if (!is_covered(id)) return {};
  IndexKey& key = checked_key;
  const bool has_entry = writer.index_key(index, id, &key);
  GRAFT_TRY(check_key_size(index, key));
  if (!has_entry) return {};
  GRAFT_TRY(uniqueness.check_plain(index, key, id));
  const uint64_t twin = std::exchange(known->by_hash.try_emplace(checksum64(key.bytes), id).first->second, id);
  IndexKey other;
  if (twin == id || !is_covered(twin) || !writer.index_key(index, twin, &other) || other.bytes != key.bytes) return {};
  return uniqueness.duplicate(index, twin, id);
}

Status GraphMutations::precheck_new_rules() {
  State& s = *state_;
  const WriteCounters& done = s.counters;
  if (done.unfinished.empty()) return {};
  for (const SchemaTask& task : done.unfinished)
    if (!task.joined && !rules_of_proof(s.writer.catalog(), task.constraint).empty())
      return s.check_proof_stands_alone(task.constraint);
  WriteCounters others;
  others += done;
  others.constraints_added = 0;
  if (done.constraints_added <= 1 && !others.contains_updates()) return {};

  constexpr uint64_t kCheckedAtOnce = 1024;
  const CatalogData& catalog = s.writer.catalog();
  for (SchemaTask& task : s.counters.unfinished) {
    const ConstraintDefinition* constraint = catalog.constraint(task.constraint);
    if (constraint == nullptr) continue;
    const bool is_first = !std::exchange(task.is_prechecked, true);
    if (is_first)
      read_all_values(s.view.unrecorded(), constraint->entity, constraint->label_or_type, constraint->keys, s.reads());
    if (is_first && s.reads() != nullptr)  // only rules on degrees and cycles have tokens here
      for (const TypeId type : constraint->shape.tokens) s.reads()->read_type_scan(type);
    if (task.kind == SchemaTask::Kind::kCheckConstraint) {  // later writes are checked by the constraint itself
      for (uint64_t next = is_first ? 0 : kNoId; next != kNoId; WorkMeter::steps(kCheckedAtOnce)) {
        GRAFT_TRY_ASSIGN(next, s.check_range(task, next, kCheckedAtOnce));
      }
      continue;
    }
    const IndexDefinition* index = catalog.index(task.index);
    if (index == nullptr) continue;
    State::KnownKeys& known = s.known_keys[index->id];
    const auto check = [&](uint64_t id) { return s.check_known_keys(*index, id, &known); };
    Status unique;
    if (std::vector<EntityChange> changes; known.position && changes_since(*known.position, &changes)) {
      for (const EntityChange& change : changes)
        if (unique.ok() && change.entity == index->entity) unique = check(change.id);
    } else {
      uint64_t next = 0;
      unique = walk_entities(s.view.unrecorded(), index->entity, index->labels_or_types[0], kNoId, &next, check);
    }
    if (!unique.ok()) return creation_failed(catalog, *constraint, unique.error().message);
    known.position = change_position();
  }
  return {};
}

}  // namespace graft::graph
