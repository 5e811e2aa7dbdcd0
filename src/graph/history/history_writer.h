#pragma once

// Writes to the history table (history_table.h).

#include <optional>
#include <string>

#include "graph/history/event_draft.h"
#include "graph/history/history_table.h"

namespace graft::graph {

// What a commit asks of the history, besides its own record. The numbers are part of change sets.
enum class HistoryRequest : uint8_t { kTrim, kPurge, kProtect };

// The effects of a change set that matter to the history.
struct CommitEffects {
  bool changed = false;                // an entity or the schema was written, possibly without a net effect
  bool irreversible = false;           // the whole graph was dropped or replaced, which produces no events
  bool trims = false;                  // the commit asks to trim the history to its retention limits
  bool purges = false;                 // the commit asks to drop all records, including its own
  bool is_undo = false;                // the commit belongs to a repair, which needs the older records
  std::string schema_changes;          // the result of encode_schema_changes()
  std::optional<TxId> erases_through;  // the commit asks to leave no trace of the records up to this one
  std::optional<HistoryHold> hold;     // the commit asks for this hold, or without a time for the end of the holder's
  bool concerns_history() const { return changed || irreversible || trims || erases_through || hold; }
  bool needs_events(const HistoryOptions& options) const { return options.keeps_records() && !irreversible && !purges; }
};

// Assigns the commit's txId, appends its record, and drops records beyond the retention limits. `events` is used only
// if effects.needs_events(). `after` is a view of the fork. `records` shows the system records as of the commit's
// position in the log.
void record_commit(storage::Fork& fork, const DecodedHeader& header, const CommitEffects& effects,
                   const EventDraft& events, const GraphView& after, const GraphView& records);

// The record of a huge commit is made by the leader, and reaches the members a fragment at a time.
struct RecordPart {
  uint64_t time_us = 0;
  HistoryOptions options;
  uint64_t record_bytes = 0;  // the total size of the record's events
  uint64_t first_seq = 0;     // 0: the first part
  std::string_view content;
  bool is_undo = false;
};
inline constexpr uint64_t kRecordPartOfUndo = 3;  // added to the part's Enrichment in a change set
void for_each_record_part(const DecodedHeader& header, const CommitEffects& effects, const EventDraft& events,
                          absl::FunctionRef<void(const RecordPart&)> visit);
Status append_record_part(storage::Fork& fork, const RecordPart& part);  // kCorruption if the part is out of order

// An erasure of the records up to `tx` also drops later records, if there are too many to keep.
TxId last_commit_to_erase(const storage::PageReader& reader, TxId tx);

// Accounts for a change set without a header. Such a commit has no record, so all earlier history is discarded.
void record_gap(storage::Fork& fork);

// Hides all records from a transaction that drops all data, because records refer to names and entities by id. The
// commit then erases the records. Returns the old state, which reopen_window() restores on rollback.
std::string end_window(storage::Fork& fork);
void reopen_window(storage::Fork& fork, std::string_view before);

// Whether a commit with these options at this time would drop old records or switch change capture off.
bool history_needs_trimming(const storage::PageReader& reader, const HistoryOptions& options, uint64_t time_us);

// Makes the history in a private fork of `present` end at commit `tx`, which must be in the window. The result is for
// reading only: the table's state sum is not updated.
void rewind_history(storage::Fork& fork, const storage::PageReader& present, TxId tx);

// Replaces the fork's history table with that of a later version of the same database.
void adopt_history(storage::Fork& fork, const storage::PageReader& later);

}  // namespace graft::graph
