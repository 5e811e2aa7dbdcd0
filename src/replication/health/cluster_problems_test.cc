#include "replication/health/cluster_problems.h"

#include <gtest/gtest.h>

#include "replication/health/problem_events.h"
#include "testing/manual_runner.h"

namespace graft::replication {
namespace {

class ProblemsTest : public ::testing::Test {
 protected:
  ManualClock clock_;
  ManualRunner time_{clock_};
  Problems problems_{1, clock_};
};

TEST_F(ProblemsTest, AProblemKeepsItsStartUntilItIsCleared) {
  const env::Duration start = clock_.wall();
  problems_.raise(ProblemKind::kFenced, "first", {}, "4");
  time_.pass(std::chrono::seconds(1));
  problems_.raise(ProblemKind::kFenced, "second", {}, "4");
  problems_.clear(ProblemKind::kFenced, "5");
  ASSERT_EQ(problems_.list().size(), 1U);
  EXPECT_EQ(problems_.list()[0].since, start);
  EXPECT_TRUE(problems_.check(ProblemKind::kFenced).error().message.starts_with("second"));
  problems_.clear(ProblemKind::kFenced, "4");
  EXPECT_TRUE(problems_.check(ProblemKind::kFenced).ok());
}

TEST_F(ProblemsTest, AnIncidentEndsByItself) {
  for (int incident = 0; incident < 2; ++incident) {
    problems_.raise(ProblemKind::kCrash, "crashed");
    EXPECT_EQ(problems_.list().size(), 1U);
    time_.pass(traits_of(ProblemKind::kCrash).shown_for);
    EXPECT_TRUE(problems_.list().empty());
  }
}

TEST_F(ProblemsTest, ReportsAreBounded) {
  for (int i = 0; i < 100; ++i)
    problems_.raise(ProblemKind::kBackup, "fails", std::string(9000, '\n'), std::to_string(i));
  const std::string bytes = encode_self_report({.wall = clock_.wall(), .problems = problems_.list()});
  EXPECT_LT(bytes.size(), 2000U);
  EXPECT_EQ(decode_self_report(bytes).problems, problems_.list());
  EXPECT_TRUE(decode_problems(encode_problems(problems_.list()).substr(0, 600)).empty());
}

TEST_F(ProblemsTest, TheListAddsWhatHealthImpliesAndMergesClusterWideProblems) {
  problems_.raise(ProblemKind::kQuarantine, "refused");
  const std::vector<MemberHealth> members = {
      {.member = {.id = 2}, .health = Health::kUp, .problems = problems_.list()},
      {.member = {.id = 3}, .health = Health::kFailed},
      {.member = {.id = 4}, .health = Health::kHealing},
      {.member = {.id = 5}, .health = Health::kLagging, .degraded_since = clock_.wall()},
      {.member = {.id = 6}, .health = Health::kUp, .problems = {{.kind = "newer", .stops_writes = true}}}};
  const ClusterProblems all = cluster_problems({.self = 1, .leader = 2}, members, problems_.list(), clock_.wall());
  std::string kinds;
  for (const Problem& problem : all.list) kinds += problem.remedy().empty() ? "" : problem.kind + " ";
  EXPECT_EQ(kinds, "newer failed quarantine degraded healing ");
  EXPECT_EQ(all.headline, "writes are refused; 5 problems");
}

TEST_F(ProblemsTest, AWarningThatComesTrueIsNotResolved) {
  ProblemEvents events(1);
  for (const ProblemKind kind : {ProblemKind::kDiskNearlyFull, ProblemKind::kDiskFull})
    EXPECT_EQ(events.observe({Problem::of(kind, 1, clock_.wall(), "little space")}, clock_.wall()).size(), 1U);
  EXPECT_EQ(events.observe({}, clock_.wall()).size(), 2U);
}

TEST_F(ProblemsTest, AFlappingProblemMakesFewEvents) {
  problems_.raise(ProblemKind::kMemory, "short");
  ProblemEvents events(1);
  size_t count = 0;
  for (int i = 0; i < 100; ++i) {
    count += events.observe(problems_.list(), clock_.wall()).size();
    count += events.observe({}, clock_.wall()).size();
  }
  EXPECT_EQ(count, size_t{2} * ProblemEvents::kMaxStartsPerHour);
  EXPECT_EQ(events.observe(problems_.list(), clock_.wall() + std::chrono::hours(2)).size(), 1U);
}

}  // namespace
}  // namespace graft::replication
