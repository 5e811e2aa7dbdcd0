#include "server/transaction/autocommit_statement.h"

#include "server/session/test_session.h"

namespace graft::server {
namespace {

// A client that speaks no Bolt, as one over HTTP would be.
class PlainClient final : public RequestFlow {
 public:
  using RequestFlow::RequestFlow;

 private:
  void process() override {}
  void out_of_memory() override { FAIL(); }
};

class StatementTest : public SessionTest {
 protected:
  std::shared_ptr<AutocommitStatement> run(const char* text, AccessMode mode) {
    Statement statement;
    statement.text = text;
    TransactionExtra extra;
    extra.mode = mode;
    auto running = std::make_shared<AutocommitStatement>(*client_, StatementSetting{services_, {}, "ada"},
                                                         std::move(statement), std::move(extra));
    StatementMeter meter(*services_);
    running->run(meter,
                 [this](const Status& status) { done_.push_back(status.ok() ? "done" : status.error().message); });
    settle();
    return running;
  }

  std::shared_ptr<PlainClient> client_ = std::make_shared<PlainClient>(io_, worker_);
  std::vector<std::string> done_;
};

TEST_F(StatementTest, ReadsWithoutABoltSession) {
  const auto statement = run("ROWS 3", AccessMode::kRead);
  EXPECT_EQ(done_, std::vector<std::string>{"done"});
  EXPECT_EQ(statement->result()->rows().rows(), 3u);
  EXPECT_EQ(statement->bookmark(), "graft:c:1:5");
}

TEST_F(StatementTest, WritesWithoutABoltSession) {
  const auto statement = run("WRITE", AccessMode::kWrite);
  ASSERT_EQ(replica_->commits.size(), 1u);
  EXPECT_EQ(replica_->commits[0].first->author()->user, "ada");
  EXPECT_EQ(done_, std::vector<std::string>());
  replica_->commits[0].second(replication::CommitOutcome{{"c", 1, 9}, {}});
  settle();
  EXPECT_EQ(done_, std::vector<std::string>{"done"});
  EXPECT_EQ(statement->bookmark(), "graft:c:1:9");
}

TEST_F(StatementTest, AWriteCountsAsRunningUntilItsAnswer) {
  const auto statement = run("WRITE", AccessMode::kWrite);
  replica_->running_work->mark_present_work();
  EXPECT_TRUE(replica_->running_work->has_present_work());
  replica_->commits.at(0).second(replication::CommitOutcome{{"c", 1, 9}, {}});
  settle();
  EXPECT_FALSE(replica_->running_work->has_present_work());
}

TEST_F(StatementTest, ANewLeaderPlansAWriteAgainOnceItHasCaughtUp) {
  replica_->behind = true;
  const auto statement = run("WRITE", AccessMode::kWrite);
  const DatabaseChoice* stale = &statement->database();
  EXPECT_EQ(replica_->commits.size(), 0u);
  replica_->behind = false;
  replica_->catch_ups.at(0)();
  settle();
  EXPECT_NE(&statement->database(), stale);
  EXPECT_EQ(replica_->commits.size(), 1u);
}

}  // namespace
}  // namespace graft::server
