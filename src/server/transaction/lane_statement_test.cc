#include "server/transaction/lane_statement.h"

#include "env/posix/clock.h"
#include "libraries/libraries.h"
#include "server/session/test_session.h"
#include "testing/test_graph.h"

namespace graft::server {
namespace {

using Budget = LaneStatement::Budget;
using Outcome = LaneStatement::Outcome;

// With the real engine.
class LaneStatementTest : public SessionTest {
 protected:
  LaneStatement statement(const char* text, env::Clock& clock, bool large = false) {
    struct Parts {
      StatementSetting setting;
      Statement statement;
      StatementRunner runner{setting, statement};
    };
    const auto parts = std::make_shared<Parts>();
    parts->setting.services =
        std::make_shared<StatementServices>(StatementServices{{clock, random_, worker_, *replica_, *cypher_}, io_});
    parts->statement.text = text;
    if (large) parts->statement.memory = std::make_shared<cypher::MemoryShare>(nullptr);
    EXPECT_TRUE(parts->runner.plan(graph_.view()).value());
    return LaneStatement({parts, &parts->runner}, "");
  }

  graph::TestGraph graph_;
  const std::unique_ptr<cypher::QueryEngine> cypher_ = cypher::QueryEngine::create(cypher::make_procedure_registry());
};

// Its time is a share of what the transaction has written.
struct WritingClock final : env::Clock {
  env::Duration monotonic() const override {
    return std::chrono::seconds(1) +
           (transaction == nullptr ? env::Duration(0) : env::Duration(transaction->replay_cost() / 8));
  }
  env::Duration wall() const override { return monotonic(); }
  const graph::GraphTransaction* transaction = nullptr;
};

TEST_F(LaneStatementTest, ABatchStaysOnTheLaneUnlessItCostsTooMuch) {
  const auto outcome = [&](const char* text, bool large) {
    WritingClock clock;
    LaneStatement batch = statement(text, clock, large);
    EXPECT_EQ(batch.is_short(), !large);
    const auto transaction = graph_.begin();
    clock.transaction = transaction.get();
    return batch.run(*transaction, Budget::kLane).value();
  };
  EXPECT_EQ(outcome("UNWIND range(1, 3000) AS i CREATE ({p: i})", true), Outcome::kDone);
  EXPECT_EQ(outcome("UNWIND range(1, 3000) AS j CREATE ({p: j})", false), Outcome::kOverBudget);
  EXPECT_EQ(outcome("UNWIND range(1, 9000) AS i CREATE ({p: i})", true), Outcome::kOverBudget);
}

TEST_F(LaneStatementTest, CannotKeepTheLane) {
  env::PosixClock real_clock;
  LaneStatement endless =
      statement("CREATE (n) WITH n UNWIND range(1, 1000000000000) AS i WITH i WHERE i < 0 FINISH", real_clock);
  EXPECT_EQ(endless.run(*graph_.begin(), Budget::kLane).value(), Outcome::kOverBudget);
}

}  // namespace
}  // namespace graft::server
