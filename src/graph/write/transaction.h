#pragma once

// Writing a graph: the one API that Cypher and the replication layer use.
//
// A GraphTransaction works on a fork: it reads its own writes through view(), and records its changes as a change set
// with explicit ids. Applying that change set to the version it was made on gives the same logical result everywhere.

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include <absl/functional/function_ref.h>

#include "base/checksum.h"
#include "base/result.h"
#include "env/scratch_memory.h"
#include "graph/catalog/catalog.h"
#include "graph/history/commit_header.h"
#include "graph/pages/receipt_table.h"
#include "graph/read/view.h"
#include "graph/write/graph_exchange.h"
#include "graph/write/id_allocator.h"
#include "graph/write/replay_cost.h"
#include "storage/store.h"

namespace graft::graph {

class AccessRights;
class ChangeTargets;
class ReadAccess;
class ReadSet;
class WriteSet;
struct GivenIds;
struct Dropping;
enum class NameKind : uint8_t;

struct WriteCounters {  // the statistics in SUCCESS
  uint64_t nodes_created = 0, nodes_deleted = 0, relationships_created = 0, relationships_deleted = 0;
  uint64_t properties_set = 0, labels_added = 0, labels_removed = 0;
  uint64_t indexes_added = 0, indexes_removed = 0, constraints_added = 0, constraints_removed = 0;
  uint64_t system_updates = 0;
  std::vector<SchemaTask> unfinished;  // tasks that new constraints and schemas still have to wait for
  // For maxSize, not for clients: the removals among properties_set, the size of new names and rules, and receipts.
  uint64_t properties_removed = 0, catalog_bytes = 0, receipts_added = 0;
  // Sums and differences of the statistics; the four fields above are left out.
  WriteCounters& operator+=(const WriteCounters& more);
  friend WriteCounters operator-(const WriteCounters& now, const WriteCounters& before);
  bool contains_updates() const;
  bool operator==(const WriteCounters&) const = default;
  bool contains_system_updates() const { return system_updates != 0; }
};

// What a transaction did to a node or relationship. Creating and deleting it also changes its properties.
struct EntityChange {
  enum class Kind : uint8_t { kCreated, kDeleted, kProperty, kLabels };
  Kind kind;
  EntityKind entity;
  uint64_t id;
  PropertyKeyId key = kNoToken;  // kProperty
};

// The encoded, versioned bytes that Raft replicates; the log adds the checksum.
using ChangeSetBytes = std::string;

// Not thread-safe; used by one thread at a time.
class GraphTransaction {  // many methods: one for each kind of change
 public:
  // fork: the transaction writes to it and owns it until release_fork(). read set: null on the lane, else records
  // reads.
  GraphTransaction(std::unique_ptr<storage::Fork> fork, IdAllocator& ids, std::shared_ptr<ReadSet> read_set);
  ~GraphTransaction();

  const GraphView& view() const;  // includes this transaction's own writes

  // From now on view() omits the data that `access` hides (null: nothing), and errors do not reveal it. Writes do not
  // check visibility: a caller that has an entity's id has seen or created it.
  void restrict(std::shared_ptr<const ReadAccess> access);
  // Sets the next statement's user: view() is restricted, and each change must be allowed (else kForbidden). A name
  // that may not be created yields kNoToken, and the next operation fails. Null: the cluster, or an unrestricted user.
  // On the lane, which runs the statements of all users in turn, use ActingFor.
  void act_for(std::shared_ptr<const AccessRights> rights);

  // Tokens: looked up, or created (and recorded in the change set). kNoToken: name_error() says why; writes that use it
  // fail.
  static constexpr size_t kMaxNameCharacters = 16383;  // of a new name, as in Neo4j; replay() takes any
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
  Status add_label(NodeId id, LabelId label);
  Status remove_label(NodeId id, LabelId label);
  // The node must have no relationships left when check_constraints() runs (Cypher's DELETE order is free).
  Status delete_node(NodeId id);
  Status detach_delete_node(NodeId id);
  Status delete_relationship(RelationshipId id);

  // Like the creations above, with the numbers that things had before an undo, or have in the source of a copy. Numbers
  // from another database must be reserved before anything else is created.
  Status restore_node(NodeId id, std::vector<LabelId> sorted_labels, const PropertyList& properties);
  Status restore_relationship(RelationshipId id, const RelationshipRecord& record, const PropertyList& properties);
  void restore_name(NameKind kind, uint32_t id, std::string_view name);
  void reserve_ids();

