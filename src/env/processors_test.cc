#include "env/processors.h"

#include <gtest/gtest.h>

#include <atomic>
#include <stdexcept>
#include <thread>
#include <vector>

#include "env/posix/clock.h"
#include "env/posix/thread_runner.h"

namespace graft::env {
namespace {

class ProcessorsTest : public testing::Test {
 protected:
  ~ProcessorsTest() override { helpers_.stop(); }

  // False: the deadline has passed.
  bool wait_until(const std::atomic<bool>& condition) const {
    const Duration deadline = clock_.monotonic() + std::chrono::seconds(60);
    while (!condition && clock_.monotonic() < deadline) std::this_thread::yield();
    return condition;
  }

  PosixClock clock_;
  ThreadRunner helpers_{"helper", 3};
  Processors processors_{helpers_, clock_, {.count = 4, .threads_per_loop = 4, .alone_for = Duration(0)}};
};

TEST_F(ProcessorsTest, ConsumesInOrderWhatHelpersProduce) {
  std::atomic<bool> helped = false;
  std::vector<size_t> squares(1000), consumed;
  Processors::run(&processors_, {.items = squares.size(),
                                 .produce =
                                     [&](size_t thread, size_t item) {
                                       if (thread > 0) helped = true;
                                       EXPECT_TRUE(wait_until(helped));
                                       squares[item] = item * item;
                                     },
                                 .consume =
                                     [&](size_t item) {
                                       consumed.push_back(squares[item]);
                                       return true;
                                     }});
  ASSERT_EQ(consumed.size(), 1000u);
  for (size_t i = 0; i < consumed.size(); ++i) ASSERT_EQ(consumed[i], i * i);
}

TEST_F(ProcessorsTest, ReportsTheErrorOfTheFirstItemThatFails) {
  std::atomic<bool> later_one_failed = false;
  const auto produce = [&](size_t, size_t item) {
    if (item == 2) later_one_failed = true;
    if (item == 2) throw std::logic_error("later");
    if (item == 1 && wait_until(later_one_failed)) throw std::runtime_error("first");
  };
  EXPECT_THROW(Processors::run(&processors_, {.items = 100, .produce = produce}), std::runtime_error);
}

TEST_F(ProcessorsTest, ACallerThatHasToEndInterruptsItsHelpers) {
  std::atomic<bool> helped = false, interrupted = false;
  const auto produce = [&](size_t thread, size_t) {
    if (thread > 0) helped = true;
    EXPECT_TRUE(wait_until(thread > 0 ? interrupted : helped));
  };
  const ParallelLoop loop{.items = 100,
                          .produce = produce,
                          .poll = [] { throw std::runtime_error("cancelled"); },
                          .interrupt = [&] { interrupted = true; }};
  EXPECT_THROW(Processors::run(&processors_, loop), std::runtime_error);
}

TEST_F(ProcessorsTest, NobodyHelpsWhileStatementsOccupyAllProcessors) {
  const Processors::Occupied a(&processors_), b(&processors_), c(&processors_), own(&processors_);
  size_t recruited = 0;
  Processors::run(&processors_,
                  {.items = 100, .produce = [](size_t, size_t) {}, .prepare = [&](size_t) { ++recruited; }});
  EXPECT_EQ(recruited, 0u);
}

}  // namespace
}  // namespace graft::env
