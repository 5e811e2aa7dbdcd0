#pragma once

// Change streams: the enriched records of the history table, from a cursor on (docs/changes.md).

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "graph/history/history_table.h"
#include "graph/history/selector.h"

namespace graft::graph {

// The place behind an event. It means the same on every member.
struct StreamCursor {
  // The last event of a commit has this in its cursor, which so stays valid when that commit leaves the window.
  static constexpr uint64_t kEndOfCommit = UINT64_MAX;

  DatabaseNo database = 0;
  uint64_t generation = 0;  // HistoryState::stream_generation
  TxId tx = 0;
  uint64_t seq = kEndOfCommit;
  uint64_t time_us = 0;  // of the commit: after a restore from a backup, the same txId may name another one

  std::string text() const;  // hexadecimal digits; those of one stream sort like their events
};

StreamCursor current_cursor(const GraphView& view);
StreamCursor earliest_cursor(const GraphView& view, uint64_t now_us);
// kInvalidChangeIdentifier: malformed, of another database, too old, or in the future.
Result<StreamCursor> parse_cursor(std::string_view text, const GraphView& view, uint64_t now_us);

class ChangeStream {
 public:
  // view: must outlive this. from: valid in it. selectors: any may match; none: all events.
  ChangeStream(const GraphView& view, const StreamCursor& from, std::vector<Selector> selectors);

  // False: there are no more. Counts its steps in WorkMeter.
  Result<bool> next();
  // Of the last event.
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
  std::vector<const Selector*> candidates_;  // those that match the commit's author
  Event event_;
  RelabelledNodes relabelled_;
  TxId relabelled_in_ = 0;
};

}  // namespace graft::graph
