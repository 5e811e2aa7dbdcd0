#pragma once

#include "sim/workload.h"

namespace graft::sim {

// Clients write and delete texts that are long enough for divided pages and for compression, while the database is
// repacked. A text follows from the `draw` that is stored beside it. Invariants: every text equals that of
// its draw, in all versions and in all answers, and no acknowledged write is lost.
class TextsWorkload final : public Workload {
 public:
  static constexpr const char *kCompressed = "versions with symbol tables", *kDivided = "versions with parts",
                              *kRepacked = "versions after a repacking";  // counts

  TextsWorkload(SimCluster& cluster, uint64_t seed);

  std::vector<std::string> set_up() const override;
  bool has_large_set_up() const override { return true; }
  void inspect(const graph::GraphView& view, const std::string& where) override;
  void check_end(const graph::GraphView& view) override;

 private:
  void operate(int client) override;
  void write_texts(int client);

  int64_t last_draw_ = 0;
  std::vector<int64_t> acknowledged_draws_;  // the greatest for each node, by its number
};

}  // namespace graft::sim
