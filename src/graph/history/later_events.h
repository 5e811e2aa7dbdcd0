#pragma once

// Summarises what a range of commits did to some watched entities. An undo learns from that summary which state an
// earlier commit had left, and which later commit is in the way. The range can grow at both ends, so the commits of a
// selection share one summary while they are undone, newest first.

#include <absl/container/btree_map.h>
#include <absl/container/flat_hash_map.h>

#include "graph/history/entity_set.h"
#include "graph/history/history_table.h"

namespace graft::graph {

// Visits the events of the commits in (after, last], which must be in the window. Charged to the WorkMeter.
Status for_each_recorded_event(const storage::PageReader& history, TxId after, TxId last,
                               absl::FunctionRef<Status(const EncodedEvent&, TxId)> visit);

// The entities whose later changes matter to the undo of some commits.
struct WatchedEntities {
  EntitySet changed;
  IdSet created_nodes, deleted_nodes;
  IdSet ends;  // of the relationships that the commits deleted; only their existence matters
  Status add_event(const EncodedEvent& encoded);
  Status add_commit(const storage::PageReader& history, TxId tx);
};

class LaterEvents {
 public:
  // A property or label that the commits changed. `value` is its state before them.
  template <class T>
  struct Overwritten {
    T value;
    TxId first, last;  // of the commits that changed it
  };
  struct Changes {
    TxId existence = 0;               // the first commit that created or deleted the entity; 0: none did
    bool existed = true;              // before the commits
    bool complete = false;            // a commit deleted the entity, so unlisted properties and labels were absent
    RelationshipRecord relationship;  // of a deleted relationship
    absl::btree_map<PropertyKeyId, Overwritten<Value>> properties;
    absl::btree_map<LabelId, Overwritten<bool>> labels;
  };

  explicit LaterEvents(const WatchedEntities& watched) : watched_(watched) {}  // `watched` must outlive this object

  // `tx` is either later or earlier than all commits that have been added.
  enum class End : uint8_t { kLatest, kEarliest };
  Status add(const EncodedEvent& encoded, TxId tx, End end);
  void add_update(const Event& event, TxId tx, End end);

  const Changes& of(EntityRef entity) const;

 private:
  static void note_values(const Event& event, TxId tx, End end, Changes* changes);

  const WatchedEntities& watched_;
  absl::flat_hash_map<EntityRef, Changes> changes_;
};

}  // namespace graft::graph