  // Schema. With at most kBuiltAtOnce entities, an index is built and a constraint or schema checked immediately; a
  // duplicate or violation is kConstraintCreationFailed. With more (or when the definition says kPopulating or
  // validating) this is left to SchemaTasks, over several transactions; new writes must comply from now on. Empty names
  // are generated.
  static constexpr uint64_t kBuiltAtOnce = 1000;
  static constexpr uint64_t kTextBuiltAtOnce = 128 << 10;  // bytes; a full-text index with more is left to a task too
  Result<IndexId> create_index(IndexDefinition definition);
  // Processes the next max_entities entities; the last slice makes the index kOnline. If the index cannot be built it
  // becomes kFailed, or is removed with its constraint: *failure says why. The same on every replica. Returns false
  // when nothing is left to do. An outdated full-text index is rebuilt (search/analysis_version.h).
  Result<bool> index_build_slice(IndexId index, uint64_t max_entities, std::string* failure = nullptr);
  // Ends a build that may not go on, with the same outcome as one that fails by itself.
  Status fail_build(const SchemaTask& task, std::string why);
  // Lowers max_entities for the next slice if they hold much text to index. At least 1.
  uint64_t slice_size(IndexId index, uint64_t max_entities) const;
  // Checks the next max_entities entities, starting at `from`, against a constraint or schema that is validating;
  // writes nothing. Returns the entity to continue with, kNoId at the end. kConstraintCreationFailed: one violates it.
  Result<uint64_t> check_existing(const SchemaTask& task, uint64_t from, uint64_t max_entities);
  Status finish_check(const SchemaTask& task);  // ends validation
  Status drop_checked(const SchemaTask& task);  // removes the constraint or schema, and its index
  Status drop_index(std::string_view name);
  Status create_constraint(ConstraintDefinition definition);
  Status drop_constraint(std::string_view name);
  Status create_label_schema(LabelSchema schema);
  Status drop_label_schema(EntityKind entity, uint32_t label_or_type);
  // Replaces a schema (its primary field stays). New writes must comply; the caller takes care of existing data.
  Status alter_label_schema(LabelSchema schema);
  // With `dropping` the former graph stays as a dropped database, where format and options allow that.
  Status drop_all(const Dropping* dropping = nullptr);       // nodes, relationships, tokens and schema
  Status drop_entities(const Dropping* dropping = nullptr);  // nodes and relationships only

  // Whole graphs, in constant time (ADR 0028); they need kFormatWithKeptGraphs, and a record for the other root.
  // to: a new root. whole: with history and receipts.
  Status copy_graph(DatabaseNo from, DatabaseNo to, bool whole = false);
  Status exchange_graph(DatabaseNo other, GraphExchange how);  // only before any change of the graph
  bool has_changed_graph() const;                              // rather than only system records and other roots
  void read_whole_graph();                                     // any later write of others is a conflict

  void set_system_record(std::string_view key, std::string_view value);  // empty value removes
  // Makes the commit apply its options to the history, even if it changes nothing else. purge: it drops all records.
  void trim_history(bool purge);

  // Receipts (pages/receipt_table.h). They go with the graph in drop_all and drop_entities.
  std::optional<Receipt> receipt(const ReceiptId& id) const;
  Status add_receipt(Receipt receipt);  // needs kFormatWithReceipts. Error: receipt_conflict()
  void drop_receipt(const ReceiptId& id);

  // End of a statement / transaction: deferred checks (dangling relationships, existence constraints).
  Status check_constraints();

  // Undoes everything since the savepoint (also in the change set and counters). Savepoints nest.
  using Savepoint = size_t;
  // Valid until take_change_set or until a rollback to an older one.
  Savepoint savepoint();
  void rollback_to(Savepoint savepoint);

  // For those who derive something from the graph and keep it up to date. A position is valid like a savepoint.
  size_t change_position() const;
  // Appends the changes since the position, oldest first. False: anything may have changed.
  bool changes_since(size_t position, std::vector<EntityChange>* out) const;

  const WriteCounters& counters() const;  // since construction or take_change_set
  bool has_changes() const;
  size_t change_bytes() const;        // approximate size of the change set so far
  ChangeSetBytes change_set() const;  // so far, without a header; empty if nothing changed
  // Of everything since construction, including what was rolled back.
  ReplayCost replay_cost() const;
  // From now on a change fails with kTimeout, before it is made, if the cost would grow by more than this in all.
  void limit_cost(std::optional<ReplayCost> more);
  // Makes the events of the commit's record ahead of its end. False: they would take more than max_bytes.
  bool draft_record(Enrichment mode, uint64_t max_bytes);
  // Ends a commit, and returns its change set. Work may continue in the same fork: that is how the lane puts many
  // commits into one version. With a header the commit gets a txId and a record in the history; without one, a change
  // of entities or of the schema ends the history's window.
  ChangeSetBytes take_change_set(const CommitHeader* header = nullptr);

