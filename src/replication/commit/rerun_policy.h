#pragma once

// Decides how a transaction continues after one of its runs has met a conflict. Each statement of an explicit
// transaction has one policy, and so has each commit. The caller carries out the decision, because a statement and a
// commit wait on different roles.

#include <cstdint>

#include "base/check.h"
#include "replication/commit/write_limits.h"

namespace graft::replication {

class RerunPolicy {
 public:
  enum class Remedy : uint8_t {
    kRefresh,  // a new fork takes over the earlier statements' changes, and only the last run is made again
    kRepeat,   // all statements run again
    kGiveUp,
  };
  struct Means {
    bool can_refresh = false;  // no refresh is known to fail, as it does if the earlier statements' reads are stale
    bool can_repeat = false;   // the statements have been kept
  };

  // Returns the cheapest remedy. If a refresh fails, ask again without that means.
  Remedy choose(Means means) const {
    if (is_exhausted()) return Remedy::kGiveUp;
    // Only a repetition can run on the lane, where nothing conflicts, so the last chance is not spent on a refresh.
    if (means.can_repeat && reruns_ + 1 == kMaxReruns) return Remedy::kRepeat;
    if (means.can_refresh) return Remedy::kRefresh;
    return means.can_repeat ? Remedy::kRepeat : Remedy::kGiveUp;
  }
  // Call when a remedy leads to another run.
  void count_rerun() {
    GRAFT_CHECK(!is_exhausted());
    ++reruns_;
  }
  bool is_exhausted() const { return reruns_ == kMaxReruns; }

 private:
  int reruns_ = 0;
};

}  // namespace graft::replication
