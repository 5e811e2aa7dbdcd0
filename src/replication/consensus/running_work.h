#pragma once

// Counts the clients' work that a change of leader would cut off, so that a planned handover can wait for that work.
// A writing statement or transaction holds one ticket from its start to its answer. Thread-safe.

#include <cstdint>
#include <memory>
#include <optional>
#include <set>

#include "base/mutex.h"

namespace graft::replication {

// kShort: one write that is expected to fit on the lane.
enum class WorkLength : uint8_t { kShort, kLong };

class RunningWork;

class WorkTicket {
 public:
  WorkTicket() = default;  // no handover waits for this ticket
  WorkTicket(WorkTicket&&) noexcept = default;
  WorkTicket& operator=(WorkTicket other) noexcept;
  ~WorkTicket();
  // Whether a handover has waited so long that the work should be ended if its client is silent.
  bool is_overdue() const;

 private:
  friend class RunningWork;
  std::shared_ptr<RunningWork> issuer_;
  uint64_t number_ = 0;
};

class RunningWork : public std::enable_shared_from_this<RunningWork> {
 public:
  // Returns nullopt while new work of this length is paused.
  std::optional<WorkTicket> issue(WorkLength length);

  // Pauses new long work from the moment at which all present tickets have been returned. Short work is paused too once
  // no long work is left.
  void pause_after_present_work();
  void pause_now();
  void resume();
  void set_overdue();  // until resume()
  bool is_paused() const;
  bool is_idle() const;

 private:
  friend class WorkTicket;
  bool pauses_long_work() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  mutable Mutex mutex_;
  std::set<uint64_t> short_ ABSL_GUARDED_BY(mutex_);
  std::set<uint64_t> long_ ABSL_GUARDED_BY(mutex_);
  uint64_t newest_ ABSL_GUARDED_BY(mutex_) = 0;
  std::optional<uint64_t> last_awaited_ ABSL_GUARDED_BY(mutex_);
  bool overdue_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace graft::replication
