// Random operations on the table, beside a model that knows the reserved nodes as bits.

#include "replication/commit/contention/reservation_table.h"

#include <deque>
#include <random>

#include <gtest/gtest.h>

#include "testing/manual_runner.h"

namespace graft::replication {
namespace {

struct PlainData {
  static constexpr uint64_t kNodes = 8;
  uint32_t read = 0, written = 0;

  PlainData operator|(PlainData other) const { return {read | other.read, written | other.written}; }
  bool meets(PlainData other) const { return ((read & other.written) | (written & other.read)) != 0; }
  // A large footprint also reads many nodes that nobody writes, and stays out of the table's index.
  std::shared_ptr<const Footprint> footprint(bool is_large = false) const {
    auto made = std::make_shared<Footprint>();
    for (uint64_t node = 0; node < kNodes; ++node) {
      if ((read >> node & 1) != 0) made->read.read_property(node * 20, false, 1);
      if ((written >> node & 1) != 0) made->written.write_property(node * 20, false, 1);
    }
    for (uint64_t word = 0; is_large && word <= HolderIndex::kMaxWords; ++word) made->read.read_labels(word * 64);
    return made;
  }
};

struct PlainWrite final : ReservationTable::Entry {
  using Entry::Entry;
  using State = ReservationTable::State;
  bool has_lapsed() const override { return is_silent; }
  void on_loss() override {
    if (state() == State::kWaiting && !is_leaving) ++deadlocks;
    kept_needed = kept_guessed = {};
  }
  PlainData wanted() const { return last_request().guessed != nullptr ? needed | guessed : needed; }
  PlainData owned_needed() const { return state() == State::kGranted ? kept_needed | needed : kept_needed; }
  PlainData owned() const { return kept_needed | kept_guessed | (state() == State::kGranted ? wanted() : PlainData()); }

  PlainData needed, guessed, kept_needed, kept_guessed;
  bool is_silent = false, is_leaving = false;
  int deadlocks = 0;
};

class ReservationTableTest : public ::testing::Test {
 protected:
  using State = ReservationTable::State;

  PlainData random_data() {
    const uint32_t read = 1U << random_() % PlainData::kNodes;
    return {read, random_() % 2 == 0 ? read : random_() % 4 == 0 ? 1U << random_() % PlainData::kNodes : 0};
  }

  void act(PlainWrite& write, uint64_t age) {
    write.is_silent = false;
    const uint64_t dice = random_() % 20;
    if (dice < (write.state() == State::kWaiting ? 1 : 4)) {
      write.is_leaving = true;
      table_.leave(write);
      write.is_leaving = false;
    } else if (write.state() == State::kGranted && dice < 16) {
      write.kept_guessed = write.owned();
      write.kept_needed = write.owned_needed();
      table_.keep(write);
      write.is_silent = dice == 15;
    } else if (write.state() != State::kWaiting) {
      write.needed = random_() % 4 != 0 ? random_data() : PlainData();
      write.guessed = random_() % 3 == 0 ? random_data() : PlainData();
      table_.request(write, {write.needed.footprint(random_() % 30 == 0),
                             write.guessed.footprint(),
                             {0, age},
                             std::chrono::milliseconds(200)});
    }
  }

  void compare() {
    const PlainData probe{0, random_data().read};
    const bool is_reserved = table_.is_reserved(0, probe.footprint()->written, nullptr);
    ASSERT_EQ(is_reserved, std::ranges::any_of(writes_, [&](const PlainWrite& write) {
                return write.database() == 0 && write.owned().meets(probe);
              }));
    ASSERT_TRUE(table_.is_consistent());
    for (const PlainWrite& write : writes_) {
      for (const PlainWrite& other : writes_)
        ASSERT_FALSE(&write != &other && write.database() == other.database() &&
                     write.owned_needed().meets(other.owned_needed()));
      const auto* blocker = static_cast<const PlainWrite*>(write.blocker());
      if (blocker == nullptr) continue;
      const PlainData barred = blocker->state() == State::kWaiting ? blocker->wanted() : PlainData();
      ASSERT_TRUE(write.wanted().meets(blocker->owned() | barred)) << "a wait without a cause";
    }
  }

  std::mt19937_64 random_{1};
  ManualClock clock_;
  ReservationTable table_{clock_};
  std::deque<PlainWrite> writes_;
};

TEST_F(ReservationTableTest, AgreesWithAPlainModel) {
  for (int i = 0; i < 12; ++i) writes_.emplace_back(i % 4 == 1 ? 1 : 0);
  for (int step = 0; step < 20'000; ++step) {
    const uint64_t age = random_() % writes_.size();
    act(writes_[age], age);
    clock_.now += std::chrono::milliseconds(3);
    if (step % 7 == 0) table_.tick();
    ASSERT_NO_FATAL_FAILURE(compare()) << "step " << step;
  }
  EXPECT_EQ(writes_.front().deadlocks, 0) << "the oldest write never loses";
  EXPECT_GT(writes_.back().deadlocks, 0);

  for (size_t round = 0; round < writes_.size(); ++round)
    for (PlainWrite& write : writes_)
      if (write.state() != State::kWaiting) table_.leave(write);
  EXPECT_TRUE(table_.entries().empty()) << "each waiter gets its turn once the others end";
}

TEST_F(ReservationTableTest, KeepsTheDataOfEveryStatementOfALongTransaction) {
  const auto footprint_of = [](uint64_t node) {
    auto made = std::make_shared<Footprint>();
    made->read.read_property(node, false, 1);
    made->written.write_property(node, false, 1);
    return made;
  };
  constexpr uint64_t kStatements = 3 * KeptData::kMaxShared;
  PlainWrite holder(0), other(0);
  for (uint64_t node = 0; node < kStatements; ++node) {
    table_.request(holder, {.needed = footprint_of(node)});
    table_.keep(holder);
  }
  for (uint64_t node = 0; node <= kStatements; ++node) {
    EXPECT_EQ(table_.is_reserved(0, footprint_of(node)->written, nullptr), node < kStatements) << node;
    table_.request(other, {.needed = footprint_of(node)});
    EXPECT_EQ(other.state(), node < kStatements ? State::kWaiting : State::kGranted) << node;
    table_.leave(other);
  }
}

}  // namespace
}  // namespace graft::replication
