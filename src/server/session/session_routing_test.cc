#include "server/session/session.h"

#include "server/session/test_session.h"

namespace graft::server {
namespace {

// A member that does not lead, and a session of the leader's at the other end of the way there.
class RoutingTest : public SessionTest {
 protected:
  void SetUp() override {
    SessionTest::SetUp();
    replica_->self_id = 2;
    leader_replica_ = std::make_unique<FakeReplica>(*store_);
    leader_services_ = std::make_shared<SessionServices>(
        SessionServices{{{clock_, random_, worker_, *leader_replica_, engine_}, io_}, {*authenticator_}});
    leader_services_->disable_auth = true;
  }
  void TearDown() override {
    if (far_session_ != nullptr) far_session_->on_closed({});
    SessionTest::TearDown();
    far_session_.reset();
    leader_replica_.reset();
  }

  // Answers the member's search for the leader.
  void let_through() {
    ASSERT_EQ(replica_->ways_to_leader.size(), 1u);
    FakeReplica::WayToLeader way = std::move(replica_->ways_to_leader[0]);
    replica_->ways_to_leader.clear();
    near_ = std::make_shared<FakeConnection>();
    far_ = std::make_shared<FakeConnection>();
    near_handler_ = way.handler;
    far_session_ = std::make_shared<Session>(leader_services_, far_, 9, true);
    way.done(std::shared_ptr<env::Connection>(near_));
    exchange();
  }
  void exchange() {
    settle();
    while (!near_->sent.empty() || !far_->sent.empty()) {
      if (std::string bytes = std::exchange(near_->sent, {}); !bytes.empty()) far_session_->on_data(bytes);
      settle();
      if (std::string bytes = std::exchange(far_->sent, {}); !bytes.empty()) near_handler_->on_data(bytes);
      settle();
    }
  }
  // A write that the member is asked for and refuses, as it does not lead.
  void write(const std::string& request) {
    say(request);
    settle();
    if (replica_->commits.empty()) return;
    replica_->commits[0].second(Error{ErrorCode::kNotLeader, "not here"});
    replica_->commits.clear();
    settle();
  }
  void commit_on_leader() {
    ASSERT_EQ(leader_replica_->commits.size(), 1u);
    leader_replica_->commits[0].second(replication::CommitOutcome{{"c", 1, 9}, {}});
    leader_replica_->commits.clear();
    exchange();
  }

