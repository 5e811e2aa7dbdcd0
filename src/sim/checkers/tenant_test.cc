#include "sim/checkers/tenant.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace graft::sim {
namespace {

using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using Kind = TenantCommand::Kind;
using Items = TenantModel::Items;

// Database 0 is created at log index 10, and gets item 1 at 11.
class Tenant : public ::testing::Test {
 protected:
  Tenant() {
    command(Kind::kCreate, 0, 10);
    model_.add_write(1, access(0, 11));
  }

  void command(Kind kind, size_t name, raft::LogIndex index, Outcome outcome = Outcome::kCommitted) {
    end_ = model_.after({kind, name}).value_or(end_);
    model_.send({kind, name}, index - 1);
    model_.answer(outcome, index, false);
  }
  TenantAccess access(size_t name, raft::LogIndex index, Outcome outcome = Outcome::kCommitted) const {
    return {name, index - 1, model_.commands_sent(), outcome, index};
  }
  std::vector<std::string> check(const Items& first, const Items& second = {}) const {
    return TenantModel(model_).check(end_, {first, second});
  }

  TenantModel model_;
  TenantState end_;
};

TEST_F(Tenant, AnAcknowledgedItemIsThereOnceAndAFailedOneIsNot) {
  model_.add_write(2, access(0, 12, Outcome::kFailed));
  model_.add_write(3, access(0, 13, Outcome::kUnknown));
  EXPECT_THAT(check({1}), IsEmpty());
  EXPECT_THAT(check({1, 3}), IsEmpty());
  EXPECT_THAT(check({3}), Contains(HasSubstr("has lost item 1")));
  EXPECT_THAT(check({1, 1}), Contains(HasSubstr("twice")));
  EXPECT_THAT(check({1, 2}), Contains(HasSubstr("has item 2")));
}

TEST_F(Tenant, OnlyAFormerLeadersBookmarkMayBeLaterThanItsCommit) {
  TenantAccess write = access(0, 15);
  write.sees = 11;
  model_.add_write(2, write);
  model_.add_read(access(0, 13), {1, 2});
  EXPECT_THAT(check({1, 2}), Contains(HasSubstr("has item 2")));
  write.leader_changed = true;
  model_.add_write(2, write);
  EXPECT_THAT(check({1, 2}), IsEmpty());
}

TEST_F(Tenant, AnItemStaysOutOfOtherAndLaterDatabases) {
  model_.add_write(2, access(0, 12, Outcome::kUnknown));
  command(Kind::kCreate, 1, 20);
  EXPECT_THAT(check({1}, {1}), Contains(HasSubstr("has item 1")));
  command(Kind::kReplace, 0, 30);
  EXPECT_THAT(check({}), IsEmpty());
  EXPECT_THAT(check({1}), Contains(HasSubstr("has item 1")));
  EXPECT_THAT(check({2}), Contains(HasSubstr("has item 2")));
}

TEST_F(Tenant, ACopyHasWhatCameBeforeItAndNothingLater) {
  command(Kind::kCopy, 1, 20);
  model_.add_write(2, access(0, 21));
  EXPECT_THAT(check({1, 2}, {1}), IsEmpty());
  EXPECT_THAT(check({1, 2}, {}), Contains(HasSubstr("has lost item 1")));
  EXPECT_THAT(check({1, 2}, {1, 2}), Contains(HasSubstr("has item 2")));
}

TEST_F(Tenant, AReadSeesTheTargetOfTheAlias) {
  command(Kind::kCreate, 1, 20);
  command(Kind::kAlias, 0, 21);
  model_.add_read(access(kAliasName, 22), {1});
  command(Kind::kAlias, 1, 30);
  EXPECT_THAT(check({1}), IsEmpty());
  model_.add_read(access(kAliasName, 31), {1});
  EXPECT_THAT(check({1}), Contains(HasSubstr("a read of name 2 at log index 31")));
}

TEST_F(Tenant, AStoppedDatabaseTakesNoWrite) {
  command(Kind::kStop, 0, 20);
  model_.add_write(2, access(0, 20));
  EXPECT_THAT(check({1, 2}), IsEmpty());
  model_.add_write(3, access(0, 21));
  EXPECT_THAT(check({1, 2}), Contains(HasSubstr("no such database was online")));
}

TEST_F(Tenant, OnlyAnUnansweredCommandMayHaveNoEffect) {
  const TenantState before = end_;
  TenantModel answered = model_;
  command(Kind::kDrop, 0, 20, Outcome::kUnknown);
  EXPECT_FALSE(model_.takes_commands());
  EXPECT_THAT(check({}), IsEmpty());
  EXPECT_THAT(model_.check(before, {Items{1}, Items{}}), IsEmpty());
  answered.send({Kind::kDrop, 0}, 19);
  answered.answer(Outcome::kCommitted, 20, false);
  EXPECT_THAT(answered.check(before, {Items{1}, Items{}}), Contains(HasSubstr("not the state after command 2")));
}

TEST_F(Tenant, RefusalsNeedAReason) {
  command(Kind::kCreate, 0, 20);
  model_.send({Kind::kStop, 0}, 20);
  model_.answer(Outcome::kFailed, 0, true);
  TenantAccess refused = access(0, 21, Outcome::kFailed);
  refused.not_found = true;
  model_.add_read(refused, {});
  EXPECT_THAT(check({1}), ::testing::ElementsAre(HasSubstr("2 was wrongly accepted"),
                                                 HasSubstr("3 was wrongly refused"), HasSubstr("was not found")));
}

}  // namespace
}  // namespace graft::sim
