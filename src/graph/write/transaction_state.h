#pragma once

// The internals of GraphTransaction. Each effect is one call below: it checks, writes, and records how to undo it. The
// public calls and replay are built from these.

#include <atomic>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include <absl/container/btree_map.h>
#include <absl/container/flat_hash_map.h>
#include <absl/container/flat_hash_set.h>

#include "base/codec.h"
#include "graph/access/access_rights.h"
#include "graph/catalog/catalog_codec.h"
#include "graph/catalog/schema_lookup.h"
#include "graph/history/entity_set.h"
#include "graph/history/history_writer.h"
#include "graph/history/schema_changes.h"
#include "graph/read/read_set.h"
#include "graph/search/analysis_version.h"
#include "graph/write/capture/history_capture.h"
#include "graph/write/catalog_editor.h"
#include "graph/write/change_reader.h"
#include "graph/write/given_ids.h"
#include "graph/write/indexing/constraint_text.h"
#include "graph/write/indexing/index_builder.h"
#include "graph/write/indexing/uniqueness_check.h"
#include "graph/write/privileges/privilege_check.h"
#include "graph/write/rules/rule_checker.h"
#include "graph/write/rules/rule_guard.h"
#include "graph/write/staged_changes.h"
#include "graph/write/transaction.h"
#include "graph/write/undo_log.h"
#include "graph/write/undo_objects.h"
#include "graph/write/write_mode.h"
#include "graph/write/writer.h"

namespace graft::graph {

constexpr bool adds_to_catalog(ChangeKind kind) {
  using enum ChangeKind;
  return kind == kLabelToken || kind == kTypeToken || kind == kKeyToken || kind == kCreateIndex ||
         kind == kCreateConstraint || kind == kCreateSchema;
}

struct GraphMutations::State {  // many methods: each kind of change is checked, applied, replayed and undone
  State(std::unique_ptr<storage::Fork> fork, IdAllocator& allocator, std::shared_ptr<ReadSet> reads)
      : writer(std::move(fork)), ids(allocator), read_set(std::move(reads)), view(writer.graph(), read_set) {
    writer.note_writes_in(&terms);
    if (read_set != nullptr) given = std::make_shared<GivenIds>();
  }

  struct Mark {
    size_t undo, changes, pending, checked_notes;
    WriteCounters counters;
  };
  using Note = RuleChecker::Note;

  bool is_checked() const { return mode == WriteMode::kChecked; }
  Mark here() const { return {undo.end(), change_bytes(), pending.end(), checked_notes, counters}; }
  void back_to(const Mark& mark);
  void undo_one(const UndoRecord& record);
  void remember(const UndoRecord& record, const Value& old_value = {}) {
    if (keeps_undo_log(mode)) undo.push(record, old_value);
  }
  void remember(UndoRecord::Kind kind, std::shared_ptr<const void> object) {
    if (keeps_undo_log(mode)) undo.push(kind, std::move(object));
  }
  template <class F>
  void record(ChangeKind kind, F&& fill) {
    if (!is_checked()) return;
    const size_t begin = changes.size();
    ByteWriter w(&changes);
    w.u8(static_cast<uint8_t>(kind));
    fill(w);
    if (adds_to_catalog(kind)) counters.catalog_bytes += changes.size() - begin;
    if (changes.size() >= next_charge) [[unlikely]]
      charge_or_spill();
  }
  size_t change_bytes() const { return changes.size() + (huge == nullptr ? 0 : huge->change_bytes); }
  void add_note(const Note& note) { pending.append({reinterpret_cast<const char*>(&note), sizeof(note)}); }
  void note_for_rules(const Note& note) {
    if (is_checked() && writer.catalog().lookup().checks_at_commit(note.entity)) add_note(note);
  }
  ReadSet* reads() const { return read_set.get(); }
  const GraphView& seen() const { return restricted ? *restricted : view; }

