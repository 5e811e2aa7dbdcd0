#include "replication/commit/contention/reservation.h"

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
  std::shared_ptr<Reservation> holding(const Nodes& read, const Nodes& written) {
    auto made = make();
    EXPECT_TRUE(made->request(footprint(read, written)));
    made->keep();
    return made;
  }
  // The first statement of a transaction reads a node. Returns the transaction's guess.
  static Reservation::Data load(Reservation& r, uint64_t node, uint64_t statement = kStatement) {
    graph::ReadSet read;
    read.make_interactive();
    read.read_property(node, false, kKey);
    r.begin_statement({.number = 1, .key = statement}, false);
    return r.guess(read.take_log(), read, {});
  }
  void load_and_save(uint64_t node) {
    const auto teacher = make();
    load(*teacher, node);
    teacher->learn(writing({node}), Ending::kCommit);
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

TEST_F(ReservationsTest, AHolderStopsWritersOfItsReadsAndNoOthers) {
  auto holder = holding({1, 2}, {3});
  EXPECT_FALSE(passes(writing({2})));
  EXPECT_TRUE(passes(writing({3, 4})));
  EXPECT_TRUE(passes(writing({2}, kOtherKey)));
  EXPECT_TRUE(passes(writing({2}), nullptr, 5));
  EXPECT_TRUE(passes(writing({2}), holder.get()));
  holder = nullptr;
  EXPECT_TRUE(passes(writing({2})));
}

TEST_F(ReservationsTest, RepeatedLossesWidenAStatementsRequestUntilItsNextRun) {
  const auto loser = make();
  ASSERT_TRUE(loser->request(footprint({1}, {1})));
  for (int run = 0; run < kExactRerunsOfSmallWrite; ++run) EXPECT_FALSE(loser->lose());
  EXPECT_TRUE(passes(writing({9})));

  EXPECT_TRUE(loser->lose());
  EXPECT_FALSE(passes(writing({9})));
  EXPECT_TRUE(passes(writing({9}, kOtherKey)));
  graph::WriteSet creation;
  creation.note_created(10, false);
  creation.write_property(10, false, kKey);
  EXPECT_TRUE(passes(creation));

  EXPECT_TRUE(loser->lose());
  EXPECT_FALSE(passes(writing({9}, kOtherKey)));
  EXPECT_TRUE(passes(writing({9}), nullptr, 5));
  graph::WriteSet administration;
  administration.write_system_records();
  EXPECT_TRUE(passes(administration));

  ASSERT_TRUE(loser->request(footprint({3}, {3})));
  EXPECT_TRUE(passes(writing({9})));
}

TEST_F(ReservationsTest, WaitersGoOneByOneInTheOrderOfTheirAge) {
  const auto first = make({.transaction = 1}), second = make(), third = make();
  ASSERT_TRUE(first->request(footprint({1}, {1})));
  ASSERT_FALSE(third->request(footprint({1}, {1})));
  ASSERT_FALSE(second->request(footprint({1}, {1})));
  const Turn of_second = wait(*second), of_third = wait(*third);
  runner_.pass(seconds(1));
  const std::vector<WriteWait> waits = all_->waits();
  ASSERT_EQ(waits.size(), 3U);
  EXPECT_EQ(waits[0].blocked_by, std::nullopt);
  EXPECT_EQ(waits[2].blocked_by, 1U);
  EXPECT_EQ(waits[2].current, seconds(1));

  first->release();
  EXPECT_TRUE(has_come(of_second));
  EXPECT_TRUE(second->request(footprint({1}, {1}))) << "the next run keeps the turn";
  EXPECT_FALSE(has_come(of_third));
  second->release();
  EXPECT_TRUE(has_come(of_third));
}

TEST_F(ReservationsTest, NewcomersPassAWaiterUntilOnlyTheyAreInItsWay) {
  const auto earlier = holding({1}, {2}), update = make(), barred = make(), last = make();
  update->queue(writing({1}));
  const Turn of_update = wait(*update);
  runner_.pass(seconds(60));
  const auto passer = holding({1}, {3});
  earlier->release();
  ASSERT_FALSE(barred->request(footprint({1}, {4})));
  EXPECT_TRUE(passer->request(footprint({1}, {5})));

  const Turn of_barred = wait(*barred);
  runner_.pass(ReservationTable::kFirstBarrier + Reservations::kTick);
  EXPECT_TRUE(has_come(of_barred)) << "the passer is a long transaction too";
  const auto next_passer = holding({1}, {6});
  passer->release();
  barred->release();
  ASSERT_FALSE(last->request(footprint({1}, {7})));
  const Turn of_last = wait(*last);
  runner_.pass(ReservationTable::kFirstBarrier + Reservations::kTick);
  next_passer->release();
  EXPECT_TRUE(has_come(of_update));
  EXPECT_FALSE(has_come(of_last));
}

TEST_F(ReservationsTest, TheYoungerLosesADeadlockUnlessItIsARetry) {
  for (const bool is_retry : {false, true}) {
    const auto older = holding({1}, {1}), younger = make();
    load(*younger, 2);
    ASSERT_TRUE(younger->request(footprint({2}, {2})));
    younger->keep();
    ASSERT_FALSE(older->request(footprint({2}, {2})));
    EXPECT_EQ(younger->request(footprint({1}, {1})), is_retry);
    EXPECT_EQ(older->take_loss(), is_retry);
    EXPECT_EQ(younger->take_loss(), !is_retry);
    younger->remember_failure();
  }
}

TEST_F(ReservationsTest, ARetryIsKnownByItsStatementsAndDataForAWhile) {
  const auto match_of = [&](uint64_t node, uint64_t statement) {
    const auto attempt = make();
    load(*attempt, node, statement);
    return attempt->retry();
  };
  const auto failed = make();
  load(*failed, 1);
  failed->remember_failure();
  EXPECT_EQ(match_of(1, kStatement), Attempt::Match::kData);
  EXPECT_EQ(match_of(2, kStatement), Attempt::Match::kStatements);
  EXPECT_EQ(match_of(1, kStatement + 1), Attempt::Match::kNone);
  runner_.pass(RecentFailures::kKept);
  EXPECT_EQ(match_of(1, kStatement), Attempt::Match::kNone);
}

TEST_F(ReservationsTest, ACycleThroughAGuessCostsNobodyAnyData) {
  const auto reader = make(), writer = holding({2}, {2});
  ASSERT_TRUE(reader->request(nullptr, footprint({1}, {1})));
  reader->keep();
  ASSERT_FALSE(writer->request(footprint({1}, {1})));
  EXPECT_TRUE(reader->request(nullptr, footprint({2}, {2})));
  EXPECT_FALSE(writer->take_loss());
}

TEST_F(ReservationsTest, OnlyASinglePauseEndsAReservation) {
  const auto holder = holding({1}, {1}), waiter = make();
  ASSERT_FALSE(waiter->request(footprint({1}, {1})));
  const Turn turn = wait(*waiter);
  for (int request = 0; request < 10; ++request) {
    holder->set_idle(true);
    runner_.pass(kTimeout * 9 / 10);
  }
  EXPECT_FALSE(has_come(turn));
  runner_.pass(kTimeout / 5);
  EXPECT_TRUE(has_come(turn));
  EXPECT_TRUE(holder->take_loss());
}

TEST_F(ReservationsTest, AReaderLosesPatienceAfterEachLongWaitInVain) {
  load_and_save(0);
  const auto holder = holding({1}, {1});
  for (const env::Duration patience : {2 * kTimeout, kTimeout / 2, kTimeout / 8}) {
    const auto reader = make();
    ASSERT_FALSE(reader->request(nullptr, load(*reader, 1)));
    const Turn turn = wait(*reader);
    runner_.pass(patience - Reservations::kTick);
    EXPECT_FALSE(has_come(turn));
    runner_.pass(2 * Reservations::kTick);
    EXPECT_TRUE(has_come(turn));
    reader->learn({}, Ending::kCommit);
  }
}

TEST_F(ReservationsTest, AnotherDatabasesStatementsPushOutNoLesson) {
  WritePredictor predictor(kTimeout);
  const auto predicts = [&](graph::DatabaseNo database, uint64_t statement) {
    const graph::LoggedRead read{.term = 1};
    graph::WriteSet written;
    TransactionIntents intents(predictor, database);
    intents.begin_statement(statement);
    const bool has_intents = intents.predict({read}, written) != nullptr;
    written.add_intent(read);
    intents.learn(written, {});
    return has_intents;
  };
  EXPECT_FALSE(predicts(1, 0));
  for (uint64_t statement = 0; statement < WritePredictor::kGeneration + 10; ++statement) predicts(2, statement);
  EXPECT_TRUE(predicts(1, 0));
  EXPECT_FALSE(predicts(2, 0));
}

TEST_F(ReservationsTest, AWaitEndsWithItsTransactionOrTheLeadership) {
  std::optional<Error> interruption;
  const auto holder = make(), cancelled = make({.interruption = [&] { return interruption; }}), ended = make(),
             deposed = make();
  ASSERT_TRUE(holder->request(footprint({1}, {})));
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

TEST_F(ReservationsTest, WithoutATimeoutNobodyWaitsAndValidationStillDecides) {
  all_ = std::make_shared<Reservations>(env::Duration(0), env::RoleHandle(runner_, life_), clock_, metrics_);
  const auto holder = make();
  const auto read = footprint({1}, {1});
  const storage::VersionNo base = head_;
  ASSERT_TRUE(holder->request(read));
  EXPECT_TRUE(passes(writing({1})));
  EXPECT_FALSE(leadership_->recent_writes.validate(read->read, base).ok());
}

}  // namespace
}  // namespace graft::replication
