#pragma once

#include <cstdint>
#include <utility>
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

  env::Duration first_time() const { return times_.empty() ? env::Duration(0) : times_.front(); }
  void rewind() { next_time_ = next_number_ = 0; }
  // Sets the values that the statement has drawn on another leader. Call before the first run.
  void supply(std::vector<env::Duration> times, std::vector<uint64_t> numbers) {
    times_ = std::move(times);
    numbers_ = std::move(numbers);
  }
  // Returns the values that no earlier call has returned.
  void take_untold(std::vector<env::Duration>* times, std::vector<uint64_t>* numbers) {
    times->assign(times_.begin() + std::exchange(told_times_, std::ssize(times_)), times_.end());
    numbers->assign(numbers_.begin() + std::exchange(told_numbers_, std::ssize(numbers_)), numbers_.end());
  }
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
  ptrdiff_t told_times_ = 0, told_numbers_ = 0;
};

}  // namespace graft::server
