#include "replication/commit/reservations.h"

#include <gtest/gtest.h>

#include "replication/commit/write_limits.h"
#include "testing/manual_runner.h"

namespace graft::replication {
namespace {

using std::chrono::seconds;

class ReservationsTest : public ::testing::Test {
 protected:
  static constexpr graph::PropertyKeyId kKey = 1, kOtherKey = 2;
  static constexpr uint64_t kStatement = 77;
  static constexpr env::Duration kTimeout = seconds(2);
  using Nodes = std::vector<uint64_t>;
  using Turn = std::shared_ptr<std::optional<Status>>;  // set when a wait is over

  static graph::WriteSet writing(const Nodes& nodes, graph::PropertyKeyId key = kKey) {
    graph::WriteSet written;
    for (const uint64_t node : nodes) written.write_property(node, false, key);
    return written;
  }
  static std::shared_ptr<const Footprint> footprint(const Nodes& read, const Nodes& written) {
    Footprint made{.written = writing(written)};
    for (const uint64_t node : read) made.read.read_property(node, false, kKey);
    return std::make_shared<const Footprint>(std::move(made));
  }
  std::shared_ptr<Reservation> make(Requester requester = {}, graph::DatabaseNo database = 0) {
    return std::make_shared<Reservation>(all_, leadership_, database, std::move(requester));
  }
  // Tries a write on the lane. Returns false if a reservation blocks the write.
  bool passes(graph::WriteSet written, const Reservation* own = nullptr, graph::DatabaseNo database = 0) {
    if (!all_->admit(*leadership_, database, own, &written)) return false;
    leadership_->recent_writes.seal_batch(++head_, clock_.now);
    return true;
  }
  // Simulates a run of `r` that conflicts with a concurrent write to `node`.
  void lose(Reservation& r, uint64_t node) {
    const storage::VersionNo base = head_;
    leadership_->recent_writes.add(writing({node}));
    leadership_->recent_writes.seal_batch(++head_, clock_.now);
    EXPECT_EQ(r.claim(footprint({node}, {node}), base), Claim::kStale);
  }
  static Turn wait(Reservation& r) {
    Turn turn = std::make_shared<std::optional<Status>>();
    r.wait([turn](const Status& status) {
      EXPECT_FALSE(turn->has_value()) << "called twice";
      *turn = status;
    });
    return turn;
  }
  bool has_come(const Turn& turn) {
    runner_.run();
    return turn->has_value() && (*turn)->ok();
  }
  static std::optional<ErrorCode> error_of(const Turn& turn) {
    return turn->has_value() && !(*turn)->ok() ? std::optional((*turn)->error().code) : std::nullopt;
  }