  // An id for a new entity: a fresh one, or the one from the run that is being repeated.
  NodeId node_id(const std::vector<LabelId>& sorted_labels);
  RelationshipId relationship_id(TypeId type);

  // Tokens. False: the number or name is already taken.
  bool add_token(ChangeKind kind, uint32_t id, std::string_view name);
  uint32_t token(ChangeKind kind, std::string_view name);
  Error unknown_token(const char* what, uint32_t most) const;  // or why token() refused the name

  // Entities (transaction_entities.cc).
  Status create_node(NodeId id, std::vector<LabelId> sorted_labels, const PropertyList& properties);
  Status create_relationship(RelationshipId id, TypeId type, NodeId start, NodeId end, const PropertyList& properties);
  Status set_property(EntityKind kind, uint64_t id, PropertyKeyId key, Value value, bool count);
  Status write_property(EntityKind kind, uint64_t id, PropertyKeyId key, Value* value, bool is_new = false);
  Status write_properties(EntityKind kind, uint64_t id, const PropertyList& properties, PropertyList* written);
  Status remove_properties(EntityKind kind, uint64_t id);
  Status charge(ReplayCost cost);                                           // call before the work is done
  Status charge_replaced(EntityKind kind, uint64_t id, PropertyKeyId key);  // call before the old value is read
  Status change_labels(NodeId id, std::vector<LabelId> labels, bool add);
  Status delete_node(NodeId id);
  Status delete_relationship(RelationshipId id);
  // Like set_property(), but of a large map that is stored again and again, only the first and the last value are
  // recorded. So record_rewritten_maps() has to precede every savepoint, copy and use of the change set.
  Status overwrite_property(EntityKind kind, uint64_t id, PropertyKeyId key, const Value& value);
  void record_rewritten_maps();
  void record_property(EntityKind kind, uint64_t id, PropertyKeyId key, const Value& value);
  void put_properties(const PropertyList& properties, ByteWriter& w);
  void put_property(PropertyKeyId key, const Value& value, ByteWriter& w);
  Status missing(EntityKind kind, uint64_t id) const;
  void label_terms(NodeId id, LabelSetId set);

  // Rules (transaction_rules.cc).
  static Status check_key_size(const IndexDefinition& index, const IndexKey& key);
  Status check_nesting_allowed(PropertyKeyId key, const Value& value);
  Status check_timestamp(EntityKind kind, std::span<const uint32_t> tokens, PropertyKeyId key,
                         const Value& value) const;
  Status check_new_values(EntityKind kind, std::span<const uint32_t> tokens, const PropertyList& properties);
  Status set_new_value(EntityKind kind, uint64_t id, PropertyKeyId key, const Value& value);
  Status check_stored_timestamps(const IndexDefinition& index);
  struct KnownKeys;
  Status check_known_keys(const IndexDefinition& index, uint64_t id, KnownKeys* known);
  bool is_left_out(EntityKind kind, uint64_t id) const;
  Status check_value(EntityKind kind, uint64_t id, PropertyKeyId key, Value* value);
  Status check_unique(EntityKind kind, uint64_t id, PropertyKeyId key, const Value& value);
  Status check_new_label(NodeId id, LabelId label);
  void note_property(EntityKind kind, uint64_t id, PropertyKeyId key, bool is_removed);
  Status check_notes(ChunkedBytes::Position from, RuleChecker::Scope scope);
  Status check_pending(RuleChecker::Scope scope = RuleChecker::Scope::kAll);
  Error still_connected(NodeId id) const;

