#pragma once

// Tracks space on the data directory's disk: free space, required space, and a reserve for when the disk is full.
//
// Clients' writes are refused before the disk is full (shortage()). Writes that keep the cluster alive continue: votes,
// the small entries of a new leader, and the checkpoint after which old log can be removed. If another program fills
// the disk meanwhile, the file `reserve` is released for these, and reallocated when there is room.

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <utility>

#include "base/mutex.h"
#include "env/clock.h"
#include "env/disk_space.h"
#include "env/file.h"

namespace graft::replication {

class DiskRoom {
 public:
  static constexpr uint64_t kMinFree = 64 << 20;  // a twentieth of the disk if that is less
  static constexpr env::Duration kBelieveFailure =
      std::chrono::seconds(3);  // after a failed write, whatever the system reports
  static constexpr env::Duration kWarnAgain = std::chrono::minutes(10);
  static constexpr env::Duration kSoon = std::chrono::hours(1);  // warn if the disk will fill up this soon

  // disk: null when the free space cannot be measured; then only a failed write shows that there is none.
  // reserve_bytes: a sixty-fourth of the disk if that is less.
  DiskRoom(env::FileSystem& fs, env::DiskMeter* disk, const env::Clock& clock, std::string directory,
           uint64_t reserve_bytes);

  // Measures the disk; call periodically, on one role. checkpoint_bytes: by how much the next checkpoint may grow the
  // page file.
  void look(uint64_t checkpoint_bytes);
  // This many bytes go to the log now, and to the page file with the next checkpoint. Counted until the next
  // measurement. Any role.
  void took(uint64_t bytes);
  // A checkpoint has written this many bytes. Counted until the next measurement. Any role.
  void checkpoint_wrote(uint64_t bytes);
  // A write has found the disk full. Any role.
  void ran_out();

  struct Level {  // bytes
    uint64_t free = 0;
    uint64_t needed = 0;  // to accept client writes
  };
  // Any role. nullopt: the disk cannot be measured, or has not been measured yet.
  std::optional<Level> level() const;
  // Any role. A human-readable reason for refusing client writes, or nullopt if there is enough space.
  std::optional<std::string> shortage() const;
  // Space will be short soon, and a checkpoint now would free some.
  bool tight() const;
  // A human-readable reason why this many more bytes do not fit, or nullopt if they do.
  std::optional<std::string> lacks(uint64_t bytes) const;
  // The same for a commit. bytes: its log entry and the whole next checkpoint. A commit may use a quarter of the
  // minimum, so that a filling disk ends in a shortage() that the cluster acts on. A deletion may use half.
  std::optional<std::string> lacks_for_commit(uint64_t bytes, bool only_deletes) const;
  // The part of a commit's own `bytes` for which a member needs spare space, beyond what it holds back anyway.
  uint64_t added_by_commit(uint64_t bytes) const;
  // Whether writing this many bytes would use up the released reserve and still not succeed. On the role of look().
  bool would_exhaust_reserve(uint64_t bytes) const;

 private:
  void judge(const env::DiskSpace& space, uint64_t checkpoint_bytes);
  void warn(const env::DiskSpace& space);
  void keep_reserve(const env::DiskSpace& space);
  Status set_reserve(uint64_t bytes);
  void give_up_reserve() ABSL_EXCLUSIVE_LOCKS_REQUIRED(reserve_mutex_);
  std::string describe() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  static void say_short(const std::string& text);

  env::FileSystem& fs_;
  env::DiskMeter* const disk_;
  const env::Clock& clock_;
  const std::string directory_;
  const uint64_t reserve_bytes_;

  mutable Mutex reserve_mutex_;  // guards the file `reserve`; held during disk I/O
  bool reserved_ ABSL_GUARDED_BY(reserve_mutex_) = false;
  bool may_hold_room_ ABSL_GUARDED_BY(reserve_mutex_) = true;  // the file may exist from an earlier run

  mutable Mutex mutex_;
  uint64_t free_ ABSL_GUARDED_BY(mutex_) = ~uint64_t{0};
  uint64_t needed_ ABSL_GUARDED_BY(mutex_) = 0;
  uint64_t minimum_ ABSL_GUARDED_BY(mutex_) = 0;  // the part of needed_ that is not for the checkpoint
  bool short_ ABSL_GUARDED_BY(mutex_) = false;
  std::optional<env::Duration> ran_out_at_ ABSL_GUARDED_BY(mutex_);

  // Owned by the role that calls look().
  std::deque<std::pair<env::Duration, uint64_t>> history_;  // free bytes, one sample every few seconds
  std::optional<env::Duration> warned_;
};

}  // namespace graft::replication