  // The same for a commit that others overtake in the log (ADR 0009). hold_commit does the long part of the work.
  // add_earlier adds another's change set; false: only the log's order is right, and the fork is of no more use.
  // take_held_commit returns `change_set`, which stands for the held changes, followed by any that were made after the
  // last add_earlier. head: the version with exactly the changes that were added.
  void hold_commit(Enrichment expected);
  bool add_earlier(std::string_view change_set, const ChangeTargets& targets);
  ChangeSetBytes take_held_commit(std::string_view change_set, const GraphView& head, const CommitHeader* header);

  // A transaction that outgrows its memory, or a change set, becomes huge: what it holds goes to scratch memory, it
  // conflicts with every write to its database, and it is committed through a shadow (ADR 0028). That takes both
  // calls: the first by whoever can commit it so, the second by whoever knows its memory.
  void allow_huge(uint64_t max_change_bytes);  // 0: no longer
  bool wants_scratch() const;
  void provide_scratch(uint64_t max_held_bytes, env::ScratchMemory::Source source);
  bool is_huge() const;
  Status scratch_status() const;  // after an error it has to be rolled back
  const storage::Fork& fork() const;
  struct HugeCommit {
    std::vector<std::string_view> change_sets;  // valid as long as the transaction
    GraphExchange exchange = GraphExchange::kRecordedShadow;
  };
  HugeCommit take_huge_commit(const CommitHeader& header);  // only destruction may follow

  // Terms that the taken change set wrote (old and new values), for validating others' read sets.
  WriteSet take_write_set();
  const WriteSet& write_set() const;  // so far

  // The ids of everything created so far; null without a read set. After repeat_ids, another transaction that creates
  // the same things in the same order, on a version without them, gets the same ids; null ends this.
  std::shared_ptr<const GivenIds> given_ids() const;
  void repeat_ids(std::shared_ptr<const GivenIds> ids);

  // Replays an encoded change set into this transaction's fork (commit of an explicit transaction on the lane; apply on
  // a follower). check (lane): verifies uniqueness and existence again, records the changes as this transaction's own,
  // and undoes them on an error. Without check (apply): trusts and records nothing; discard the fork after an error.
  // Errors: kCorruption: malformed, or not meant for this version; with check also kConflict and kConstraintViolation.
  Status replay(std::string_view change_set, bool check);

  // Takes a new fork of `present` back to the state after a commit in its history's window. Only release_fork may
  // follow, and the fork must never be committed. check: gets the fork's memory now and then; its error ends the work.
  Status rewind(const GraphView& present, TxId tx, absl::FunctionRef<Status(uint64_t bytes)> check);

  // Writes everything to the fork's pages and returns it; the transaction is over.
  std::unique_ptr<storage::Fork> release_fork();

 private:
  struct State;
  std::unique_ptr<State> state_;
};

Error receipt_conflict();  // kConflict: its id is taken

// Restricts a transaction as long as it exists.
class AccessScope {
 public:
  AccessScope(GraphTransaction& transaction, std::shared_ptr<const ReadAccess> access) : transaction_(transaction) {
    transaction_.restrict(std::move(access));
  }
  ~AccessScope() { transaction_.restrict(nullptr); }
  AccessScope(const AccessScope&) = delete;
  AccessScope& operator=(const AccessScope&) = delete;

 private:
  GraphTransaction& transaction_;
};

// Changes of the transaction are made for a user for as long as this lives.
class ActingFor {
 public:
  ActingFor(GraphTransaction& transaction, std::shared_ptr<const AccessRights> rights) : transaction_(transaction) {
    if (rights != nullptr) transaction_.act_for(std::move(rights));
  }
  ~ActingFor() { transaction_.act_for(nullptr); }
  ActingFor(const ActingFor&) = delete;
  ActingFor& operator=(const ActingFor&) = delete;

 private:
  GraphTransaction& transaction_;
};

// 128-bit sums that each version carries; independent of page layout.
struct StateSums {
  Sum128 nodes, properties, relationships, out_adjacency, in_adjacency, indexes, catalog, system;
  Sum128 history, receipts;
  Sum128 databases;  // in database 0: of the sums of all others, so that one comparison covers the whole version
  bool operator==(const StateSums&) const = default;
  std::string to_string() const;
};
StateSums state_sums(const GraphView& view);            // as carried
StateSums recompute_state_sums(const GraphView& view);  // for the scrub: reads everything

}  // namespace graft::graph
