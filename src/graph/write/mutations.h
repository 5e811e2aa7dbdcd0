#pragma once

// The changes that a statement can make to a graph. Commits and replay belong to GraphTransaction (transaction.h).

#include <memory>
#include <optional>
#include <span>
#include <string_view>

#include <absl/functional/function_ref.h>

#include "base/result.h"
#include "env/memory/memory_pool.h"
#include "env/memory/scratch_memory.h"
#include "graph/catalog/catalog.h"
#include "graph/history/history_table.h"
#include "graph/pages/receipt_table.h"
#include "graph/read/view.h"
#include "graph/write/databases/graph_exchange.h"

namespace graft::graph {

class ReadAccess;
class WriteSet;
struct DeletedEntities;
struct Dropping;
struct StoredStatement;
enum class NameKind : uint8_t;

struct WriteCounters {  // the update statistics that Bolt's SUCCESS message reports
  uint64_t nodes_created = 0, nodes_deleted = 0, relationships_created = 0, relationships_deleted = 0;
  uint64_t properties_set = 0, labels_added = 0, labels_removed = 0;
  uint64_t indexes_added = 0, indexes_removed = 0, constraints_added = 0, constraints_removed = 0;
  uint64_t system_updates = 0;
  std::vector<SchemaTask> unfinished;  // tasks that new constraints and schemas still have to wait for
  // For admission, not for clients: the removals among properties_set, the size of new names and rules, new receipts,
  // and replacements of the whole graph.
  uint64_t properties_removed = 0, catalog_bytes = 0, receipts_added = 0, graphs_replaced = 0;
  // Set if triggers have run. As in Neo4j, the client is told only of its own changes.
  std::shared_ptr<const WriteCounters> before_triggers;
  // Sums and differences of the statistics; the six fields above are left out.
  WriteCounters& operator+=(const WriteCounters& more);
  friend WriteCounters operator-(const WriteCounters& now, const WriteCounters& before);
  bool contains_updates() const;
  bool operator==(const WriteCounters&) const = default;
  bool contains_system_updates() const { return system_updates != 0; }
};

// One change that a transaction made to a node or relationship. A creation or deletion also changes its properties.
struct EntityChange {
  enum class Kind : uint8_t { kCreated, kDeleted, kProperty, kLabels };
  Kind kind;
  EntityKind entity;
  uint64_t id;
  PropertyKeyId key = kNoToken;  // only for kProperty
};

// Not thread-safe; used by one thread at a time.
class GraphMutations {
 public:
  const GraphView& view() const;  // includes this transaction's own writes

  // From now on view() omits the data that `access` hides (null: nothing), and errors do not reveal it. Writes do not
  // check visibility: a caller that has an entity's id has seen or created it.
  void restrict(std::shared_ptr<const ReadAccess> access);

  // Return the token for a name, creating it (and recording it in the change set) if necessary. On failure the result
  // is kNoToken, name_error() gives the reason, and writes that use the token fail.
  // The limit for new names, as in Neo4j. replay() accepts any length.
  static constexpr size_t kMaxNameCharacters = 16383;
  LabelId label(std::string_view name);
  TypeId type(std::string_view name);
  PropertyKeyId property_key(std::string_view name);
  Error name_error() const;

