#pragma once

// What a failed command must leave as it was: data, schemas, and the records of users and databases. What the leader
// does by itself is left out: expiry, the trimming of histories, and the end of what is kept for a time.

#include <map>
#include <optional>
#include <set>
#include <string>

#include "graph/read/view.h"

namespace graft::sim {

class StateSummary {
 public:
  explicit StateSummary(const graph::GraphView& view);

  // False while an index is built or a constraint is checked, which will change the state.
  bool is_at_rest() const { return at_rest_; }
  // The first thing that differs in a later state.
  std::optional<std::string> change_in(const StateSummary& later) const;

 private:
  std::map<std::string, std::string> parts_;
  std::set<std::string> passing_;  // parts that may go by themselves
  bool at_rest_ = true;
};

}  // namespace graft::sim
