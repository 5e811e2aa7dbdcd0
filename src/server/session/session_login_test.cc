#include "graph/access/allowed_hosts.h"
#include "graph/write/transaction.h"
#include "server/session/test_session.h"

namespace graft::server {
namespace {

// The member's own state refuses the client's address, and the login waits for the member to catch up.
class RefusedLoginTest : public SessionTest {
 protected:
  void SetUp() override {
    SessionTest::SetUp();
    services_->check_hosts = true;
    allow_host("192.0.2.1");
    connection_->peer_address = "192.0.2.2:5555";
    session_ = std::make_shared<Session>(services_, connection_, 2);
    session_->on_data(handshake());
    say(hello(), logon());
    settle();
    connection_->sent.erase(0, 4);
    ASSERT_EQ(heard(), "SUCCESS");
    ASSERT_EQ(replica_->reads.size(), 1U);
  }

  void allow_host(std::string_view ip) {
    graph::IdAllocator ids{graph::GraphView(store_->applied())};
    graph::GraphTransaction transaction(store_->fork(store_->head()), ids, nullptr);
    transaction.set_system_record(graph::allowed_host_key(ip), "1");
    store_->append_head(transaction.release_fork());
    store_->advance_applied();
  }

  // "SUCCESS", or the status code of the failure.
  std::string answer_after(Result<replication::ReadVersion> catch_up) {
    replica_->reads[0].second(std::move(catch_up));
    settle();
    const std::string answer = heard();
    return answer == "FAILURE" ? answers_[0].code() : answer;
  }
};

TEST_F(RefusedLoginTest, SucceedsIfTheNewerStateAllowsTheLogin) {
  allow_host("192.0.2.2");
  EXPECT_EQ(answer_after(replica_->applied()), "SUCCESS");
}

TEST_F(RefusedLoginTest, IsFinalIfTheMemberIsCurrent) {
  EXPECT_EQ(answer_after(replica_->applied()), "Neo.ClientError.Security.Unauthorized");
  EXPECT_TRUE(connection_->closed);
}

TEST_F(RefusedLoginTest, IsTransientIfTheMemberStaysBehind) {
  EXPECT_EQ(answer_after(Error{ErrorCode::kUnavailable, "timeout"}), "Neo.TransientError.General.DatabaseUnavailable");
  EXPECT_TRUE(connection_->closed);
}

TEST_F(RefusedLoginTest, IsFinalWithoutALeader) {
  replica_->leader = 0;
  EXPECT_EQ(answer_after(Error{ErrorCode::kUnavailable, "timeout"}), "Neo.ClientError.Security.Unauthorized");
}

}  // namespace
}  // namespace graft::server
