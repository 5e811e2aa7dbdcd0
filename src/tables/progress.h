#pragma once

// Progress on standard error: on a terminal a bar that is redrawn, elsewhere a line every ten seconds. One thread.

#include <cstdint>
#include <string>

#include "env/posix/clock.h"

namespace graft::tools {

std::string count_text(uint64_t count);  // "1,234,567"

// "1 node", "1,000 nodes"
std::string counted(uint64_t count, const char* noun);

class Progress {
 public:
  enum class Unit { kBytes, kRows };

  // total: an estimate; 0 if unknown.
  Progress(std::string title, Unit unit, uint64_t total) : title_(std::move(title)), unit_(unit), total_(total) {}
  ~Progress();  // erases the bar
  Progress(const Progress&) = delete;
  Progress& operator=(const Progress&) = delete;

  void set_total(uint64_t total) { total_ = total; }
  void advance(uint64_t amount);  // reads the clock: call it for batches
  env::Duration elapsed() const { return clock_.monotonic() - begun_; }

  // "nodes [#####---------------] 25%  1.0 GB, 100 MB/s, 30.0 s left"
  std::string line(env::Duration elapsed) const;

 private:
  const std::string title_;
  const Unit unit_;
  uint64_t total_;
  uint64_t done_ = 0;
  const env::PosixClock clock_{};
  const env::Duration begun_ = clock_.monotonic();
  env::Duration shown_{0};  // elapsed() at the last output
};

}  // namespace graft::tools
