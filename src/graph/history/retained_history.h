#pragma once

// The history as a long statement needs it: from the window at the statement's start up to the newest commit. The
// statement's own commits may push records out of the window, so the versions that have those records stay pinned.

#include <deque>

#include "graph/history/later_events.h"

namespace graft::graph {

class RetainedHistory {
 public:
  explicit RetainedHistory(const GraphView& start) : versions_{start} {}

  const storage::PageReader& start() const { return versions_.front().reader(); }
  TxId last_tx() const { return read_history_state(versions_.back().reader()).last_tx; }
  // Adds the commits up to a later version. Returns false if that version has lost some of those commits, or if its
  // history has been purged.
  bool extend(const GraphView& later);
  // Visits the events of the commits in (after, last]. `after` must not be older than the window of start().
  Status for_each_event(TxId after, TxId last, absl::FunctionRef<Status(const EncodedEvent&, TxId)> visit) const;
  Status for_each_event(TxId after, absl::FunctionRef<Status(const EncodedEvent&, TxId)> visit) const {
    return for_each_event(after, last_tx(), visit);
  }

 private:
  std::deque<GraphView> versions_;  // each has all commits since the one before it
};

}  // namespace graft::graph
