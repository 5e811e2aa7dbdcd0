#pragma once

#include <deque>
#include <string>

#include "graph/write/graph_copy.h"
#include "replication/commit/later_changes.h"
#include "replication/commit/shadow_commit.h"

namespace graft::replication {

// The first half of an erasure (ADR 0031). Pages keep traces of deleted values: dead cells, separators of B+trees,
// terms of full-text segments. So the live data is copied into an empty shadow, while clients go on writing. Their
// commits are then repeated in the shadow, the last ones under a reservation, and the shadow takes the database's
// place.
class GraphRewrite final : public ShadowCommit {
 public:
  using ShadowCommit::ShadowCommit;

 private:
  Status begin() override;
  void send_next();
  Status make_piece(graph::GraphTransaction& shadow, std::string* piece);
  Status collect_later_changes();
  Result<LaneJob::Next> exchange(graph::GraphTransaction& transaction);

  graph::CopyPosition copied_;
  LaterChanges later_{deps_.log, deps_.chain, transaction_->base_point()};
  std::deque<std::string> backlog_;  // encoded changes of later commits
  size_t backlog_bytes_ = 0;
  bool has_reserved_ = false;
};

}  // namespace graft::replication
