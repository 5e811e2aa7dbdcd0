#pragma once

// Summarises the state that a failed command must not change: data, schemas, and the records of users and databases.
// The leader's background work is ignored: expiry, the trimming of histories, and the purging of kept graphs.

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
  // Describes the first difference from a later state, or returns nullopt if the states are equal.
  std::optional<std::string> change_in(const StateSummary& later) const;

 private:
  std::map<std::string, std::string> parts_;
  std::set<std::string> passing_;  // the parts that may disappear without a command
  bool at_rest_ = true;
};

}  // namespace graft::sim
