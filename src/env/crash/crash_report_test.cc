#include "env/posix/crash_report.h"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>
#include <sys/resource.h>
#include <unistd.h>

#include <functional>
#include <latch>
#include <thread>

#include "base/check.h"
#include "env/crash/running_statement.h"
#include "env/fiber.h"
#include "env/posix/thread_runner.h"

namespace graft::env {
namespace {

using testing::AllOf;
using testing::ContainsRegex;
using testing::HasSubstr;
using testing::KilledBySignal;
using testing::Not;

class CrashReport : public testing::Test {
 protected:
  void SetUp() override { GTEST_FLAG_SET(death_test_style, "threadsafe"); }

  // Runs `crash` on the thread of a role, as a part of the statement "RETURN 1".
  static void crash_on_role(const std::function<void()>& crash) {
    const rlimit no_core{0, 0};
    ::setrlimit(RLIMIT_CORE, &no_core);
    report_fatal_signals({.program = "test 1.0"});
    ThreadRunner role("victim");
    std::latch survived(1);
    role.post([&] {
      const RunningStatement statement({.text = "RETURN\n1"});
      crash();
      survived.count_down();
    });
    survived.wait();
  }
};

TEST_F(CrashReport, TheProcessDiesOfTheSignalThatItReports) {
  for (const auto& [signal, name] : {std::pair(SIGSEGV, "SIGSEGV"), std::pair(SIGBUS, "SIGBUS"),
                                     std::pair(SIGILL, "SIGILL"), std::pair(SIGFPE, "SIGFPE")}) {
    EXPECT_EXIT(crash_on_role([number = signal] { ::raise(number); }), KilledBySignal(signal),
                AllOf(HasSubstr(std::string("test 1.0 ends with ") + name + " in thread 'victim'"),
                      HasSubstr("statement of this thread: RETURN 1\n")));
  }
}

TEST_F(CrashReport, NamesAFailedCheck) {
  EXPECT_EXIT(crash_on_role([] { GRAFT_CHECK(::getpid() == 0); }), KilledBySignal(SIGABRT),
              ContainsRegex(R"(\[crash\] [^ ]*crash_report_test.cc:[0-9]+: CHECK failed: ::getpid)"));
}

TEST_F(CrashReport, ListsOnlyTheOutermostStatementsThatStillRun) {
  const auto crash = [] {
    std::thread([] { const RunningStatement statement({.text = "ended"}); }).join();
    std::latch marked(1);
    std::thread other([&] {
      const RunningStatement statement({.text = "RETURN 2"}), inner({.text = "inner"});
      marked.count_down();
      while (true) ::pause();
    });
    marked.wait();
    ::raise(SIGBUS);
    other.join();
  };
  EXPECT_EXIT(
      crash_on_role(crash), KilledBySignal(SIGBUS),
      AllOf(HasSubstr("statement of another thread: RETURN 2\n"), Not(HasSubstr("ended")), Not(HasSubstr("inner"))));
}

TEST_F(CrashReport, AFullPipeDoesNotKeepTheProcessAlive) {
  const auto crash = [] {
    int ends[2];
    GRAFT_CHECK(::pipe2(ends, O_NONBLOCK) == 0);
    while (::write(ends[1], "12345678", 8) > 0) {
    }
    ::fcntl(ends[1], F_SETFL, 0);
    ::dup2(ends[1], STDERR_FILENO);
    ::raise(SIGBUS);
  };
#ifdef __SANITIZE_THREAD__
  GTEST_SKIP() << "TSan holds the timer's signal back";
#endif
  EXPECT_EXIT(crash_on_role(crash), KilledBySignal(SIGBUS), "");
}

#ifndef __SANITIZE_THREAD__  // ThreadSanitizer's shadow stack would overflow first
[[gnu::noinline]] int recurse_for_ever(int depth) {
  volatile int frame[64] = {depth};
  return depth < 0 ? 0 : recurse_for_ever(frame[0] + 1) + frame[1];
}

TEST_F(CrashReport, OfAStackOverflowInAThreadOrAFiber) {
  const auto report = AllOf(HasSubstr("statement of this thread: RETURN 1"), ContainsRegex("#5 .*recurse_for_ever"));
  EXPECT_EXIT(crash_on_role([] { recurse_for_ever(0); }), KilledBySignal(SIGSEGV), report);
  EXPECT_EXIT(crash_on_role([] { Fiber([](Fiber&) { recurse_for_ever(0); }).resume(); }), KilledBySignal(SIGSEGV),
              report);
}
#endif

}  // namespace
}  // namespace graft::env
