#include "server/session/kept_transaction.h"

#include <gtest/gtest.h>

#include "server/bolt/test_messages.h"
#include "testing/fake_connection.h"
#include "testing/manual_runner.h"

namespace graft::server {
namespace {

// The test plays the session. The transaction has run one statement, and is answering a PULL.
class KeptTransactionTest : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_EQ(channel_.feed(handshake()), BoltChannel::Input::kTaken);
    channel_.flush();
    connection_->sent.clear();
    channel_.set_filter(&kept_);
    kept_.begin(begin(), {});
    channel_.succeed();
    answer(run("q"), {});
    answer(pull(2), {1, 2});
    kept_.take_request(pull(3));
    ASSERT_EQ(heard(), "SUCCESS*2 RECORD*2 SUCCESS");
  }

  void send_rows(const std::vector<int64_t>& rows) {
    for (const int64_t row : rows)
      append_message(message(0x71, {Value::list({Value::integer(row)})}), channel_.records());
  }
  void answer(const std::string& request, const std::vector<int64_t>& rows, const graph::Map& metadata = {}) {
    kept_.take_request(request);
    send_rows(rows);
    channel_.succeed(metadata);
  }
  void replay(const std::vector<int64_t>& rows, const graph::Map& metadata = {}) {
    ASSERT_TRUE(kept_.can_replay());
    kept_.start_replay();
    answer(channel_.next_message(), {});
    answer(channel_.next_message(), {});
    answer(channel_.next_message(), rows, metadata);
    ASSERT_FALSE(kept_.is_replaying());
  }
  std::string heard() {
    channel_.flush();
    answers_ = decode_answers(std::exchange(connection_->sent, {}));
    return names_of(answers_);
  }

  ManualClock clock_;
  ManualRunner io_{clock_};
  std::shared_ptr<FakeConnection> connection_ = std::make_shared<FakeConnection>();
  BoltChannel channel_{connection_, io_, clock_, nullptr};
  KeptTransaction kept_{channel_, nullptr};
  std::vector<Answer> answers_;
};

TEST_F(KeptTransactionTest, AnInterruptedPullGoesOnAfterTheRowsThatTheClientHas) {
  send_rows({3});
  replay({1, 2}, {{"t_last", Value::integer(7)}});
  EXPECT_EQ(heard(), "RECORD");
  answer(channel_.next_message(), {3, 4, 5});
  EXPECT_EQ(heard(), "RECORD*2 SUCCESS");
  EXPECT_EQ(answers_[0].value.as_list()[0].as_integer(), 4);
  EXPECT_FALSE(kept_.take_divergence());
}

TEST_F(KeptTransactionTest, AnInterruptedPullFailsIfItsFirstRowsDiffer) {
  send_rows({3});
  replay({1, 2});
  answer(channel_.next_message(), {9, 4, 5});
  EXPECT_TRUE(kept_.take_divergence());
  channel_.ignore();
  answer(reset(), {});
  EXPECT_EQ(heard(), "RECORD FAILURE IGNORED SUCCESS");
}

TEST_F(KeptTransactionTest, OtherRowsFailTheClientsRequest) {
  replay({2, 1});
  EXPECT_TRUE(kept_.take_divergence());
  channel_.ignore();
  EXPECT_EQ(heard(), "FAILURE");
  EXPECT_EQ(answers_[0].code(), "Neo.ClientError.Cluster.NotALeader");
  EXPECT_FALSE(kept_.is_kept());
}

TEST_F(KeptTransactionTest, OtherCountersAreADifference) {
  replay({1, 2}, {{"stats", Value::map({{"nodes-created", Value::integer(1)}})}});
  EXPECT_TRUE(kept_.take_divergence());
}

TEST_F(KeptTransactionTest, AReplayCanBeginAgainButNotForEver) {
  kept_.take_note({.can_move = true, .holds_data = true, .draws = {.numbers = {42}}});
  int replays = 0;
  for (; kept_.can_replay() && replays < 100; ++replays) {
    kept_.start_replay();
    ASSERT_EQ(channel_.queued(), (std::deque{begin(), run("q"), pull(2), pull(3)}));
    EXPECT_EQ(kept_.continuation({}).draws.at(0).numbers, std::vector<uint64_t>{42});
    answer(channel_.next_message(), {});
    channel_.next_message();  // and the leader changes again
  }
  EXPECT_EQ(replays, 16);
}

TEST(Continuation, SurvivesItsEncodingAndIgnoresDamage) {
  Continuation sent{std::chrono::seconds(3), 2, true};
  StatementDraws& draws = sent.draws[1] = {{std::chrono::seconds(-5)}, {7}, {}, 4, replication::IdPeriod{8, 9, 1}};
  draws.ids.nodes.add({1, 1024, 1030});
  const std::string bytes = encode_continuation(sent);
  ASSERT_TRUE(is_continuation(bytes));
  EXPECT_EQ(encode_continuation(decode_continuation(bytes)), bytes);
  EXPECT_EQ(decode_continuation(bytes).draws.at(1).ids.nodes.size(), 6u);
  for (size_t size = 2; size < bytes.size(); ++size)
    EXPECT_TRUE(decode_continuation(bytes.substr(0, size)).draws.empty());
}

}  // namespace
}  // namespace graft::server
