#include "sim/checkers/mirror.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace graft::sim {
namespace {

using ::testing::HasSubstr;

const Facts kOld{{":Thing", ""}, {"x", "1"}}, kNew{{":Thing", ""}, {"x", "2"}};
const Facts kLoop{{kStartFact, "a"}, {kEndFact, "a"}};

std::string text_of(const Status& status) { return status.ok() ? "ok" : status.error().message; }

// Commit 1 creates a node with a loop, and commit 2 updates the node.
class Mirrored : public ::testing::Test {
 protected:
  Mirrored() {
    EXPECT_TRUE(mirror_.apply({1, 0, "a", {}, kOld}).ok());
    EXPECT_TRUE(mirror_.apply({1, 1, "r", {}, kLoop}).ok());
    EXPECT_TRUE(mirror_.apply({2, 0, "a", Facts{{"x", "1"}}, Facts{{"x", "2"}}}).ok());
  }
  std::string with(const StreamedChange& change) const { return text_of(Mirror(mirror_).apply(change)); }

  Mirror mirror_;
};

TEST_F(Mirrored, ChangesComeOnceInOrderAndInWholeCommits) {
  EXPECT_EQ(with({2, 1, "b", {}, kOld}), "ok");
  EXPECT_THAT(with({2, 0, "b", {}, kOld}), HasSubstr("comes after"));
  EXPECT_THAT(with({1, 0, "b", {}, kOld}), HasSubstr("comes after"));
  EXPECT_THAT(with({3, 1, "b", {}, kOld}), HasSubstr("comes after"));
  mirror_.note_end();
  EXPECT_THAT(with({2, 1, "b", {}, kOld}), HasSubstr("comes after"));
}

TEST_F(Mirrored, AChangeHasToFitTheGraph) {
  EXPECT_EQ(with({3, 0, "a", kNew, kOld}), "ok");
  EXPECT_THAT(with({3, 0, "a", kOld, kNew}), HasSubstr("but it is"));
  EXPECT_THAT(with({3, 0, "a", Facts{}, Facts{{"x", "3"}}}), HasSubstr("but it is"));
  EXPECT_THAT(with({3, 0, "a", {}, kNew}), HasSubstr("but it is"));
  EXPECT_THAT(with({3, 0, "b", kOld, {}}), HasSubstr("but it is absent"));
  EXPECT_THAT(with({3, 0, "a", kNew, {}}), HasSubstr("with 2 relationships"));
  EXPECT_THAT(with({3, 0, "s", {}, Facts{{kStartFact, "b"}}}), HasSubstr("which is absent"));
}

TEST_F(Mirrored, EachStateIsKnown) {
  EXPECT_EQ(text_of(mirror_.compare(0, {})), "ok");
  EXPECT_EQ(text_of(mirror_.compare(1, {{"a", kOld}, {"r", kLoop}})), "ok");
  EXPECT_EQ(text_of(mirror_.compare(2, {{"a", kNew}, {"r", kLoop}})), "ok");
  EXPECT_THAT(text_of(mirror_.compare(1, {{"a", kNew}, {"r", kLoop}})), HasSubstr("after commit 1, a is"));
  EXPECT_THAT(text_of(mirror_.compare(1, {{"a", kOld}})), HasSubstr("r is absent"));
  EXPECT_THAT(text_of(mirror_.compare(0, {{"a", kOld}})), HasSubstr("by the stream it is absent"));
}

TEST_F(Mirrored, AnUndoRevertsItsCommitAndNothingElse) {
  Mirror wrong = mirror_;
  ASSERT_TRUE(wrong.apply({3, 0, "a", kNew, Facts{{":Thing", ""}}}).ok());
  EXPECT_THAT(text_of(wrong.check_undo(2, 3)), HasSubstr("before which a was"));
  ASSERT_TRUE(mirror_.apply({3, 0, "a", kNew, kOld}).ok());
  EXPECT_EQ(text_of(mirror_.check_undo(2, 3)), "ok");
  ASSERT_TRUE(mirror_.apply({3, 1, "r", kLoop, {}}).ok());
  EXPECT_THAT(text_of(mirror_.check_undo(2, 3)), HasSubstr("before which r was"));
}

}  // namespace
}  // namespace graft::sim