  // Schema (transaction_schema.cc).
  // has_twin: a unique index may have the target of another unique index, which it is going to replace.
  Status apply_create_index(IndexDefinition definition, bool has_twin = false);
  Status apply_drop_index(IndexId index);
  // The constraint that has the name or the target of this one, or null.
  const ConstraintDefinition* rival_of(const ConstraintDefinition& constraint) const;
  Status apply_create_constraint(ConstraintDefinition constraint);
  Status apply_drop_constraint(std::string name);
  Status add_constraint(ConstraintDefinition constraint);  // with its index and its tasks
  Status remove_constraint(std::string name);              // with its index
  Status apply_create_schema(LabelSchema schema);
  void apply_drop_schema(EntityKind entity, uint32_t label_or_type);
  Status check_schema(const LabelSchema& schema, bool is_new) const;
  Status apply_alter_schema(LabelSchema schema);
  Status check_tokens(EntityKind entity, const std::vector<uint32_t>& labels_or_types,
                      const std::vector<PropertyKeyId>& keys) const;

  // Rules that share a verdict (transaction_proofs.cc).
  Status check_expiry_unblocked(const ConstraintDefinition& rule, const IndexDefinition& index) const;
  bool has_large_scope(const ConstraintDefinition& rule) const;
  Status begin_shared_proof(const std::vector<std::string>& dropped, std::vector<ConstraintDefinition> added);
  Status drop_replaced_rules(const std::string& proof);
  Status accept_shared_proof(const std::string& proof);
  Status reject_shared_proof(const std::string& proof);
  Status check_may_drop_alone(const ConstraintDefinition& rule) const;
  Status check_proof_stands_alone(const std::string& proof) const;

  // Building indexes and validating existing data (transaction_build.cc).
  // Counts the full-text work of a change before it is made. key: kNoToken for all properties.
  Status charge_indexed_text(EntityKind kind, uint64_t id, PropertyKeyId key = kNoToken, const Value& added = {});
  Status charge_text_of_label(NodeId id, LabelId label);  // that is added or removed
  Status rebuild_if_outdated(IndexId index);
  Status begin_rebuild(IndexId index, IndexId successor, const AnalysisVersion& version);
  Result<bool> build_slice(IndexId index, uint64_t max_entities, std::string* failure);
  Result<uint64_t> check_range(const SchemaTask& task, uint64_t from, uint64_t max_entities);
  Status finish_check(const SchemaTask& task);

  Status drop_graph(bool with_schema);  // false: names, indexes, constraints and schemas stay
  void set_system_record(std::string_view key, std::string_view value);
  bool write_system_record(std::string_view key, std::string_view value);  // not as a change. False: it has that value

  // transaction_roots.cc
  Status copy_graph(const change::CopyGraph& copy);
  void make_copy(const change::CopyGraph& copy);
  Status exchange_graph(const change::ExchangeGraph& exchange);
  Status keep_graph(const change::KeepGraph& keep);
  Status keep_before_drop(const Dropping* dropping);
  bool has_changed_graph() const;

  // transaction_huge.cc
  struct Huge {
    explicit Huge(env::ScratchMemory::Source source);
    Status status() const;
    std::atomic<bool> detached = false;  // the disk has refused a write: see env/memory/scratch_mapping.h
    env::ScratchMemory scratch;
    std::vector<std::string_view> change_sets;  // of what came before `changes`
    size_t change_bytes = 0;                    // of those, without their first bytes
  };
  void charge_or_spill();
  void become_huge();
  void spill_changes();
  void truncate_changes(size_t bytes);

  // transaction_stored.cc
  Status put_stored_statement(const std::shared_ptr<const StoredStatement>& statement);
  void change_stored_statement(const std::shared_ptr<const StoredStatement>& statement, bool drops);
  Status check_drop_bypasses_no_trigger() const;
  Status check_may_replace_definitions() const;
  Status check_changes_beside_undos();  // also sets UndoNote::is_alone

  // transaction_receipts.cc
  Status add_receipt(Receipt receipt);
  void drop_receipt(const ReceiptId& id);

  // Replay (transaction_replay.cc).
  struct Replayer;
  Status replay_changes(ChangeReader* reader, std::span<const Addition> added = {});  // as far as it can read