  // Uniqueness and typed schemas are checked immediately, existence constraints in check_constraints(). Errors:
  // kConstraintViolation, kEntityNotFound, kType (not storable); the transaction stays usable.
  Result<NodeId> create_node(std::span<const LabelId> labels, const PropertyList& properties);
  Result<RelationshipId> create_relationship(TypeId type, NodeId start, NodeId end, const PropertyList& properties);
  Status set_node_property(NodeId id, PropertyKeyId key, const Value& value);  // null removes
  Status set_relationship_property(RelationshipId id, PropertyKeyId key, const Value& value);
  // Stores a sum of a number that was read under ReadSet::begin_increment. If it is the present number plus the
  // addends, in their order, a replay on a newer version adds them to the newer number. Otherwise the present value
  // counts as read.
  Status increment_property(EntityKind kind, uint64_t id, PropertyKeyId key, const Value& sum,
                            std::span<const Value> addends);
  // Each call stores the node's new combination of labels, so pass all labels at once. They may repeat.
  Status change_labels(NodeId id, std::vector<LabelId> labels, bool add);
  Status add_label(NodeId id, LabelId label) { return change_labels(id, {label}, true); }
  Status remove_label(NodeId id, LabelId label) { return change_labels(id, {label}, false); }
  // The node must have no relationships left when check_constraints() runs (Cypher may delete them later).
  Status delete_node(NodeId id);
  Status detach_delete_node(NodeId id);
  Status delete_relationship(RelationshipId id);

  // Create an entity or name with a given id, for an undo or a copy. After restoring ids from another database, call
  // reserve_ids() before creating anything else.
  Status restore_node(NodeId id, std::vector<LabelId> sorted_labels, const PropertyList& properties);
  Status restore_relationship(RelationshipId id, const RelationshipRecord& record, const PropertyList& properties);
  Status restore_property(EntityKind kind, uint64_t id, PropertyKeyId key, const Value& value);
  void restore_name(NameKind kind, uint32_t id, std::string_view name);
  void reserve_ids();

  // Schema. With at most kBuiltAtOnce entities, an index is built and a constraint or schema checked immediately; a
  // duplicate or violation is kConstraintCreationFailed. With more (or when the definition says kPopulating or
  // validating) this is left to SchemaTasks, over several transactions; new writes must comply from now on. Empty names
  // are generated.
  static constexpr uint64_t kBuiltAtOnce = 1000;
  static constexpr uint64_t kTextBuiltAtOnce = 128 << 10;  // bytes; a full-text index with more is left to a task too
  Result<IndexId> create_index(IndexDefinition definition);
  Status drop_index(std::string_view name);
  Status create_constraint(ConstraintDefinition definition);
  // For a statement that finds its constraint in the catalog, and therefore ends with `answer`. Returns `answer` if the
  // constraint is proven. Otherwise the commit waits for the build, and gives `answer` or the build's error.
  Status join_build(const ConstraintDefinition& constraint, const Status& answer = {});
  // A rule that fails in the background takes only itself away. So if the transaction has other changes, which would
  // stay, this checks the existing data beforehand. The work is charged to the WorkMeter.
  Status precheck_new_rules();
  Status drop_constraint(std::string_view name);
  // Drops and creates constraints as a whole. If existing data has to be checked in the background, the new rules share
  // one SchemaTask, and the old rules stay until that has succeeded. A new rule may have the name of a dropped one.
  Status replace_constraints(const std::vector<std::string>& dropped, std::vector<ConstraintDefinition> added);
  Status create_label_schema(LabelSchema schema);
  Status drop_label_schema(EntityKind entity, uint32_t label_or_type);
  // Replaces a schema (its primary field stays). New writes must comply; the caller takes care of existing data.
  Status alter_label_schema(LabelSchema schema);
  // If `dropping` is given, the old graph is kept as a dropped database, provided that its options allow that.
  Status drop_all(const Dropping* dropping = nullptr);       // nodes, relationships, tokens and schema
  Status drop_entities(const Dropping* dropping = nullptr);  // nodes and relationships only

  // Copy or exchange whole graphs in constant time (ADR 0028). Both require a system record for the other root.
  // `to` must be a new root. With `whole`, the history is copied too.
  Status copy_graph(DatabaseNo from, DatabaseNo to, bool whole = false);
  Status exchange_graph(DatabaseNo other, GraphExchange how);  // only before any change of the graph
  bool has_changed_graph() const;                              // changes to system records and other roots do not count
  void read_whole_graph();  // makes every concurrent write to the database a conflict

