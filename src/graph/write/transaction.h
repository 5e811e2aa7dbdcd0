#pragma once

// A transaction as its owner sees it: the mutations (mutations.h), plus commits, replay and background builds.
//
// A GraphTransaction works on a fork: it reads its own writes through view(), and records its changes as a change set
// with explicit ids. Applying that change set to the version it was made on gives the same logical result everywhere.

#include <absl/functional/function_ref.h>

#include "base/checksum.h"
#include "base/result.h"
#include "graph/history/commit_header.h"
#include "graph/pages/receipt_table.h"
#include "graph/write/id_allocator.h"
#include "graph/write/mutations.h"
#include "graph/write/replay_cost.h"
#include "storage/store.h"

namespace graft::graph {

class AccessRights;
class ChangeTargets;
class ReadSet;
struct Event;
struct GivenIds;

// The encoded, versioned bytes that Raft replicates; the log adds the checksum.
using ChangeSetBytes = std::string;

// One addend of an increment. Only the transaction that has made the increment knows its addends: no log has them.
struct Addition {
  size_t offset = 0;  // the change_bytes() before the change that stores the sum
  Value addend;
};

// Not thread-safe; used by one thread at a time.
class GraphTransaction final : public GraphMutations {
 public:
  // fork: the transaction writes to it and owns it until release_fork(). read set: null on the lane, else records
  // reads.
  GraphTransaction(std::unique_ptr<storage::Fork> fork, IdAllocator& ids, std::shared_ptr<ReadSet> read_set);

  // Sets the next statement's user: view() is restricted, and each change must be allowed (else kForbidden). A name
  // that may not be created yields kNoToken, and the next operation fails. Null: the cluster, or an unrestricted user.
  // The user stays set after the statement, because the errors of the commit must not reveal hidden data either.
  void act_for(std::shared_ptr<const AccessRights> rights);
  const std::shared_ptr<const AccessRights>& rights() const;

  // Background builds. Processes the next max_entities entities; the last slice makes the index kOnline. If the index
  // cannot be built it becomes kFailed, or is removed with its constraint: *failure says why. The same on every
  // replica. Returns false when nothing is left to do. An outdated full-text index is rebuilt
  // (search/analysis_version.h).
  Result<bool> index_build_slice(IndexId index, uint64_t max_entities, std::string* failure = nullptr);
  // Ends a build that may not go on, with the same outcome as one that fails by itself.
  Status fail_build(const SchemaTask& task, std::string why);
  // Lowers max_entities for the next slice if they hold much text to index. At least 1.
  uint64_t slice_size(IndexId index, uint64_t max_entities) const;
  // Checks the next max_entities entities, starting at `from`, against a constraint or schema that is validating;
  // writes nothing. Returns the position at which this transaction continues, or kNoId at the end.
  // kConstraintCreationFailed: an entity violates the rule.
  Result<uint64_t> check_existing(const SchemaTask& task, uint64_t from, uint64_t max_entities);
  Status finish_check(const SchemaTask& task);  // ends validation
  Status drop_checked(const SchemaTask& task);  // removes the constraint or schema, and its index

  // For triggers. Visits the net changes so far, with Enrichment::kDiff, until `visit` returns false. Fails with
  // too_large_for_triggers() if the encoded events need more than max_bytes of memory.
  enum class EventScope : uint8_t { kAll, kBesideUndo };  // with an undo: the undo's entities; the other changes
  Status for_each_event(EventScope scope, uint64_t max_bytes, absl::FunctionRef<bool(const Event&)> visit);
  bool has_undo() const;                              // see mark_as_undo()
  void adopt_undos(std::span<const UndoNote> undos);  // after the replay of the transaction that has made them
  void begin_triggers();                              // sets WriteCounters::before_triggers

  // So far, or up to an earlier change_bytes(). It has no header, and is empty if nothing changed.
  ChangeSetBytes change_set(size_t until = SIZE_MAX) const;
  // Of everything since construction, including what was rolled back.
  ReplayCost replay_cost() const;
  // From now on a change fails with kTimeout, before it is made, if the cost would grow by more than this in all.
  // That also limits the deferred checks, which can be repeated after such a failure.
  void limit_cost(std::optional<ReplayCost> more);
  bool awaits_costly_checks() const;  // whether check_constraints() may run conditions or search for cycles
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

  // Called by whoever can commit a huge transaction through a shadow (ADR 0028). 0: no longer.
  void allow_huge(uint64_t max_change_bytes);
  void spill_to(env::ScratchMemory::Source scratch);  // becomes huge at once
  void release_charge();  // the transaction is about to be destroyed, and must not count against its successor
  const storage::Fork& fork() const;
  struct HugeCommit {
    std::vector<std::string_view> change_sets;  // valid as long as the transaction
    GraphExchange exchange = GraphExchange::kRecordedShadow;
  };
  HugeCommit take_huge_commit(const CommitHeader& header);  // only destruction may follow

  // Terms that the taken change set wrote (old and new values), for validating others' read sets.
  WriteSet take_write_set();
  WriteSet take_news_of_write_set();  // see WriteSet::take_news

  // Increments; only with a read set.
  std::span<const Addition> additions() const;  // for a replay of change_set()
  bool has_indexed_counter() const;             // then the write set depends on the counters' values
  // The entries of an index reveal a counter's value without a read of the property. Call this before taking the reads.
  void note_counters_read_by_index();

  // The ids of everything created so far; null without a read set. After repeat_ids, another transaction that creates
  // the same things in the same order, on a version without them, gets the same ids; null ends this.
  std::shared_ptr<const GivenIds> given_ids() const;
  void repeat_ids(std::shared_ptr<const GivenIds> ids);
  // Runs `attempt`. If it returns false, its changes are rolled back, and its ids leave given_ids(), since a later
  // repetition of the transaction will not make that attempt.
  bool try_or_roll_back(absl::FunctionRef<bool()> attempt);

  // A point between two statements.
  struct Progress {
    size_t change_bytes = 0, change_position = 0;
    WriteCounters counters;
    std::shared_ptr<const GivenIds> ids;  // null if the transaction was huge. The ids of later statements follow
    uint64_t node_ids = 0, relationship_ids = 0;
  };
  Progress progress() const;
  // Makes the changes that `old` had made up to that point, as the first changes of this transaction, which then takes
  // the place of `old`. Returns false, without a change, if the changes do not fit this version or were huge.
  bool redo(GraphTransaction& old, const Progress& until);

  // Replays an encoded change set into this transaction's fork (commit of an explicit transaction on the lane; apply on
  // a follower). check (lane): verifies uniqueness and existence again, records the changes as this transaction's own,
  // and undoes them on an error. Without check (apply): trusts and records nothing; discard the fork after an error.
  // Errors: kCorruption: malformed, or not meant for this version; with check also kConflict and kConstraintViolation.
  // A check repeats no search for cycles, so the caller must have validated the reads of the changes' transaction.
  Status replay(std::string_view change_set, bool check, std::span<const Addition> additions = {});

  // Takes a new fork of `present` back to the state after a commit in its history's window. Only reads or release_fork
  // may follow, and the fork must never be committed. check: gets the fork's memory now and then; its error ends the
  // work.
  Status rewind(const GraphView& present, TxId tx, absl::FunctionRef<Status(uint64_t bytes)> check);

  // Writes everything to the fork's pages and returns it; the transaction is over.
  std::unique_ptr<storage::Fork> release_fork();
};

Error too_large_for_triggers();
Error receipt_conflict();  // kConflict: its id is taken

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
