#include "env/processors.h"

#include <algorithm>
#include <condition_variable>
#include <exception>
#include <memory>
#include <mutex>
#include <vector>

#include "env/crash/running_statement.h"

namespace graft::env {

Processors::Occupied::Occupied(Processors* processors) : processors_(processors) {
  if (processors_ == nullptr) return;
  processors_->use_->occupied.fetch_add(1, std::memory_order_relaxed);
  processors_->use_->arrivals.fetch_add(1, std::memory_order_relaxed);
}

Processors::Occupied::~Occupied() {
  if (processors_ != nullptr) processors_->use_->occupied.fetch_sub(1, std::memory_order_relaxed);
}

// Shared with the helpers' tasks, because a task may start after the loop has ended.
class Processors::Run : public std::enable_shared_from_this<Run> {
 public:
  Run(Processors& processors, const ParallelLoop& loop)
      : processors_(processors),
        loop_(loop),
        outcomes_(kItemsAheadPerThread * processors.threads_per_loop()),
        helpers_(processors.threads_per_loop(), Helper::kAbsent),
        end_(loop.items),
        arrivals_(processors.use_->arrivals.load(std::memory_order_relaxed)) {}

  void lead() {
    Lock lock(mutex_);
    while (consumed_ < loop_.items) {
      if (Outcome& outcome = outcome_of(consumed_); outcome.done) {
        if (const std::exception_ptr error = std::exchange(outcome, {}).error) std::rethrow_exception(error);
        lock.unlock();
        if (loop_.consume != nullptr && !loop_.consume(consumed_)) return;
        lock.lock();
        ++consumed_;
        changed_.notify_all();
      } else if (may_claim()) {
        recruit();
        produce_next(0, lock);
      } else if (changed_.wait_for(lock, kPollEvery) == std::cv_status::timeout && loop_.poll != nullptr) {
        loop_.poll();
      }
    }
  }

  void close() {
    Lock lock(mutex_);
    closed_ = true;
    changed_.notify_all();
    for (size_t thread = 1; thread < helpers_.size(); ++thread) {
      if (helpers_[thread] == Helper::kPosted) dismiss(thread);
    }
    if (consumed_ < loop_.items && loop_.interrupt != nullptr) loop_.interrupt();
    changed_.wait(lock, [this] { return std::ranges::count(helpers_, Helper::kRunning) == 0; });
  }

 private:
  using Lock = std::unique_lock<std::mutex>;
  enum class Helper : uint8_t { kAbsent, kPosted, kRunning };
  struct Outcome {
    bool done = false;
    std::exception_ptr error;
  };

  static constexpr size_t kItemsAheadPerThread = 8;  // bounds the memory of results that wait for their turn
  static constexpr auto kPollEvery = std::chrono::milliseconds(5);
  // Short statements can start and finish between two checks, so keep one CPU free for this long after any arrives.
  static constexpr auto kKeepFreeFor = std::chrono::milliseconds(20);

  Outcome& outcome_of(size_t item) { return outcomes_[item % outcomes_.size()]; }
  bool may_claim() const { return claimed_ < end_ && claimed_ < consumed_ + outcomes_.size(); }

  // Negative if more threads want to run than there are processors.
  int64_t spare_processors(Duration now) {
    const uint64_t arrivals = processors_.use_->arrivals.load(std::memory_order_relaxed);
    if (std::exchange(arrivals_, arrivals) != arrivals) keep_free_until_ = now + kKeepFreeFor;
    return static_cast<int64_t>(processors_.options_.count) -
           static_cast<int64_t>(processors_.use_->occupied.load(std::memory_order_relaxed)) -
           (now < keep_free_until_ ? 1 : 0);
  }

  void recruit() {
    const Duration now = processors_.clock_.monotonic();
    if (now < loop_.begun + processors_.options_.alone_for) return;
    for (size_t thread = 1; thread < helpers_.size() && claimed_ + thread < end_; ++thread) {
      if (helpers_[thread] != Helper::kAbsent) continue;
      if (spare_processors(now) <= 0) return;
      if (loop_.prepare != nullptr) loop_.prepare(thread);
      helpers_[thread] = Helper::kPosted;
      processors_.use_->occupied.fetch_add(1, std::memory_order_relaxed);
      processors_.helpers_.post([self = shared_from_this(), thread] { self->help(thread); });
    }
  }

  void dismiss(size_t thread) {
    helpers_[thread] = Helper::kAbsent;
    processors_.use_->occupied.fetch_sub(1, std::memory_order_relaxed);
    changed_.notify_all();
  }

  void help(size_t thread) {
    Lock lock(mutex_);
    if (closed_) return;
    helpers_[thread] = Helper::kRunning;
    while (true) {
      changed_.wait(lock, [this] { return closed_ || claimed_ >= end_ || may_claim(); });
      if (closed_ || !may_claim() || spare_processors(processors_.clock_.monotonic()) < 0) break;
      produce_next(thread, lock);
      processors_.use_->items_helped.fetch_add(1, std::memory_order_relaxed);
    }
    dismiss(thread);
  }

  void produce_next(size_t thread, Lock& lock) {
    const size_t item = claimed_++;
    lock.unlock();
    std::exception_ptr error;
    try {
      const RunningStatement::Override mark(statement_);
      loop_.produce(thread, item);
    } catch (...) {
      error = std::current_exception();
    }
    lock.lock();
    if (error != nullptr) end_ = claimed_;
    outcome_of(item) = {true, std::move(error)};
    changed_.notify_all();
  }

  Processors& processors_;
  const ParallelLoop& loop_;                                                // valid until close() returns
  const StatementIdentity* const statement_ = RunningStatement::current();  // likewise
  std::mutex mutex_;                                                        // guards all fields below
  std::condition_variable changed_;
  std::vector<Outcome> outcomes_;  // a ring buffer, indexed by item
  std::vector<Helper> helpers_;
  size_t claimed_ = 0, consumed_ = 0, end_;
  uint64_t arrivals_;
  Duration keep_free_until_{0};
  bool closed_ = false;
};

void Processors::run(Processors* processors, const ParallelLoop& loop) {
  if (processors == nullptr || processors->threads_per_loop() < 2 || loop.items < 2) {
    for (size_t item = 0; item < loop.items; ++item) {
      loop.produce(0, item);
      if (loop.consume != nullptr && !loop.consume(item)) return;
    }
    return;
  }
  const auto run = std::make_shared<Run>(*processors, loop);
  try {
    run->lead();
  } catch (...) {
    run->close();
    throw;
  }
  run->close();
}

}  // namespace graft::env
