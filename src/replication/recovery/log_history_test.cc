#include "replication/recovery/log_history.h"

#include <gtest/gtest.h>

#include "replication/commit/envelope.h"

namespace graft::replication {
namespace {

TermHistory history_of(std::initializer_list<TermStart> starts) {
  TermHistory history;
  for (const TermStart& start : starts) history.add(start);
  return history;
}

TEST(LogHistory, ALeaderMayReplaceOnlyUncommittedEntries) {
  const LogHistory leader{history_of({{2, 10, 7}, {4, 20, 9}}), 19, 4};
  const TermHistory own = history_of({{2, 10, 7}, {3, 20, 8}});
  EXPECT_EQ((LogHistory{own, 19}).first_entry_lacking_in(leader), std::nullopt);
  EXPECT_EQ((LogHistory{own, 20}).first_entry_lacking_in(leader), 20u);
  EXPECT_FALSE((LogHistory{own, 20}).contradicts(leader));
  EXPECT_TRUE((LogHistory{own, 20}).contradicts({leader.terms, 20}));
}

TEST(LogHistory, ATermWithAnotherLeaderDiffersAtEqualIndexes) {
  const LogHistory leader{history_of({{2, 10, 7}, {3, 20, 9}}), 19, 3};
  EXPECT_EQ((LogHistory{history_of({{2, 10, 7}, {3, 20, 8}}), 15}).first_entry_lacking_in(leader), 20u);
}

TEST(LogHistory, UnknownTermsAndNoncesProveNothing) {
  const LogHistory leader{history_of({{3, 50, 0}, {4, 60, 9}}), 70, 4};
  EXPECT_EQ((LogHistory{history_of({{2, 10, 7}}), 49}).first_entry_lacking_in(leader), std::nullopt);
  EXPECT_EQ((LogHistory{history_of({{3, 20, 8}}), 59}).first_entry_lacking_in(leader), std::nullopt);
  EXPECT_EQ(LogHistory().first_entry_lacking_in(leader), std::nullopt);
}

TEST(LogHistory, TheLongestHistoryFitsIntoACheckpointAndAMessage) {
  TermHistory terms;
  for (uint64_t i = 0; i < 2 * TermHistory::kMaxTerms; ++i) terms.add({UINT64_MAX / 2 + i, UINT64_MAX / 2 + i, i});
  const storage::CheckpointMeta meta{UINT64_MAX, terms.last_term(), encode_checkpoint_extra({}, terms)};
  EXPECT_LT(meta.extra.size(), 64u << 10);
  EXPECT_EQ(terms_of_checkpoint(meta), terms);
  const std::string message = LogHistory{terms, 5, 6}.encode();
  EXPECT_EQ(LogHistory::decode(message).value().terms, terms);
  EXPECT_FALSE(LogHistory::decode(std::string_view(message).substr(0, message.size() - 1)));
  EXPECT_FALSE(raft::inspect_message(message).ok()) << "earlier releases have to drop it";
}

TEST(LogHistory, AnEarlierReleasesCheckpointKnowsItsLastTerm) {
  EXPECT_EQ(terms_of_checkpoint({40, 3, std::string("\x01\x03\x09")}), history_of({{3, 40, 0}}));
}

}  // namespace
}  // namespace graft::replication
