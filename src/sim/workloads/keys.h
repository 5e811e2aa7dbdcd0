#pragma once

#include <array>
#include <deque>
#include <optional>

#include "sim/checkers/clocks.h"
#include "sim/workload.h"

namespace graft::sim {

// Clients increment the counters of two databases under idempotency keys, using the same keys in both. Clients repeat a
// key before and after they get an answer, and also repeat each other's keys. One database keeps its receipts so
// briefly that they are dropped during the run. Invariants: within its window, a key increments once and always returns
// the same value. No two keys return the same value, and the counter equals the number of increments.
class KeysWorkload final : public Workload {
 public:
  static constexpr const char* kDropped = "receipts dropped";  // a count

  KeysWorkload(SimCluster& cluster, uint64_t seed);

  std::vector<std::string> set_up() const override;
  void inspect(const graph::GraphView& view, const std::string& where) override;
  void start_audit() override;
  void check_end(const graph::GraphView& view) override;

 private:
  struct Key {
    size_t database = 0, number = 0;
    bool two_statements = false;
    size_t rows = 1;  // the number of rows in the answer, each of which holds the value
    Duration first_sent{0};
    bool answered = false;
    std::optional<int64_t> value = {};  // the value that the server returned within the idempotency window
    bool may_lapse = false;             // a try may have reached the leader after the window

    std::string name() const;
  };

  void operate(int client) override;
  Key& choose_key();
  bool is_within_window(const Key& key, int64_t margin_ms);
  Transaction increment(const Key& key);
  void note_outcome(Key& key, const Completion& completion);
  void misuse(int client, const Key& key);
  void settle(int client);
  void check_database(const graph::GraphView& view, size_t database);

  ClockWitness clocks_;
  std::array<std::deque<Key>, 2> keys_;  // by database and number
  std::vector<Key*> held_;               // by client: the key that it repeats next, or null
};

}  // namespace graft::sim
