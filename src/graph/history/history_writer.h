#pragma once

// Changes of the history table (history_table.h).

#include <string>

#include "graph/history/event_draft.h"
#include "graph/history/history_table.h"

namespace graft::graph {

// What a change set did.
struct CommitEffects {
  bool changed = false;        // it wrote to an entity or changed the schema, perhaps without a net effect
  bool irreversible = false;   // it dropped everything, for which there are no events
  bool trims = false;          // it asks for its options to be applied
  bool purges = false;         // it asks for all records to be dropped, its own too
  std::string schema_changes;  // schema_changes.h
  bool concerns_history() const { return changed || irreversible || trims; }
  bool needs_events(const HistoryOptions& options) const { return options.keeps_records() && !irreversible && !purges; }
};

// Gives a commit its txId, appends its record, and drops what its options no longer keep. events: used only if
// needs_events. after: the fork's view. records: has the system records of the commit's place in the log.
void record_commit(storage::Fork& fork, const DecodedHeader& header, const CommitEffects& effects,
                   const EventDraft& events, const GraphView& after, const GraphView& records);

// The record of a huge commit is made by the leader, and reaches the members a fragment at a time.
struct RecordPart {
  uint64_t time_us = 0;
  HistoryOptions options;
  uint64_t record_bytes = 0;  // of all parts
  uint64_t first_seq = 0;     // 0: the first part
  std::string_view content;
};
void for_each_record_part(const DecodedHeader& header, const CommitEffects& effects, const EventDraft& events,
                          absl::FunctionRef<void(const RecordPart&)> visit);
Status append_record_part(storage::Fork& fork, const RecordPart& part);  // kCorruption: it is out of order

// For a change without a header, which has no record: nothing before it can be read any more.
void record_gap(storage::Fork& fork);

// For a transaction that drops all data: from now on it finds no record, since records refer to names and entities by
// number. Its commit erases them. Returns what reopen_window needs for a rollback.
std::string end_window(storage::Fork& fork);
void reopen_window(storage::Fork& fork, std::string_view before);

// Whether a commit with these options, at this time, would change more than its own record.
bool history_needs_trimming(const storage::PageReader& reader, const HistoryOptions& options, uint64_t time_us);

// In a private fork of `present`: makes the table end with a commit of its window, for readers. Its sum is not kept.
void rewind_history(storage::Fork& fork, const storage::PageReader& present, TxId tx);

// Gives a fork the table of a later version of the same database.
void adopt_history(storage::Fork& fork, const storage::PageReader& later);

}  // namespace graft::graph
