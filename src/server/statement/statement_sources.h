#pragma once

#include <cstdint>
#include <vector>

#include "env/clock.h"
#include "env/random.h"

namespace graft::server {

// The times and random numbers of one statement. Its first run draws them from the real sources; later runs replay them
// in the same order. One run at a time.
class StatementSources final : public env::Clock, public env::Random {
 public:
  static constexpr size_t kMost = 1 << 16;

  StatementSources(const env::Clock& clock, env::Random& random) : clock_(clock), random_(random) {}

  env::Duration monotonic() const override { return clock_.monotonic(); }
  env::Duration wall() const override {
    if (next_time_ == times_.size() && times_.size() < kMost) times_.push_back(clock_.wall());
    return next_time_ < times_.size() ? times_[next_time_++] : clock_.wall();
  }
  uint64_t next() override {
    if (next_number_ == numbers_.size() && numbers_.size() < kMost) numbers_.push_back(random_.next());
    return next_number_ < numbers_.size() ? numbers_[next_number_++] : random_.next();
  }

  void rewind() { next_time_ = next_number_ = 0; }
  // False: there are too many to keep.
  bool complete() const { return times_.size() < kMost && numbers_.size() < kMost; }
  size_t bytes() const { return (times_.size() + numbers_.size()) * sizeof(uint64_t); }

 private:
  const env::Clock& clock_;
  env::Random& random_;
  mutable std::vector<env::Duration> times_;
  mutable size_t next_time_ = 0;
  std::vector<uint64_t> numbers_;
  size_t next_number_ = 0;
};

}  // namespace graft::server
