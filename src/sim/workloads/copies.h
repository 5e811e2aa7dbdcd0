#pragma once

#include <deque>
#include <map>

#include "sim/checkers/copy_model.h"
#include "sim/workload.h"

namespace graft::sim {

// Two teams of clients work on three databases each. One client of a team copies, replaces, drops, clears, undrops and
// purges the databases, and makes, restores and drops snapshots. The other clients write, undo and read. Invariants:
// the answers and the final state fit the model (checkers/copy_model.h), no graph holds a partial transaction, no
// snapshot changes, and dropping everything leaves only root 0.
class CopiesWorkload final : public Workload {
 public:
  static constexpr const char* kPurgedForRoom = "dropped databases purged for their room";  // a count

  CopiesWorkload(SimCluster& cluster, uint64_t seed);

  std::vector<std::string> set_up() const override;
  void inspect(const graph::GraphView& view, const std::string& where) override;
  void start_audit() override;
  void check_end(const graph::GraphView& view) override;

 private:
  // The operations on one set of database names. A team moves on to a new group before unknown outcomes make the
  // linearizability check slow.
  struct Group {
    size_t number = 0;
    std::vector<CopyOperation> operations = {};
    CopyState likely = {};  // for choosing operations that are possible
    int doubts = 0;
  };

  void operate(int client) override;
  Group& group_of(int client);
  CopyOperation any_operation(bool administers);
  Transaction transaction_for(const Group& group, const CopyOperation& operation);
  std::vector<Query> write_queries(const CopyOperation& operation, bool in_one);
  void note_answer(int client, Group& group, CopyOperation operation, const Completion& completion);
  CopyContent content_of_row(const Rows& rows, const std::string& where);

  CopyContent content_of_root(const graph::GraphView& view, graph::DatabaseNo root, const std::string& where);
  CopyState state_of(const graph::GraphView& view, const Group& group);
  void look_at_all();
  void drop_next();

  std::deque<Group> groups_;
  std::vector<size_t> teams_;         // each team's current group
  std::vector<uint64_t> bookmarked_;  // each client must see the operations that were answered before this time
  uint64_t time_ = 0;                 // counts requests and answers
  int64_t writes_ = 0;
  raft::LogIndex acknowledged_ = 0;                     // the newest commit that any client has been told of
  std::map<graph::DatabaseNo, CopyContent> snapshots_;  // by root, as first sampled
};

}  // namespace graft::sim
