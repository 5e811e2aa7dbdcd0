#pragma once

// How long a statement has waited for other writers, and for which of their statements.

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/mutex.h"
#include "env/clock.h"

namespace graft::replication {

struct WaitTotals {
  static constexpr size_t kMaxBlockers = 4;
  struct Blocker {
    std::string user, shape;  // the shape is empty if the blocker was not a statement
    env::Duration time{0};
  };

  // A further blocker replaces the one with the least time, and inherits that time (the Space-Saving algorithm of
  // Metwally et al.). The sum stays exact, and a blocker that caused most of the waiting is never lost.
  void add(std::string_view user, std::string_view shape, env::Duration time) {
    auto found = std::ranges::find_if(blockers, [&](const Blocker& b) { return b.user == user && b.shape == shape; });
    if (found == blockers.end()) {
      found = blockers.size() < kMaxBlockers ? blockers.insert(found, Blocker())
                                             : std::ranges::min_element(blockers, {}, &Blocker::time);
      found->user = user;
      found->shape = shape;
    }
    found->time += time;
  }
  void add(const WaitTotals& more) {
    for (const Blocker& blocker : more.blockers) add(blocker.user, blocker.shape, blocker.time);
  }
  env::Duration time() const {
    env::Duration sum{0};
    for (const Blocker& blocker : blockers) sum += blocker.time;
    return sum;
  }

  std::vector<Blocker> blockers;
};

// The waits of one run of a statement. Thread-safe.
class WaitReport {
 public:
  void add(std::string_view user, std::string_view shape, env::Duration time) {
    MutexLock lock(mutex_);
    totals_.add(user, shape, time);
  }
  WaitTotals take() {  // the waits since the last call
    MutexLock lock(mutex_);
    return std::exchange(totals_, {});
  }

 private:
  Mutex mutex_;
  WaitTotals totals_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace graft::replication
