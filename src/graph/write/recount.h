#pragma once

// Recomputes the state sums from the data, a slice at a time, for the scrub. (transaction.h has recompute_state_sums,
// which does it all at once.)

#include <deque>
#include <functional>
#include <optional>

#include "graph/write/transaction.h"

namespace graft::graph {

// Keeps its version pinned. Any thread, one at a time.
class StateSumsRecount {
 public:
  using Part = std::function<bool(size_t items)>;  // counts about that many more; true: finished

  // turn: of roots that share pages, only the first and those whose turn it is are read; the others count as they
  // say.
  explicit StateSumsRecount(GraphView view, std::optional<uint64_t> turn = std::nullopt);
  StateSumsRecount(const StateSumsRecount&) = delete;

  bool step(size_t items);  // true: finished, sums() is valid
  const StateSums& sums() const { return sums_; }
  const GraphView& view() const { return view_; }

 private:
  void begin_other_after(DatabaseNo database);

  const GraphView view_;
  const std::optional<uint64_t> turn_;
  StateSums sums_;
  std::deque<Part> parts_;
  std::unique_ptr<StateSumsRecount> other_;  // in database 0, after its own parts: each of the others in turn
};

}  // namespace graft::graph
