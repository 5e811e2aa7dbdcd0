// The main function of all unit tests. It adds their processor times to GoogleTest's output, for scripts/jobs.py.

#include <cstdlib>
#include <ctime>

#include <fmt/format.h>
#include <gtest/gtest.h>

namespace graft {
namespace {

// GoogleTest's own durations say little, because most tests run at a low priority.
class ProcessorTimePrinter : public testing::EmptyTestEventListener {
  void OnTestStart(const testing::TestInfo&) override { started_ = std::clock(); }

  void OnTestEnd(const testing::TestInfo& test) override {
    const double seconds = static_cast<double>(std::clock() - started_) / CLOCKS_PER_SEC;
    if (seconds >= 1) fmt::print("CPU time {:.1f} s: {}.{}\n", seconds, test.test_suite_name(), test.name());
  }

  std::clock_t started_ = 0;
};

}  // namespace
}  // namespace graft

int main(int argc, char** argv) {
  setenv("GRAFT_VERIFY_PLANS", "1", 1);  // NOLINT(concurrency-mt-unsafe): no other thread runs yet
  testing::InitGoogleTest(&argc, argv);
  testing::UnitTest::GetInstance()->listeners().Append(new graft::ProcessorTimePrinter);
  return RUN_ALL_TESTS();
}
