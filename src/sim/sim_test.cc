// Whole-cluster runs: a few seeds of each workload, the seeds that once found something (tests/sim_seeds.txt), and that
// a seed always goes the same way. `graft_sim --seed N --workload W` repeats one of them with its counts and, with
// --verbose, the servers' trace.

#include <gtest/gtest.h>

#include <algorithm>
#include <fstream>
#include <sstream>

#include "replication/commit/contention/rules.h"
#include "replication/commit/write_route.h"
#include "sim/run.h"
#include "sim/workloads/busy.h"
#include "sim/workloads/crossing.h"
#include "sim/workloads/expiry.h"
#include "sim/workloads/handovers.h"
#include "sim/workloads/keys.h"
#include "sim/workloads/rollbacks.h"
#include "sim/workloads/texts.h"
#include "testing/source_path.h"

namespace graft::sim {
namespace {

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
constexpr bool kSanitized = true;
#else
constexpr bool kSanitized = false;
#endif
constexpr uint64_t kSeeds = kSanitized ? 2 : 6;

Report expect_ok(const std::string& workload, uint64_t seed, int servers = 5) {
  RunOptions options;
  options.seed = seed;
  options.workload = workload;
  options.servers = servers;
  const RunResult result = run_simulation(options);
  for (const std::string& text : result.report.violations()) {
    ADD_FAILURE() << "graft_sim --seed " << seed << " --workload " << workload << " --servers " << servers << ": "
                  << text;
  }
  return result.report;
}

class Seeds : public ::testing::TestWithParam<std::string> {};

TEST(AllWorkloads, HoldUnderFaultsAndTakeEveryRouteOfAWrite) {
  Report total;
  const auto run = [&](const std::string& workload, uint64_t seed) {
    const Report report = expect_ok(workload, seed);
    for (const auto& [what, n] : report.counts()) total.count(what, n);
  };
  for (const std::string& workload : workload_names()) {
    for (uint64_t seed = 1; seed <= kSeeds && !HasFailure(); seed++) run(workload, seed);
  }
  if (HasFailure() || kSanitized) return;
  // Only about one rollback in six needs a recovery.
  for (uint64_t seed = kSeeds + 1; seed <= 40 && total.counted(RollbacksWorkload::kRecovered) == 0; seed++)
    run("rollbacks", seed);
  for (std::string_view route : replication::kWriteRouteNames) {
    if (route == "lane") route = "forwarded";  // the usual route has no line in the trace; forwarding has one
    EXPECT_GT(total.counted(route_count_key(route)), 0u) << route;
  }
  for (const std::string_view rule : replication::kContentionRuleNames)
    EXPECT_GT(total.counted("rule " + std::string(rule)), 0u) << rule;
  for (const char* what :
       {KeysWorkload::kDropped, ExpiryWorkload::kExpired, ExpiryWorkload::kHubExpired,
        CrossingWorkload::kFailuresCompared, HandoversWorkload::kHandovers, TextsWorkload::kCompressed,
        TextsWorkload::kDivided, TextsWorkload::kRepacked, RollbacksWorkload::kRecovered})
    EXPECT_GT(total.counted(what), 0u) << what;
}

TEST_P(Seeds, OneServerAloneHoldsUnderCrashes) {
  for (uint64_t seed = 1; seed <= kSeeds / 3 + kSanitized && !HasFailure(); seed++) expect_ok(GetParam(), seed, 1);
}

TEST_P(Seeds, TheSameSeedGivesTheSameSums) {
  RunOptions options;
  options.seed = 77;
  options.workload = GetParam();
  const RunResult first = run_simulation(options);
  const RunResult second = run_simulation(options);
  EXPECT_EQ(first.sums, second.sums);
  EXPECT_EQ(first.log_index, second.log_index);
  EXPECT_EQ(first.events, second.events);
  EXPECT_EQ(first.fingerprint, second.fingerprint);
  EXPECT_FALSE(first.sums.empty());
}

TEST(Checkers, NoticeDisksThatLie) {
  RunOptions options;
  options.lying_disks = true;
  bool found = false;
  for (options.seed = 1; options.seed <= 20 && !found; options.seed++) found = !run_simulation(options).ok();
  EXPECT_TRUE(found);
}

TEST(Checkers, WithoutReservationsWritesStarveAndStaySerializable) {
  RunOptions options;
  options.workload = "busy";
  options.ignore_reservations = true;
  uint64_t starved = 0;
  for (options.seed = 1; options.seed <= 2; options.seed++) {
    const RunResult result = run_simulation(options);
    EXPECT_EQ(result.report.violations(), std::vector<std::string>()) << "seed " << options.seed;
    starved += result.report.counted(BusyWorkload::kStarved);
  }
  EXPECT_GT(starved, 0u);
}

INSTANTIATE_TEST_SUITE_P(Workloads, Seeds, ::testing::ValuesIn(workload_names()),
                         [](const auto& info) { return info.param; });

// Lines: workload seed [servers], then what it once found.
TEST(KnownSeeds, StayFixed) {
  std::ifstream file(source_path("tests/sim_seeds.txt"));
  ASSERT_TRUE(file.is_open());
  std::string line;
  while (std::getline(file, line)) {
    std::istringstream words(line);
    std::string workload;
    uint64_t seed = 0;
    if (!(words >> workload) || workload[0] == '#') continue;
    ASSERT_TRUE(std::ranges::count(workload_names(), workload) == 1 && (words >> seed)) << line;
    int servers = 5;
    words >> servers;
    expect_ok(workload, seed, words ? servers : 5);
  }
}

}  // namespace
}  // namespace graft::sim
