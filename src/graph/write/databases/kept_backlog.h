#pragma once

// An `after` trigger reads its commits from the history. A graph that is separated from its history, as a snapshot or a
// copy is, therefore keeps the records that its triggers have not processed (ADR 0033). They lie in permanent receipts,
// which go wherever the graph goes:
//
//   for each commit:  0 if the trigger skips it, or 1 + its processed events: varint | the record's fragments: bytes

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "graph/history/change_stream.h"
#include "graph/history/deleted_entities.h"
#include "graph/write/stored_progress.h"

namespace graft::graph {

// For all triggers of a graph, since one commit copies the records. Part of kFormatWithKeptBacklogs.
inline constexpr size_t kMaxKeptBacklogBytes = 4 << 20;

// The fork's selected root has the graph of the database `source` as of commit `tx`, and the receipts of `present`,
// which is that database with its history. Commits that cannot be kept are counted as lost.
void keep_trigger_backlogs(storage::Fork& fork, const storage::PageReader& present, DatabaseNo source, TxId tx);
// A warning for each trigger whose backlog would lack commits if the graph of `present` were separated from its
// history, as of commit `tx` or as it is now. `separated` names the result in the texts, such as "The snapshot".
std::vector<std::string> backlog_warnings(const GraphView& present, std::string_view separated,
                                          std::optional<TxId> tx = std::nullopt);

// The author of a run's commit. It notes the progress before the run, which the history has nowhere else.
CommitAuthor trigger_author(const StoredStatement& trigger, const StoredProgress& before);
bool is_trigger_author(const CommitAuthor& author);
bool fires_after_triggers(const CommitAuthor& author);

bool is_backlog_piece(const Receipt& receipt);
bool has_kept_backlog(const GraphView& view, const StoredStatement& trigger);  // false also after an erasure
void drop_kept_backlog(GraphMutations& transaction, const StoredStatement& trigger);

// Reads the kept events like a ChangeStream.
class KeptBacklog {
 public:
  KeptBacklog(const GraphView& view, const StoredStatement& trigger);  // the view must outlive the object

  // Goes to the first commit from `at` on that the trigger has to process. next() then ends with that commit.
  Status open(const StoredProgress::Kept& at);
  Result<bool> next();
  const Event& event() const { return event_; }
  const RecordOrigin& origin() const { return origin_; }
  StreamCursor cursor() const;
  StoredProgress::Kept progress_at(uint64_t seq) const;  // after the open commit's event with this StreamCursor::seq

  // As in DeletionFinder. The deletion may be among the kept commits, or in the graph's new history.
  Result<std::optional<DeletedEntity>> last_state(EntityRef entity);

 private:
  // Iterates over the events in the fragments of one record.
  struct Events {
    bool next(EncodedEvent* event);
    std::string_view rest;
    Fragment fragment = {};
    CommitSummary summary = {};
    ByteReader in{{}};
    uint64_t count = 0;
  };
  Status find_deletions();

  const GraphView& view_;
  const std::string bytes_;
  StoredProgress::Kept at_;
  uint64_t next_offset_ = 0;
  Events events_;
  Event event_;
  RecordOrigin origin_;
  std::map<EntityRef, std::optional<DeletedEntity>> deletions_;
};

}  // namespace graft::graph