  // transaction_increments.cc
  std::optional<Value> add_to_present(EntityKind kind, uint64_t id, PropertyKeyId key,
                                      std::span<const Value> addends) const;
  Status store_sum(EntityKind kind, uint64_t id, PropertyKeyId key, const Value& sum, std::span<const Value> addends);
  Status replay_increment(const Change& change, std::span<const Addition> own);

  // The history (transaction_capture.cc, transaction_rewind.cc).
  void forget_undo_log();
  void forget_changes();
  void ask_history(HistoryRequest request);
  void ask_history(const HistoryHold& hold);
  bool may_prolong_history() const;
  Status rewind_event(const Event& event);
  Status rewind_schema(SchemaChanges reverted);

  // Large change sets (transaction_staged.cc).
  void stage_part(const change::StagePart& part);
  Status apply_staged(const StagedChanges& staged);
  Status replay_parts(const StagedChanges& staged);
  void drop_staged(StagedId from, StagedId to);
  void forget_staged(StagedId id);
  void flush_staged();

  std::unique_ptr<Huge> huge;  // first: the others have memory in it
  env::ScratchMemory::Source scratch_source;
  env::MemoryShare memory{nullptr};
  bool allows_nested_values = false;                  // the database's option, once it has been found to be on
  bool memory_refused = false;                        // and the transaction could not become huge
  uint64_t max_change_bytes = 0, max_held_bytes = 0;  // beyond either it becomes huge; 0: not set
  size_t next_charge = SIZE_MAX;                      // the size of `changes` at which to charge again
  GraphWriter writer;
  IdAllocator& ids;
  std::shared_ptr<ReadSet> read_set;
  WriteSet terms;
  GraphView view;                       // everything
  std::optional<GraphView> restricted;  // the user's view, if restricted
  std::string changes;
  std::vector<Addition> additions;  // of `changes`, in their order
  WriteCounters counters;
  UndoLog undo;
  // For precheck_new_rules(): an entity for each hash of a key in a unique index that is not built yet.
  struct KnownKeys {
    absl::flat_hash_map<uint64_t, uint64_t> by_hash;
    std::optional<size_t> position;  // the changes up to this change_position() are covered
  };
  std::map<IndexId, KnownKeys> known_keys;
  DeletedEntities* left_out = nullptr;                   // see leave_out_writes_to()
  std::vector<std::pair<size_t, size_t>> undone_ranges;  // of `undo`, ascending; see mark_as_undo()
  std::vector<UndoNote> undos;                           // one for each of those ranges
  std::vector<Mark> marks;
  // The large maps that have been stored since the last savepoint, and whether `changes` lacks their present value.
  absl::btree_map<std::tuple<EntityKind, uint64_t, PropertyKeyId>, bool> stored_maps;
  ChunkedBytes pending;  // of Note
  // The notes before this position have passed. They stay, since a rollback may lead to a state that was not checked.
  ChunkedBytes::Position checked_notes = 0;
  std::shared_ptr<GivenIds> given;  // only with a read set
  std::shared_ptr<const GivenIds> repeated;
  IdRuns::Position next_node, next_relationship;  // in `repeated`
  std::vector<StagedId> forgotten_staged;
  bool applying_staged = false;
  ReplayCost max_cost = ReplayCost::max();
  WriteMode mode = WriteMode::kChecked;
  PrivilegeCheck privileges{writer};
  HistoryCapture history{writer, undo, undos};
  UniquenessCheck uniqueness{writer, restricted};
  RuleChecker rules{writer, read_set, restricted, max_cost, memory};
  RuleGuard rule_guard{writer, restricted};
  CatalogEditor catalog_editor{writer, undo, terms, mode};
  IndexBuilder index_builder{writer, catalog_editor, undo, terms, mode, uniqueness};
  std::string value_bytes;  // these only keep their buffers from one use to the next
  IndexKey checked_key;
};

}  // namespace graft::graph
