#include "replication/recovery/reinstatement.h"

#include <gtest/gtest.h>

namespace graft::replication {
namespace {

std::vector<Member> nodes(std::vector<raft::MemberId> ids) {
  std::vector<Member> members;
  for (const raft::MemberId id : ids) members.push_back({.id = id, .ip = "n" + std::to_string(id)});
  return members;
}

ReinstateAnswer promises(raft::Term term, raft::LogEnd log) {
  ReinstateAnswer answer;
  answer.kind = ReinstateAnswer::Kind::kPromises;
  answer.promises = {term, log};
  return answer;
}

ReinstateAnswer no(ReinstateAnswer::Kind kind, std::string text) {
  ReinstateAnswer answer;
  answer.kind = kind;
  answer.text = std::move(text);
  return answer;
}

Error silent() { return {ErrorCode::kUnavailable, "no answer in time"}; }

using Answers = std::map<raft::MemberId, Result<ReinstateAnswer>>;

Reinstatement::Step round(Reinstatement& r, const Answers& answers) {
  r.start_round();
  for (const auto& [id, answer] : answers) {
    EXPECT_TRUE(r.whom_to_ask().contains(id));
    EXPECT_FALSE(r.round_complete());
    r.on_answer(id, answer);
  }
  EXPECT_TRUE(r.round_complete());
  return r.take_step();
}

template <class T>
bool is(const Reinstatement::Step& step) {
  return std::holds_alternative<T>(step);
}

TEST(Reinstatement, GoesOnFromTheMostThatAnybodyHasPromised) {
  Reinstatement r(1, nodes({1, 2, 3}), 5, {});
  const Answers answers{{2, promises(7, {4, 90})}, {3, promises(6, {5, 80})}};
  EXPECT_FALSE(r.binding());
  EXPECT_TRUE(is<Reinstatement::Bind>(round(r, answers)));
  EXPECT_TRUE(r.binding());
  const Reinstatement::Step step = round(r, answers);
  ASSERT_TRUE(is<Reinstatement::Done>(step));
  EXPECT_EQ(std::get<Reinstatement::Done>(step).forgotten, (Promises{7, {5, 80}}));
}

TEST(Reinstatement, WaitsForEachVoterAndNamesIt) {
  Reinstatement r(1, nodes({1, 2, 3}), 5, {});
  const Reinstatement::Step step = round(r, {{2, promises(7, {4, 90})}, {3, silent()}});
  ASSERT_TRUE(is<Reinstatement::Wait>(step));
  EXPECT_EQ(std::get<Reinstatement::Wait>(step).reason, "node 3: no answer in time");
}

TEST(Reinstatement, AMajorityStandsInForAVoterThatWaitsToo) {
  ReinstateAnswer waits = no(ReinstateAnswer::Kind::kLater, "is being rebuilt itself");
  const ReinstateAnswer heals = waits, whole = promises(7, {4, 90});
  waits.waits_too = true;
  waits.promises = {8, {4, 95}};
  waits = decode_reinstate_answer(encode_reinstate_answer(waits)).value();
  Reinstatement r(1, nodes({1, 2, 3, 4, 5}), 5, {});
  EXPECT_TRUE(is<Reinstatement::Wait>(round(r, {{2, heals}, {3, whole}, {4, whole}, {5, whole}})));
  EXPECT_TRUE(is<Reinstatement::Wait>(round(r, {{2, waits}, {3, waits}, {4, whole}, {5, whole}})));
  const Answers answers{{2, waits}, {3, whole}, {4, whole}, {5, whole}};
  EXPECT_TRUE(is<Reinstatement::Bind>(round(r, answers)));
  EXPECT_EQ(std::get<Reinstatement::Done>(round(r, answers)).forgotten, waits.promises);
}

TEST(Reinstatement, AnAnswerThatFailsInTheBindingRoundBeginsAnew) {
  Reinstatement r(1, nodes({1, 2}), 5, {});
  EXPECT_TRUE(is<Reinstatement::Bind>(round(r, {{2, promises(7, {4, 90})}})));
  EXPECT_TRUE(is<Reinstatement::Wait>(round(r, {{2, no(ReinstateAnswer::Kind::kSecondProcess, "it runs")}})));
  EXPECT_FALSE(r.binding());
}

TEST(Reinstatement, AsksTheVotersThatTheOthersKnow) {
  Reinstatement r(1, nodes({1, 2}), 5, {});  // node 2 has left since, and 3 and 4 have come
  ReinstateAnswer newer = promises(7, {4, 90});
  newer.applied = 50;
  newer.members = nodes({1, 3, 4});
  newer.members[2].learner = true;
  Reinstatement listed(1, nodes({1, 2}), 5, nodes({1, 3}));
  EXPECT_TRUE(is<Reinstatement::Bind>(round(listed, {{2, silent()}, {3, newer}})));
  ASSERT_TRUE(listed.whom_to_ask().contains(4));
  EXPECT_TRUE(is<Reinstatement::Done>(round(listed, {{2, silent()}, {3, newer}, {4, silent()}})));
}

TEST(Reinstatement, LearnersHavePromisedNothing) {
  std::vector<Member> members = nodes({1, 2, 3});
  members[2].promoting = true;
  Reinstatement r(1, members, 5, {});
  EXPECT_TRUE(is<Reinstatement::Bind>(round(r, {{2, promises(7, {4, 90})}, {3, silent()}})));
  const Reinstatement::Step step = round(r, {{2, promises(7, {4, 90})}, {3, promises(9, {8, 200})}});
  EXPECT_EQ(std::get<Reinstatement::Done>(step).forgotten, (Promises{9, {4, 90}}));
}

TEST(Reinstatement, ARemovedMemberIsTold) {
  Reinstatement r(1, nodes({1, 2, 3}), 5, {});
  const Reinstatement::Step step =
      round(r, {{2, no(ReinstateAnswer::Kind::kRemoved, "it was removed")}, {3, silent()}});
  ASSERT_TRUE(is<Reinstatement::Refuse>(step));
  EXPECT_TRUE(std::get<Reinstatement::Refuse>(step).removed);
}

TEST(Reinstatement, ASingleServerAsksNobody) {
  EXPECT_TRUE(Reinstatement(1, nodes({1}), 5, nodes({1})).alone());
  EXPECT_FALSE(Reinstatement(1, {}, 0, nodes({1, 2})).alone());
}

TEST(Reinstatement, MessagesKeepWhatTheySay) {
  const auto request = decode_reinstate_request(encode_reinstate_request({nodes({4})[0], 77, true}));
  ASSERT_TRUE(request.ok());
  EXPECT_EQ(request->self, nodes({4})[0]);
  EXPECT_EQ(request->start, 77u);
  EXPECT_TRUE(request->binding);
  ReinstateAnswer sent = promises(7, {4, 90});
  sent.applied = 50;
  sent.members = nodes({1, 3});
  const auto answer = decode_reinstate_answer(encode_reinstate_answer(sent));
  ASSERT_TRUE(answer.ok());
  EXPECT_EQ(answer->kind, ReinstateAnswer::Kind::kPromises);
  EXPECT_EQ(answer->promises, sent.promises);
  EXPECT_EQ(answer->applied, 50u);
  EXPECT_EQ(answer->members, sent.members);
  EXPECT_FALSE(decode_reinstate_answer("").ok());
  EXPECT_FALSE(decode_reinstate_request("x").ok());
}

}  // namespace
}  // namespace graft::replication
