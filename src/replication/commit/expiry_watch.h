#pragma once

// The leader deletes what has expired (graph/write/expiry.h) in short, ordinary commits, by the time of the cluster and
// not by its own clock. Nothing of this is stored, so a new leader simply begins.

#include <deque>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "env/role_handle.h"
#include "graph/write/expiry.h"
#include "replication/commit/lane.h"

namespace graft::replication {

// Background role.
class ExpiryWatch {
 public:
  ExpiryWatch(const Chain& chain, Lane& lane, const StatusBoard& board, const env::Clock& clock,
              env::RoleHandle background, prometheus::Registry& metrics);

  void start();  // once, on any role

 private:
  class SliceJob;
  struct Watched {
    Sum128 catalog;  // the hash of the one that the rules are from
    std::vector<graph::ExpiryRule> rules;
    bool due = false;                                            // it is in due_, or has a job
    size_t slice_entities = graph::ExpirySlice::kUsualEntities;  // fewer after a slice was too large
  };

  void look();
  void follow(const storage::VersionRef& version);
  void submit_due();
  void sliced(graph::DatabaseNo database, const Result<bool>& more, graph::IndexId index, uint64_t entity);
  bool skip(graph::DatabaseNo database, graph::IndexId index, uint64_t entity, const Error& why);

  const Chain& chain_;
  Lane& lane_;
  const StatusBoard& board_;
  const env::Clock& clock_;
  env::RoleHandle role_;

  storage::RootMap seen_roots_;
  std::map<graph::DatabaseNo, Watched> databases_;  // that have a catalog or receipts
  std::set<graph::DatabaseNo> expiring_;            // of these, those with rules or receipts
  graph::DatabaseNo next_ = 0;                      // where the round goes on
  std::deque<graph::DatabaseNo> due_;
  std::set<graph::DatabaseNo> running_;  // their jobs have a slot: they do not wait for a reservation
  env::Duration retry_skipped_at_{0};
  prometheus::Counter& failures_;
};

}  // namespace graft::replication