  ManualClock clock_;
  ManualRunner runner_{clock_};
  std::shared_ptr<int> life_ = std::make_shared<int>();
  prometheus::Registry metrics_;
  storage::VersionNo head_ = 1;
  std::shared_ptr<Leadership> leadership_ = std::make_shared<Leadership>(head_);
  std::shared_ptr<Reservations> all_ =
      std::make_shared<Reservations>(kTimeout, env::RoleHandle(runner_, life_), clock_, metrics_);
};

TEST_F(ReservationsTest, AValidRunHoldsUpWritersOfWhatItReadAndNoOthers) {
  auto holder = make();
  ASSERT_EQ(holder->claim(footprint({1, 2}, {3}), head_), Claim::kFirm);
  EXPECT_FALSE(passes(writing({2})));
  EXPECT_TRUE(passes(writing({3, 4})));
  EXPECT_TRUE(passes(writing({2}, kOtherKey)));
  EXPECT_TRUE(passes(writing({2}), nullptr, 5));
  holder = nullptr;
  EXPECT_TRUE(passes(writing({2})));
}

TEST_F(ReservationsTest, RepeatedLossesWidenTheReservationUntilARunIsValid) {
  const auto loser = make();
  for (int run = 0; run < kExactRerunsOfSmallWrite; ++run) {
    lose(*loser, 1);
    EXPECT_FALSE(passes(writing({1})));
    EXPECT_TRUE(passes(writing({9})));
  }

  lose(*loser, 2);
  EXPECT_FALSE(passes(writing({9})));
  EXPECT_TRUE(passes(writing({9}, kOtherKey)));
  graph::WriteSet creation;
  creation.note_created(10, false);
  creation.write_property(10, false, kKey);
  EXPECT_TRUE(passes(creation));

  lose(*loser, 3);
  EXPECT_FALSE(passes(writing({9}, kOtherKey)));
  EXPECT_TRUE(passes(writing({9}), nullptr, 5));
  graph::WriteSet administration;
  administration.write_system_records();
  EXPECT_TRUE(passes(administration));
  EXPECT_EQ(make()->claim(std::make_shared<Footprint>(Footprint{.written = administration}), head_), Claim::kFirm);

  ASSERT_EQ(loser->claim(footprint({3}, {3}), head_), Claim::kFirm);
  EXPECT_TRUE(passes(writing({9})));
}

TEST_F(ReservationsTest, WaitersGoOneByOneInTheOrderOfTheirAge) {
  std::vector<std::shared_ptr<Reservation>> queue;
  std::vector<Turn> turns;
  for (uint64_t i = 1; i <= 3; ++i) {
    queue.push_back(make({.transaction = i}));
    ASSERT_EQ(queue.back()->claim(footprint({1}, {1}), head_), i == 1 ? Claim::kFirm : Claim::kBlocked);
    if (i > 1) turns.push_back(wait(*queue.back()));
  }
  runner_.pass(seconds(1));
  const std::vector<WriteWait> waits = all_->waits();
  ASSERT_EQ(waits.size(), 3u);
  EXPECT_EQ(waits[0].blocked_by, std::nullopt);
  EXPECT_EQ(waits[2].blocked_by, 1u);
  EXPECT_EQ(waits[2].current, seconds(1));

  queue[0]->release();
  EXPECT_TRUE(has_come(turns[0]));
  EXPECT_FALSE(has_come(turns[1]));
  EXPECT_EQ(queue[1]->claim(footprint({1}, {1}), head_), Claim::kFirm);
  EXPECT_FALSE(has_come(turns[1]));
  queue[1]->release();
  EXPECT_TRUE(has_come(turns[1]));
}

TEST_F(ReservationsTest, AQueuedWriteGoesBeforeTheNextReservation) {
  const auto first = make(), queued = make(), next = make();
  ASSERT_EQ(first->claim(footprint({1}, {2}), head_), Claim::kFirm);
  queued->queue(writing({1}));
  const Turn turn = wait(*queued);
  first->release(true);
  ASSERT_EQ(next->claim(footprint({1}, {2}), head_), Claim::kBlocked);
  EXPECT_TRUE(has_come(turn));
  EXPECT_TRUE(passes(writing({1}), queued.get()));
  EXPECT_FALSE(passes(writing({1})));
}

TEST_F(ReservationsTest, TransactionsThatWantEachOthersDataDoNotWaitInACycle) {
  const auto older = make(), younger = make();
  ASSERT_EQ(older->claim(footprint({1}, {1}), head_), Claim::kFirm);
  ASSERT_EQ(younger->claim(footprint({2}, {2}), head_), Claim::kFirm);
  ASSERT_EQ(older->claim(footprint({1, 2}, {1, 2}), head_), Claim::kBlocked)
      << "the younger one may be about to commit";
  const Turn of_older = wait(*older);
  EXPECT_FALSE(has_come(of_older));
  ASSERT_EQ(younger->claim(footprint({1, 2}, {1, 2}), head_), Claim::kBlocked) << "a waiter keeps its data";
  const Turn of_younger = wait(*younger);
  EXPECT_TRUE(has_come(of_older));
  EXPECT_FALSE(has_come(of_younger));
  older->release(true);
  EXPECT_TRUE(has_come(of_younger));
}

TEST_F(ReservationsTest, ACycleThroughTheQueueCostsNobodyAnyData) {
  const auto holder = make(), queued = make(), last = make();
  ASSERT_EQ(holder->claim(footprint({1}, {1}), head_), Claim::kFirm);
  ASSERT_EQ(queued->claim(footprint({1, 3}, {1, 3}), head_), Claim::kBlocked);
  const Turn of_queued = wait(*queued);
  ASSERT_EQ(last->claim(footprint({2}, {2}), head_), Claim::kFirm);
  ASSERT_EQ(last->claim(footprint({2, 3}, {2, 3}), head_), Claim::kBlocked);
  const Turn of_last = wait(*last);
  ASSERT_EQ(holder->claim(footprint({1, 2}, {1, 2}), head_), Claim::kBlocked);
  const Turn of_holder = wait(*holder);
  EXPECT_TRUE(has_come(of_last));
  EXPECT_FALSE(has_come(of_holder));
  last->release(true);
  EXPECT_TRUE(has_come(of_holder));
  EXPECT_FALSE(has_come(of_queued));
}

TEST_F(ReservationsTest, AWideRetrySparesOrdinaryTransactionsWithOtherParameters) {
  const auto failed = make({.statement = kStatement, .parameters = 1});
  const auto ordinary = make({.statement = kStatement, .parameters = 2});
  lose(*failed, 1);
  failed->remember_failure();
  failed->release();
  ordinary->begin_statement({.number = 1});
  ASSERT_EQ(ordinary->claim(footprint({2}, {2}), head_), Claim::kFirm);
  ordinary->release(true);
  EXPECT_FALSE(make({.statement = kStatement, .parameters = 3})->reserve_as_remembered());
  EXPECT_TRUE(make({.statement = kStatement, .parameters = 1})->reserve_as_remembered());
}

TEST_F(ReservationsTest, AClientLosesItsReservationWhenItsPausesAddUp) {
  const auto holder = make({.statement = kStatement}), waiter = make();
  const auto first = footprint({1}, {1});
  ASSERT_EQ(holder->claim(first, head_), Claim::kFirm);
  ASSERT_EQ(waiter->claim(footprint({1}, {1}), head_), Claim::kBlocked);
  const Turn turn = wait(*waiter);
  runner_.pass(5 * kTimeout);
  for (int request = 0; request < 3; ++request) {
    EXPECT_FALSE(has_come(turn));
    holder->set_idle(true);
    runner_.pass(kTimeout * 2 / 5);
  }
  EXPECT_TRUE(has_come(turn));
  EXPECT_EQ(holder->claim(first, head_), Claim::kBlocked);
  holder->remember_failure();
  EXPECT_FALSE(all_->may_remember());
}

TEST_F(ReservationsTest, AWaitEndsWithItsTransactionOrTheLeadership) {
  std::optional<Error> interruption;
  const auto holder = make(), cancelled = make({.interruption = [&] { return interruption; }}), ended = make(),
             deposed = make();
  ASSERT_EQ(holder->claim(footprint({1}, {}), head_), Claim::kFirm);
  std::vector<Turn> turns;
  for (const auto& waiter : {cancelled, ended, deposed}) {
    waiter->queue(writing({1}));
    turns.push_back(wait(*waiter));
  }
  interruption = Error{ErrorCode::kCancelled, "RESET"};
  ended->release();
  runner_.pass(Reservations::kTick);
  EXPECT_EQ(error_of(turns[0]), ErrorCode::kCancelled);
  EXPECT_EQ(error_of(turns[1]), ErrorCode::kTransactionTerminated);
  EXPECT_FALSE(turns[2]->has_value());

  leadership_->alive = false;
  runner_.pass(Reservations::kTick);
  EXPECT_EQ(error_of(turns[2]), ErrorCode::kLeadershipLost);
  leadership_ = std::make_shared<Leadership>(head_);
  EXPECT_TRUE(passes(writing({1})));
}

TEST_F(ReservationsTest, EachRetryOfAnUnrepeatableTransactionReservesMoreFromItsStart) {
  for (int attempt = 1; attempt <= 3; ++attempt) {
    const auto transaction = make({.statement = kStatement});
    EXPECT_EQ(transaction->reserve_as_remembered(), attempt > 1);
    EXPECT_FALSE(make({.statement = kStatement + 1})->reserve_as_remembered());
    EXPECT_EQ(passes(writing({9})), attempt == 1);
    ASSERT_EQ(transaction->claim(footprint({}, {5}), head_), Claim::kFirm);
    EXPECT_EQ(passes(writing({9}, kOtherKey)), attempt < 3) << "also for its later statements";
    lose(*transaction, 1);
    transaction->remember_failure();
  }
  runner_.pass(ConflictMemory::kKept + seconds(1));
  EXPECT_FALSE(all_->may_remember());
}

TEST_F(ReservationsTest, ACostlyStatementThatKeepsLosingIsSparedItsFirstRunForAWhile) {
  Nodes many(ConflictMemory::kCostlyRun);
  for (size_t i = 0; i < many.size(); ++i) many[i] = i;
  std::string runs;
  for (int i = 0; i < 8; ++i) {
    const auto statement = make({.statement = kStatement});
    const bool reserved = statement->reserve_as_remembered();
    runs += reserved ? 'r' : 'o';
    EXPECT_EQ(passes(writing({1})), !reserved);
    if (!reserved && i < 2) lose(*statement, 1);
    ASSERT_EQ(statement->claim(footprint(many, {}), head_), Claim::kFirm);
    statement->release(true);
  }
  EXPECT_EQ(runs, "oorrrroo");
}

TEST_F(ReservationsTest, WithoutATimeoutNobodyWaitsAndValidationStillDecides) {
  all_ = std::make_shared<Reservations>(env::Duration(0), env::RoleHandle(runner_, life_), clock_, metrics_);
  const auto holder = make();
  const auto read = footprint({1}, {1});
  const storage::VersionNo base = head_;
  ASSERT_EQ(holder->claim(read, base), Claim::kFirm);
  EXPECT_TRUE(passes(writing({1})));
  EXPECT_FALSE(leadership_->recent_writes.validate(read->read, base).ok());
}

}  // namespace
}  // namespace graft::replication
