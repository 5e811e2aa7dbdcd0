#include "replication/health/lost_writes.h"

#include <gtest/gtest.h>

namespace graft::replication {
namespace {

// Node 1 leads a restored history. The nodes 2 and 3 have stopped, and node 2 has a long tail that was never committed.
class LostWritesAdviceTest : public ::testing::Test {
 protected:
  LostWritesAdviceTest() {
    add({.first = 9, .term = 3, .nonce = 77, .last_term = 3, .last_index = 12, .commits = 3}).leads = true;
    add({.found = 9, .first = 9, .term = 2, .nonce = 55, .last_term = 2, .last_index = 53, .commits = 45});
    add({.found = 9, .first = 9, .term = 2, .nonce = 55, .last_term = 3, .last_index = 24, .commits = 15});
  }

  MemberHealth& add(Branch branch) {
    branch.has_exact_count = true;
    MemberHealth& member = members_.emplace_back(MemberHealth{.health = Health::kUp});
    member.member.id = members_.size();
    member.branch = decode_self_report(encode_self_report({.wall = kNow, .branch = branch})).branch;
    EXPECT_EQ(member.branch, branch);
    return member;
  }

  bool remedy_says(std::string_view words) const {
    std::vector<Problem> list;
    for (const raft::MemberId id : {2, 3}) list.push_back(Problem::of(ProblemKind::kLostWrites, id, {}, "stopped"));
    explain_lost_writes(members_, true, kNow, &list);
    return list.at(0).remedy().find(words) != std::string::npos;
  }

  static constexpr env::Duration kNow = std::chrono::hours(1);
  std::vector<MemberHealth> members_;
};

TEST_F(LostWritesAdviceTest, TheLatestTermWinsOverTheLongestLog) {
  EXPECT_TRUE(remedy_says("on node 3 only"));
  EXPECT_TRUE(remedy_says("That loses 3 commits") && remedy_says("To lose 15 commits"));
  EXPECT_FALSE(remedy_says("is unknown"));
}

TEST_F(LostWritesAdviceTest, AMemberWithoutAReportMayHaveMore) {
  members_[2].branch.reset();
  EXPECT_TRUE(remedy_says("The log of node 3 is unknown"));
}

TEST_F(LostWritesAdviceTest, ALogThatWasCutNeverCountsAsEmpty) {
  members_[1].branch->commits = members_[2].branch->commits = 0;
  EXPECT_TRUE(remedy_says("No commit of a client"));
  members_[2].branch->has_exact_count = false;
  EXPECT_TRUE(remedy_says("To lose an unknown number of commits"));
}

}  // namespace
}  // namespace graft::replication
