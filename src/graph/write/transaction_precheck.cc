// Checks of existing data that the creator of a rule runs on its own snapshot, so that a refusal changes nothing.

#include <algorithm>

#include <fmt/format.h>

#include "base/work_meter.h"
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

// Keeps only a hash of each key, and compares the keys whose hashes are equal.
Status GraphMutations::State::check_stored_duplicates(const IndexDefinition& index) {
  absl::flat_hash_map<uint64_t, uint64_t> first_by_hash;
  IndexKey key, other;
  uint64_t next = 0;
  return walk_entities(view.unrecorded(), index.entity, index.labels_or_types[0], kNoId, &next,
                       [&](uint64_t id) -> Status {
                         WorkMeter::steps(1);
                         if (!writer.covers(index, id)) return Status();
                         const bool has_entry = writer.index_key(index, id, &key);
                         GRAFT_TRY(check_key_size(index, key));
                         if (!has_entry) return Status();
                         GRAFT_TRY(uniqueness.check_plain(index, key, id));
                         const auto [first, is_new] = first_by_hash.try_emplace(checksum64(key.bytes), id);
                         if (is_new || !writer.index_key(index, first->second, &other) || other.bytes != key.bytes)
                           return Status();
                         return Status(uniqueness.duplicate(index, first->second, id));
                       });
}

Status GraphMutations::precheck_new_rules() {
  State& s = *state_;
  const WriteCounters& done = s.counters;
  if (done.unfinished.empty()) return {};
  WriteCounters others;
  others += done;
  others.constraints_added = 0;
  if (done.constraints_added <= 1 && !others.contains_updates()) return {};

  constexpr uint64_t kCheckedAtOnce = 1024;
  const CatalogData& catalog = s.writer.catalog();
  for (SchemaTask& task : s.counters.unfinished) {
    const ConstraintDefinition* constraint = catalog.constraint(task.constraint);
    if (constraint == nullptr || task.is_prechecked) continue;
    read_all_values(s.view.unrecorded(), constraint->entity, constraint->label_or_type, constraint->keys, s.reads());
    if (task.kind == SchemaTask::Kind::kCheckConstraint) {
      for (uint64_t next = 0; next != kNoId; WorkMeter::steps(kCheckedAtOnce)) {
        GRAFT_TRY_ASSIGN(next, s.check_range(task, next, kCheckedAtOnce));
      }
    } else if (const IndexDefinition* index = catalog.index(task.index)) {
      if (const Status unique = s.check_stored_duplicates(*index); !unique.ok())
        return creation_failed(catalog, *constraint, unique.error().message);
    }
    task.is_prechecked = true;
  }
  return {};
}

}  // namespace graft::graph
