#pragma once

#include <map>
#include <optional>
#include <set>

#include "sim/checkers/mirror.h"
#include "sim/workload.h"

namespace graft::sim {

// Writers change a small graph in every way, also with db.undo. One client follows the change stream into a mirror, and
// another reads and copies past states. Invariants: the stream has each write once, whole and in order. The mirror's
// state after a commit equals the replicas' state at that commit, the state that AT shows, and the content of a copy of
// that moment.
class HistoryWorkload final : public Workload {
 public:
  HistoryWorkload(SimCluster& cluster, uint64_t seed);

  std::vector<std::string> set_up() const override;
  void inspect(const graph::GraphView& view, const std::string& where) override;
  void start_audit() override;
  void check_end(const graph::GraphView& view) override;

 private:
  struct Write {
    Outcome outcome = Outcome::kUnknown;
    size_t most_commits = 1;
    bool has_changed = false;        // the write's result proves that the graph changed
    int64_t undone = -1;             // for an acknowledged undo, the txId of the undone commit
    std::set<int64_t> commits = {};  // in the stream
  };
  struct PastRead {
    int64_t tx = 0;
    size_t member = 0;
  };

  void operate(int client) override;
  Query any_change(size_t number);
  void change(int client);
  Transaction poll(bool waits, int64_t limit) const;
  void consume(const Completion& completion, int64_t limit);
  void follow_stream(int client);
  Transaction read_at(int64_t tx);
  void compare_read(int64_t tx, const Completion& completion);
  void visit_past(int client);
  void drain_stream();
  void audit_past(Driver& driver);
  void expect(const Status& status, const std::string& where);
  void check_write(size_t number);

  const std::string database_, enrichment_;
  const bool audits_all_members_;
  std::vector<Write> writes_;  // indexed by the number in each write's transaction metadata
  Mirror mirror_;
  std::string cursor_;                                             // empty: before the first poll
  std::map<int64_t, std::pair<std::string, GraphFacts>> sampled_;  // by txId: the sample's origin and content
  std::optional<int64_t> unread_copy_;                             // the txId that was copied
  int copies_ = 0;
  std::vector<PastRead> unaudited_;
};

}  // namespace graft::sim