  // Receipts (pages/receipt_table.h). They go with the graph in drop_all and drop_entities.
  std::optional<Receipt> receipt(const ReceiptId& id) const;
  Status add_receipt(Receipt receipt);  // Error: receipt_conflict()
  void drop_receipt(const ReceiptId& id);

  // Stored statements (catalog/stored_statement.h). The caller checks privileges. A statement replaces the one of the
  // same kind and name. Error: the database has too many statements.
  Status put_stored_statement(const StoredStatement& statement);
  void restore_stored_statement(const std::shared_ptr<const StoredStatement>& statement);  // for a copy
  void drop_stored_statement(const std::shared_ptr<const StoredStatement>& statement);     // with its progress
  bool awaits_triggers() const;  // whether triggers have to run before these changes may commit
  // Declares that the changes since this change_position() undo a commit, so that no trigger alters their result.
  // The history records the note. If the undo skips triggers, the transaction may have no other changes.
  void mark_as_undo(size_t position, const UndoNote& note);
  std::span<const UndoNote> undos() const;
  // For an `after` trigger, whose entities may have been deleted since their commit. Until a call with null, writes to
  // these entities are left out. A relationship to such a node gets an id and joins the set, but is not stored.
  void leave_out_writes_to(DeletedEntities* deleted);

  void set_system_record(std::string_view key, std::string_view value);  // empty value removes
  // Makes the commit trim the history to its retention limits, even without other changes. `purge` drops all records.
  void trim_history(bool purge);
  // Makes the commit keep the history's records for one further retention time, as every undo does.
  void protect_history();
  void hold_history(const HistoryHold& hold);  // without a time, it ends the holder's hold

  // End of a statement / transaction: deferred checks (dangling relationships, and rules/rule_checker.h).
  Status check_constraints();
  // The same at the end of a client's work. Leaves the checks to the commit if a trigger may still complete the data.
  Status check_before_triggers();

  // rollback_to() undoes all changes since a savepoint, including the change set and counters. Savepoints nest.
  using Savepoint = size_t;
  // The savepoint is valid until take_change_set(), or until a rollback to an older savepoint.
  Savepoint savepoint();
  void rollback_to(Savepoint savepoint);
  // Checks the changes since the savepoint against the rules on entities' own properties, ahead of the commit.
  Status check_properties_since(Savepoint savepoint);

  // A position for changes_since(), with which caches of graph data stay up to date. Valid as long as a savepoint.
  size_t change_position() const;
  // Appends the changes since `position`, oldest first. Returns false if the caller must assume that all data changed.
  bool changes_since(size_t position, std::vector<EntityChange>* out) const;

  const WriteCounters& counters() const;  // since construction or take_change_set
  bool has_changes() const;
  size_t change_bytes() const;        // approximate size of the change set so far
  const WriteSet& write_set() const;  // so far
  ReadSet* read_set() const;          // null on the lane

  // A transaction with its own fork charges the memory of its changes to `account`. If the account refuses, or the
  // changes exceed max_bytes, the transaction becomes huge where that is allowed: further changes spill to `scratch`,
  // and the transaction conflicts with every write to its database (ADR 0028). A null `scratch` disables spilling.
  bool has_own_fork() const;  // false on the lane
  const env::MemoryShare& memory() const;
  void charge_to(std::shared_ptr<env::MemoryPool> account, uint64_t max_bytes, env::ScratchMemory::Source scratch);
  bool is_huge() const;
  Status memory_status() const;  // after an error the transaction has to be rolled back

 protected:
  struct State;
  explicit GraphMutations(std::unique_ptr<State> state);
  ~GraphMutations();

  std::unique_ptr<State> state_;
};

// The names that create_index() and create_constraint() give to definitions without a name.
using NameTest = absl::FunctionRef<bool(const std::string&)>;
std::string generated_name(const IndexDefinition& index, NameTest is_taken);
std::string generated_name(const ConstraintDefinition& constraint, NameTest is_taken);

}  // namespace graft::graph
