#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/result.h"
#include "env/file.h"
#include "raft/raft_node.h"

namespace graft::raft {

// The segmented Raft log on disk: entries and hard states, and a checksum per record. append and sync
// run on the log role; the readers may be called from any thread. Layout: docs/internals/file-formats.md. Invariants:
// log_file.cc.
class LogFile {
 public:
  // Cuts off a torn tail. Damage before the tail: kCorruption naming file and offset (the member re-syncs).
  static Result<std::unique_ptr<LogFile>> open(env::FileSystem& fs, const std::string& directory,
                                               uint64_t segment_bytes = 64 << 20);
  virtual ~LogFile() = default;

  virtual LogIndex first_index() const = 0;  // first entry present, or the next one to be appended
  virtual LogIndex last_index() const = 0;   // first_index() - 1 when empty
  // The term of a present entry, or of first_index() - 1; else kNotFound.
  virtual Result<Term> term(LogIndex index) const = 0;
  // Entries from [low, high), at least one, no more than max_bytes unless the first is larger. kNotFound: not present;
  // kCorruption, kIo.
  virtual Result<std::vector<LogEntry>> entries(LogIndex low, LogIndex high, uint64_t max_bytes) const = 0;
  virtual HardState hard_state() const = 0;
  virtual uint64_t bytes() const = 0;
  // The highest index that compact() may be given if the newest `kept_bytes` are to stay.
  virtual LogIndex compactable_index(uint64_t kept_bytes) const = 0;

  // Overlapping entries replace the old ones from the first new index on. Not durable before sync(). Every writing call
  // except sync may return env::kNoRoom: nothing has happened, and the call may be retried. After any other error every
  // later call returns that error: only a new open() can tell what is on disk.
  virtual Status append(const std::vector<LogEntry>& entries, const HardState* hard_state) = 0;
  virtual Status sync() = 0;
  // Begins a new segment, so that compact() can remove all present entries.
  virtual Status roll_over() = 0;
  // Removes whole segments that hold only entries <= index.
  virtual Status compact(LogIndex index) = 0;
  // Empties the log: the next entry is index + 1, whose predecessor has `term`. Durable when it returns.
  virtual Status reset(LogIndex index, Term term, const HardState& hard_state) = 0;
};

}  // namespace graft::raft
