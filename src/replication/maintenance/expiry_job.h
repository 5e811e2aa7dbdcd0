#pragma once

// Deletes expired entities and receipts (graph/write/expiry.h) in short, ordinary commits. No progress is stored: a new
// leader starts from scratch.

#include <deque>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "env/role_handle.h"
#include "graph/read/stored_format.h"
#include "graph/write/expiry.h"
#include "replication/commit/lane.h"
#include "replication/maintenance/maintenance_job.h"

namespace graft::replication {

class ExpiryJob final : public MaintenanceJob {
 public:
  ExpiryJob(const Chain& chain, Lane& lane, const StatusBoard& board, const env::Clock& clock,
            env::RoleHandle background, prometheus::Registry& metrics);

  Needs needs() const override { return {.format = graph::kFormatWithExpiry}; }
  env::Duration poll(const MaintenanceRound& round) override;
  void on_leadership_lost() override;

 private:
  class SliceJob;
  struct Watched {
    Sum128 catalog;  // the hash of the catalog from which `rules` was read
    std::vector<graph::ExpiryRule> rules;
    bool due = false;  // the database is queued in due_, or has a job on the lane
    size_t slice_entities = graph::ExpirySlice::kUsualEntities;  // reduced after a slice fails
  };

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
  std::map<graph::DatabaseNo, Watched> databases_;  // the databases that have a catalog or receipts
  std::set<graph::DatabaseNo> expiring_;            // the subset with expiry rules or receipts
  graph::DatabaseNo next_ = 0;                      // where the scan of expiring_ resumes
  std::deque<graph::DatabaseNo> due_;
  std::set<graph::DatabaseNo> running_;  // the databases with a job that has not had to wait for a reservation
  env::Duration retry_skipped_at_{0};
  prometheus::Counter& failures_;
};

}  // namespace graft::replication
