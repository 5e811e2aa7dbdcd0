#include "server/statement/start_action.h"

#include <set>
#include <vector>

#include <gtest/gtest.h>

namespace graft::server {
namespace {

std::vector<StartFacts> all_start_facts() {
  std::vector<StartFacts> all;
  for (unsigned n = 0; n < 3 * 4 * 3 * 3 * 64; ++n) {
    unsigned rest = n;
    const auto take = [&](unsigned choices) {
      const unsigned chosen = rest % choices;
      rest /= choices;
      return chosen;
    };
    all.push_back({.role = static_cast<RunOn>(take(3)),
                   .refusal = static_cast<Refusal>(take(4)),
                   .freshness = static_cast<Freshness>(take(3)),
                   .may_restart = take(2) == 1,
                   .wants_latest = take(2) == 1,
                   .needed = static_cast<Freshness>(take(3)),
                   .needs_leadership = take(2) == 1,
                   .awaits_indexes = take(2) == 1,
                   .fits_io = take(2) == 1,
                   .fits_control = take(2) == 1});
  }
  return all;
}

TEST(StartAction, NothingRunsThatIsRefusedOrTooEarlyOrOnTheWrongRole) {
  for (const StartFacts& facts : all_start_facts()) {
    if (next_action(facts) != StartAction::kRun) continue;
    EXPECT_EQ(facts.refusal, Refusal::kNone);
    EXPECT_TRUE(!facts.may_restart || (facts.freshness >= facts.needed && !facts.needs_leadership));
    EXPECT_TRUE(facts.role != RunOn::kIo || facts.fits_io);
    EXPECT_TRUE(facts.role != RunOn::kControl || facts.fits_control);
  }
}

TEST(StartAction, ATransactionThatHasReadKeepsItsVersion) {
  for (const StartFacts& facts : all_start_facts())
    EXPECT_TRUE(facts.may_restart || next_action(facts) < StartAction::kAwaitBookmarks);
}

TEST(StartAction, EveryStatementRunsOrIsRefusedInTheEnd) {
  std::set<StartAction> taken;
  for (StartFacts facts : all_start_facts()) {
    StartAction action = next_action(facts);
    for (int attempt = 0; action != StartAction::kRun && action != StartAction::kRefuse; ++attempt) {
      ASSERT_LT(attempt, 6);
      taken.insert(action);
      facts.role = RunOn::kIo;
      if (action == StartAction::kMoveToControl) facts.role = RunOn::kControl;
      if (action == StartAction::kMoveToWorker) facts.role = RunOn::kWorker;
      if (action == StartAction::kAwaitBookmarks) facts.freshness = Freshness::kBookmarks;
      if (action == StartAction::kAwaitLeadership) facts.needs_leadership = false;
      if (action == StartAction::kAwaitIndexes) facts.awaits_indexes = false;
      if (action == StartAction::kAwaitLinearizable) {
        facts.freshness = Freshness::kLinearizable;
        if (facts.refusal == Refusal::kByOwnVersion) facts.refusal = Refusal::kNone;
      }
      action = next_action(facts);
    }
    taken.insert(action);
  }
  EXPECT_EQ(taken.size(), static_cast<size_t>(StartAction::kAwaitCommit));  // every action before kAwaitCommit
}

TEST(StartAction, OnlyAClientThatWantsTheLatestWaitsToLearnOfANewDatabase) {
  StartFacts facts{.refusal = Refusal::kByRecords, .freshness = Freshness::kBookmarks, .may_restart = true};
  EXPECT_EQ(next_action(facts), StartAction::kRefuse);
  facts.wants_latest = true;
  EXPECT_EQ(next_action(facts), StartAction::kAwaitLinearizable);
  facts.freshness = Freshness::kLinearizable;
  EXPECT_EQ(next_action(facts), StartAction::kRefuse);
}

}  // namespace
}  // namespace graft::server
