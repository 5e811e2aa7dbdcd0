#pragma once

#include <deque>
#include <string>

#include "graph/write/databases/erasures.h"
#include "graph/write/databases/graph_copy.h"
#include "replication/commit/later_changes.h"
#include "replication/commit/stepped/shadow_commit.h"

namespace graft::replication {

// The first half of an erasure (ADR 0031). Pages keep traces of deleted values: dead cells, separators of B+trees,
// terms of full-text segments. So the live data is copied into an empty shadow, while clients go on writing. Their
// commits are then repeated in the shadow, the last ones under a reservation, and the shadow takes the database's
// place. Fails with kQueryMemory if the store cancels the pin of the source, in which case a repetition may succeed.
class GraphRewrite final : public ShadowCommit {
 public:
  // confirmed: see graph/write/databases/erasures.h.
  GraphRewrite(Dependencies dependencies, std::unique_ptr<ForkTransaction> transaction, bool confirmed,
               JobCallback done)
      : ShadowCommit(std::move(dependencies), std::move(transaction), std::move(done)), confirmed_(confirmed) {}

 private:
  Status begin() override;
  graph::GraphView source() const { return graph::GraphView(transaction_->base_point().version); }
  uint64_t now_ms() const { return static_cast<uint64_t>(deps_.lane.wall() / std::chrono::milliseconds(1)); }
  void await_triggers(int polls_left);
  void send_next();
  Status make_piece(graph::GraphTransaction& shadow, std::string* piece);
  void prefetch_piece(graph::GraphTransaction& shadow) const;  // see LaneJob::prefetch
  Status collect_later_changes();
  Result<LaneJob::Next> exchange(graph::GraphTransaction& transaction);

  const bool confirmed_;
  graph::Erasure erasure_;
  graph::CopyPosition copied_;
  LaterChanges later_{deps_.log, deps_.chain, transaction_->base_point()};
  std::deque<std::string> backlog_;  // encoded changes of later commits
  size_t backlog_bytes_ = 0;
  bool has_reserved_ = false;
};

}  // namespace graft::replication
