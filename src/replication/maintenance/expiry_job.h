#pragma once

// Deletes expired entities and receipts (graph/write/maintenance/expiry.h) in short, ordinary commits. No progress is
// stored: a new leader starts from scratch.

#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "graph/write/maintenance/expiry.h"
#include "replication/commit/stepped/slice_driver.h"
#include "replication/maintenance/agenda.h"
#include "replication/maintenance/maintenance_job.h"

namespace graft::replication {

class ExpiryJob final : public MaintenanceJob {
 public:
  ExpiryJob(SliceDriver& slices, const StatusBoard& board, const env::Clock& clock, prometheus::Registry& metrics);

  env::Duration poll(const MaintenanceRound& round) override;
  void on_leadership_lost() override;

 private:
  class Deletion;
  struct Watched {
    Sum128 catalog;  // the hash of the catalog from which `rules` was read
    std::vector<graph::ExpiryRule> rules;
  };

  void follow(const MaintenanceRound& round);
  env::Duration look_at(const graph::GraphView& view, const std::vector<graph::ExpiryRule>& rules, env::Duration now);
  bool skip(const graph::GraphView& view, graph::IndexId index, uint64_t entity, const Error& why);

  SliceDriver& slices_;
  const StatusBoard& board_;
  const env::Clock& clock_;

  storage::RootMap seen_roots_;
  std::optional<Sum128> records_;                   // the checksum of the system records, as of the last poll
  std::map<graph::DatabaseNo, Watched> databases_;  // the databases that have a catalog or receipts
  Agenda agenda_;                                   // by the cluster's time
  env::Duration retry_skipped_at_{0};
  prometheus::Counter& failures_;
};

}  // namespace graft::replication