  std::unique_ptr<FakeReplica> leader_replica_;
  std::shared_ptr<SessionServices> leader_services_;
  std::shared_ptr<FakeConnection> near_, far_;
  std::shared_ptr<env::ConnectionHandler> near_handler_;
  std::shared_ptr<Session> far_session_;
};

TEST_F(RoutingTest, AClientWaitsWhileTheMemberStarts) {
  replica_->starting = true;
  session_->on_data(handshake());
  say(hello(), logon());
  io_.pass(std::chrono::milliseconds(500));
  connection_->sent.erase(0, 4);
  EXPECT_EQ(heard(), "");
  replica_->starting = false;
  io_.pass(std::chrono::milliseconds(100));
  settle();
  EXPECT_EQ(heard(), "SUCCESS*2");
}

TEST_F(RoutingTest, AWriteIsCarriedToTheLeaderAndTheConnectionIsKept) {
  log_in();
  for (int i = 0; i < 2; ++i) {
    write(run("WRITE"));
    EXPECT_EQ(heard(), "");
    if (i == 0) {
      EXPECT_EQ(replica_->ways_to_leader[0].client, connection_->peer());
      let_through();
    }
    exchange();
    commit_on_leader();
    say(pull());
    exchange();
    EXPECT_EQ(heard(), "SUCCESS*2");
    EXPECT_EQ(answers_.back().value.find("bookmark")->as_string(), "graft:c:1:9");
    EXPECT_EQ(session_->state(), Session::State::kReady);
  }
  EXPECT_TRUE(replica_->ways_to_leader.empty());
  say(run("ROWS 1", {{"mode", Value::string("r")}}), pull());
  settle();
  EXPECT_EQ(heard(), "SUCCESS RECORD SUCCESS");
}

TEST_F(RoutingTest, WhoRoutesIsToldTheLeader) {
  session_->on_data(handshake());
  say(hello({{"user_agent", Value::string("test")}, {"routing", Value::map({})}}), logon());
  settle();
  connection_->sent.clear();
  write(run("WRITE"));
  EXPECT_EQ(heard(), "FAILURE");
  EXPECT_EQ(answers_[0].code(), "Neo.ClientError.Cluster.NotALeader");
  EXPECT_TRUE(replica_->ways_to_leader.empty());
}

TEST_F(RoutingTest, AnUnreachableLeaderIsSearchedForUntilTheTimeIsUp) {
  log_in();
  write(run("WRITE"));
  int attempts = 0;
  for (; attempts < 1000 && !replica_->ways_to_leader.empty(); ++attempts) {
    replica_->ways_to_leader[0].done(Error{ErrorCode::kUnavailable, "down"});
    replica_->ways_to_leader.clear();
    settle();
    io_.pass(std::chrono::milliseconds(100));
    settle();
  }
  EXPECT_GT(attempts, 10);
  EXPECT_LT(attempts, 1000);
  EXPECT_EQ(heard(), "FAILURE");
  EXPECT_EQ(answers_[0].code(), "Neo.ClientError.Cluster.NotALeader");
}

TEST_F(RoutingTest, AMemberThatIsElectedMeanwhileAnswersItself) {
  log_in();
  write(run("WRITE"));
  ASSERT_EQ(replica_->ways_to_leader.size(), 1u);
  replica_->leader = 2;
  replica_->ways_to_leader[0].done(Error{ErrorCode::kUnavailable, "down"});
  settle();
  io_.pass(std::chrono::milliseconds(100));
  settle();
  ASSERT_EQ(replica_->commits.size(), 1u);
  replica_->commits[0].second(replication::CommitOutcome{{"c", 1, 9}, {}});
  settle();
  EXPECT_EQ(heard(), "SUCCESS");
}

TEST_F(RoutingTest, ALeaderThatIsLostDuringAWriteLeavesItsOutcomeOpen) {
  log_in();
  write(run("WRITE"));
  let_through();
  near_handler_->on_closed(Error{ErrorCode::kUnavailable, "reset"});
  settle();
  EXPECT_EQ(heard(), "FAILURE");
  EXPECT_EQ(answers_[0].code(), "Neo.DatabaseError.Transaction.TransactionCommitFailed");
  say(reset());
  settle();
  EXPECT_EQ(heard(), "SUCCESS");
}

TEST_F(RoutingTest, AWriteThatCrossesTheCloseOfAStoppingLeaderIsSentAgain) {
  log_in();
  write(run("WRITE"));
  let_through();
  commit_on_leader();
  say(pull());
  exchange();
  EXPECT_EQ(heard(), "SUCCESS*2");

  far_session_->close_as_member();
  write(run("WRITE"));
  near_handler_->on_data(far_->sent);
  near_handler_->on_closed(Error{ErrorCode::kUnavailable, "closed"});
  io_.pass(std::chrono::milliseconds(100));
  settle();
  EXPECT_EQ(heard(), "");
  let_through();
  commit_on_leader();
  EXPECT_EQ(heard(), "SUCCESS");
}

TEST_F(RoutingTest, AClientCannotAnnounceAContinuation) {
  log_in();
  say(encode_continuation({}));
  settle();
  EXPECT_EQ(heard(), "FAILURE");
}

TEST_F(RoutingTest, AResetEndsTheSearchAndWhatRunsOnTheLeader) {
  log_in();
  write(run("WRITE"));
  say(reset());
  settle();
  EXPECT_EQ(heard(), "FAILURE SUCCESS");
  replica_->ways_to_leader.clear();

  write(run("WRITE"));
  let_through();
  say(reset());
  exchange();
  EXPECT_EQ(heard(), "");  // its commit is under way
  commit_on_leader();
  EXPECT_EQ(heard(), "SUCCESS*2");
  EXPECT_EQ(session_->state(), Session::State::kReady);
  EXPECT_EQ(far_session_->state(), Session::State::kReady);
}

}  // namespace
}  // namespace graft::server
