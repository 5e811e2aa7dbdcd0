#pragma once

// Counts the clients' work that a change of leader would cut off, so that a planned handover can wait for that work.
// A writing statement, and a transaction in the mode WRITE, holds one ticket until its answer. Thread-safe.
//
// A pause holds new work back only when no clearly longer work is running. Short writes therefore go on beside a long
// one, and so does a call that an application makes inside an open transaction, which could not end without that call.

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <unordered_map>

#include "base/mutex.h"
#include "env/clock.h"

namespace graft::replication {

enum class WorkLength : uint8_t {
  kReadOnly,  // a transaction that has written nothing so far
  kShort,     // one write that is expected to fit on the lane
  kLong,
};

struct Work {
  WorkLength length = WorkLength::kLong;
  // Identifies transactions that begin alike; 0: none. If such transactions have written before, their measured
  // duration replaces `length`.
  uint64_t kind = 0;
  env::Duration begun{0};  // monotonic; needed only with a kind
};

class RunningWork;

class WorkTicket {
 public:
  WorkTicket() = default;  // no handover waits for this ticket
  WorkTicket(WorkTicket&&) noexcept = default;
  WorkTicket& operator=(WorkTicket other) noexcept;
  ~WorkTicket();
  // Whether a handover has waited so long for this work that the work should be ended if its client is silent.
  bool is_overdue() const;
  void note_write();                       // the transaction is no longer kReadOnly
  void note_duration(env::Duration took);  // call when the transaction has committed

 private:
  friend class RunningWork;
  std::shared_ptr<RunningWork> issuer_;
  uint64_t number_ = 0;
};

class RunningWork : public std::enable_shared_from_this<RunningWork> {
 public:
  // The time that a handover gives a transaction that has only read, and may be about to write.
  static constexpr env::Duration kGraceForReaders = std::chrono::milliseconds(200);

  // Returns nullopt while such work is paused.
  std::optional<WorkTicket> issue(Work work);

  // Begins the pause once all present writers have returned their tickets, and the present readers are no longer new.
  void pause_after_present_work();
  void pause_now();
  void resume();
  void set_overdue();                // until resume()
  void set_time(env::Duration now);  // call periodically during a handover
  bool is_paused() const;
  env::Duration longest_writer() const;  // by expected durations
  bool has_writers() const {
    return longest_writer() > env::Duration(0);
  }  // including transactions that are expected to write
  bool is_idle() const;

 private:
  friend class WorkTicket;
  env::Duration expected_duration(const Work& work) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);  // 0: a reader
  env::Duration longest_up_to(uint64_t last_ticket) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool pauses() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  mutable Mutex mutex_;
  std::map<uint64_t, Work> open_ ABSL_GUARDED_BY(mutex_);                          // by the ticket's number
  std::unordered_map<uint64_t, env::Duration> durations_ ABSL_GUARDED_BY(mutex_);  // moving averages, by Work::kind
  uint64_t newest_ ABSL_GUARDED_BY(mutex_) = 0;
  std::optional<uint64_t> last_awaited_ ABSL_GUARDED_BY(mutex_);
  env::Duration now_ ABSL_GUARDED_BY(mutex_){0};
  bool overdue_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace graft::replication
