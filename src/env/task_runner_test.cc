#include "env/task_runner.h"

#include <gtest/gtest.h>

#include <atomic>
#include <condition_variable>
#include <functional>
#include <future>
#include <memory>
#include <mutex>
#include <thread>
#include <vector>

#include "env/posix/asio_transport.h"
#include "env/posix/thread_runner.h"

namespace graft::env {
namespace {

using std::chrono::milliseconds;
constexpr auto kTaskPatience = std::chrono::seconds(20);

void expect_order_timers_and_cancel(TaskRunner& runner) {
  std::vector<int> order;
  std::promise<void> done;
  for (int i = 0; i < 100; i++) runner.post([&order, i] { order.push_back(i); });
  runner.post_after(milliseconds(20), [&] {
    order.push_back(102);
    done.set_value();
  });
  runner.post_after(milliseconds(1), [&] { order.push_back(100); });
  const TimerId cancelled = runner.post_after(milliseconds(5), [&] { order.push_back(-1); });
  runner.post_after(milliseconds(10), [&] { order.push_back(101); });
  EXPECT_TRUE(runner.cancel(cancelled));
  EXPECT_FALSE(runner.cancel(cancelled));
  ASSERT_EQ(done.get_future().wait_for(kTaskPatience), std::future_status::ready);
  ASSERT_EQ(order.size(), 103u);
  // Timers fire in order, wherever the queue's tasks fall between them.
  int last_timer = 99;
  for (int i : order) {
    if (i < 100) continue;
    EXPECT_EQ(i, last_timer + 1);
    last_timer = i;
  }
}

// Dispatches until the runner's thread has gone to sleep, so that the task runs here.
void dispatch_here(ThreadRunner& runner, const std::function<void()>& task) {
  const auto deadline = std::chrono::steady_clock::now() + kTaskPatience;
  for (bool here = false; !here; std::this_thread::yield()) {
    ASSERT_LT(std::chrono::steady_clock::now(), deadline);
    const auto ran_here = std::make_shared<std::promise<bool>>();
    runner.dispatch([&task, ran_here, caller = std::this_thread::get_id()] {
      if (std::this_thread::get_id() == caller) task();
      ran_here->set_value(std::this_thread::get_id() == caller);
    });
    here = ran_here->get_future().get();
  }
}

TEST(ThreadRunner, WhatADispatchedTaskPostsRunsAfterIt) {
  std::promise<bool> posted, timed;
  std::atomic<bool> over = false;
  ThreadRunner runner("test"), other("other");
  dispatch_here(runner, [&] {
    EXPECT_FALSE(other.is_current());
    runner.post([&] { posted.set_value(over); });
    runner.post_after(milliseconds(0), [&] { timed.set_value(over); });
    for (int i = 0; i < 100; i++) std::this_thread::yield();
    over = true;
  });
  EXPECT_TRUE(posted.get_future().get());
  EXPECT_TRUE(timed.get_future().get());
}

TEST(ThreadRunner, DispatchedTasksKeepTheirOrderAndNeverOverlap) {
  constexpr int kCallers = 3, kTasks = 2000;
  std::vector<int> next(kCallers);
  int total = 0;
  std::promise<void> done;
  ThreadRunner runner("test");
  std::vector<std::jthread> callers;
  callers.reserve(kCallers);
  for (int caller = 0; caller < kCallers; caller++) {
    callers.emplace_back([&, caller] {
      for (int i = 0; i < kTasks; i++) {
        runner.dispatch([&, caller, i] {
          EXPECT_EQ(next[caller]++, i);
          if (++total == kCallers * kTasks) done.set_value();
        });
        std::this_thread::yield();
      }
    });
  }
  EXPECT_EQ(done.get_future().wait_for(kTaskPatience), std::future_status::ready);
}

TEST(ThreadRunner, RunsInOrderWithTimersAndCancel) {
  ThreadRunner runner("test");
  expect_order_timers_and_cancel(runner);
}

TEST(IoRunner, RunsInOrderWithTimersAndCancel) {
  AsioTransport transport("io");
  expect_order_timers_and_cancel(transport.runner());
}

// stop() has destroyed everything that waiting tasks hold: other objects are destroyed after it.
TEST(IoRunner, StopDropsWhatWaits) {
  AsioTransport transport("io");
  std::promise<void> entered, release;
  std::weak_ptr<int> waiting, timed;
  transport.runner().post([&] {
    entered.set_value();
    release.get_future().wait();
  });
  {
    auto held = std::make_shared<int>(1), later = std::make_shared<int>(2);
    waiting = held, timed = later;
    transport.runner().post([held, &transport] { transport.runner().post([held] {}); });
    transport.runner().post_after(std::chrono::hours(1), [later] {});
  }
  EXPECT_EQ(transport.runner().backlog() > 0, true);
  entered.get_future().wait();
  std::thread stopper([&] { transport.stop(); });
  release.set_value();
  stopper.join();
  EXPECT_TRUE(waiting.expired());
  EXPECT_TRUE(timed.expired());
}

TEST(ThreadRunner, CountsTheBacklogAndTakesTasksThatOwn) {
  ThreadRunner runner("test");
  std::promise<void> entered, release, done;
  runner.post([&] {
    entered.set_value();
    release.get_future().wait();
  });
  entered.get_future().wait();
  int seen = 0;
  runner.post([owned = std::make_unique<int>(7), &seen, &done] {
    seen = *owned;
    done.set_value();
  });
  EXPECT_EQ(runner.backlog(), 1u);
  release.set_value();
  ASSERT_EQ(done.get_future().wait_for(kTaskPatience), std::future_status::ready);
  EXPECT_EQ(seen, 7);
}

TEST(ThreadRunner, StopDropsWhatWaits) {
  auto owned = std::make_shared<int>(0);
  ThreadRunner runner("test");
  std::promise<void> entered;
  std::atomic<bool> stopping{false};
  runner.post([&] {
    entered.set_value();
    while (!stopping) std::this_thread::yield();
  });
  entered.get_future().wait();
  runner.post([owned] { (*owned)++; });
  runner.post_after(milliseconds(0), [owned] { (*owned)++; });
  std::thread stopper([&] { runner.stop(); });
  runner.post([owned] { (*owned)++; });
  EXPECT_EQ(*owned, 0);
  stopping = true;
  stopper.join();
  runner.post([owned] { (*owned)++; });
  EXPECT_EQ(owned.use_count(), 1);
}

// Each round needs all threads, while timers wake some of them at the same moment.
TEST(ThreadRunner, LosesNoWakeup) {
  constexpr int kThreads = 3;
  std::mutex mutex;
  std::condition_variable changed;
  int started = 0;
  const auto reaches = [&](int count) {
    std::unique_lock lock(mutex);
    started++;
    changed.notify_all();
    return changed.wait_for(lock, kTaskPatience, [&] { return started >= count; });
  };
  ThreadRunner runner("test", kThreads);
  for (int round = 1; round <= 1000; round++) {
    const int all = round * (kThreads + 1);
    runner.post_after(std::chrono::microseconds(round % 100), [] {});
    for (int i = 0; i < kThreads; i++) runner.post([&, all] { EXPECT_TRUE(reaches(all)); });
    ASSERT_TRUE(reaches(all)) << round;
  }
}

TEST(ThreadRunner, SeveralThreadsRunAtOnce) {
  ThreadRunner pool("pool", 3);
  std::atomic<int> inside{0};
  std::promise<void> done;
  for (int i = 0; i < 3; i++) {
    pool.post([&] {
      if (++inside == 3) done.set_value();
      while (inside < 3) std::this_thread::yield();  // each waits for all: a single thread would never finish
    });
  }
  ASSERT_EQ(done.get_future().wait_for(kTaskPatience), std::future_status::ready);
}

}  // namespace
}  // namespace graft::env
