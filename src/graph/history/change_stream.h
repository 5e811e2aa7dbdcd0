#pragma once

// Change data capture: reads the enriched events of the history table, starting at a cursor (docs/develop/changes.md).

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "graph/history/history_table.h"
#include "graph/history/selector.h"

namespace graft::graph {

// The position just after an event. A cursor is valid on every member.
struct StreamCursor {
  // The `seq` in the cursor of a commit's last event. Such a cursor stays valid when that commit leaves the history.
  static constexpr uint64_t kEndOfCommit = UINT64_MAX;

  DatabaseNo database = 0;
  uint64_t generation = 0;  // HistoryState::stream_generation
  TxId tx = 0;
  uint64_t seq = kEndOfCommit;
  uint64_t time_us = 0;  // the commit's time, which detects that a txId was reused after a restore from backup

  TxId passed_tx() const { return seq == kEndOfCommit ? tx : tx - 1; }  // the last commit wholly before the cursor
  std::string text() const;  // hexadecimal; the cursors of one stream sort in event order
};

std::optional<StreamCursor> decode_cursor(std::string_view text);  // does not compare the cursor with any history
StreamCursor current_cursor(const GraphView& view);
StreamCursor earliest_cursor(const GraphView& view, uint64_t now_us);
// The id that db.cdc.earliest() returns. Once commits leave the window, a busy database would outdate the text of
// earliest_cursor() before a client could use it. The id then stands for the earliest position at the time of its use,
// unless an erasure or a purge has removed commits meanwhile.
std::string earliest_id(const GraphView& view, uint64_t now_us);
// Fails with kInvalidChangeIdentifier if the cursor is malformed, from another database, too old, or in the future.
// The result may be a later position for an earliest_id(), and after an erasure if no event lies in between.
Result<StreamCursor> parse_cursor(std::string_view text, const GraphView& view, uint64_t now_us);

class ChangeStream {
 public:
  // `view` must outlive the stream, and `from` must be valid in `view`. The stream returns the events that match any
  // selector, or all events if `selectors` is empty.
  ChangeStream(const GraphView& view, const StreamCursor& from, std::vector<Selector> selectors);

  // Advances to the next matching event, or returns false at the end. The work is charged to the WorkMeter.
  Result<bool> next();
  // These accessors describe the current event.
  const Event& event() const { return event_; }
  uint64_t seq() const { return events_.seq(); }
  StreamCursor cursor() const;
  Enrichment mode() const { return events_.summary().capture; }
  const RecordOrigin& origin() const { return origin_; }

 private:
  void open_commit();
  Status read_relabelled_nodes();

  const GraphView& view_;
  const StreamCursor from_;
  const std::vector<Selector> selectors_;
  EventCursor events_;
  TxId opened_ = 0;
  RecordOrigin origin_;
  std::vector<const Selector*> candidates_;  // the selectors that match the current commit's author
  Event event_;
  RelabelledNodes relabelled_;
  TxId relabelled_in_ = 0;
};

}  // namespace graft::graph
