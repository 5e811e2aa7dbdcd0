#pragma once

#include <atomic>
#include <map>

#include "server/stored/owner_sessions.h"

namespace graft::server {

// Runs a database's `before` triggers as the last part of each transaction. Thread-safe.
class BeforeTriggers final : public replication::CommitHook {
 public:
  explicit BeforeTriggers(std::shared_ptr<OwnerSessions> sessions) : sessions_(std::move(sessions)) {}

  Result<replication::ClientWrite::Outcome> before_commit(graph::GraphTransaction& transaction,
                                                          replication::ClientWrite::Budget budget,
                                                          const replication::Author& author,
                                                          const replication::Requester& requester) override;
  void post(graph::DatabaseNo database, env::Task task) override;

  // A failed run is rolled back, so BackgroundStatements records its error in another commit. These are the last
  // outcomes since the previous call, by the trigger's database and revision. Successes are kept only on request.
  using Outcomes = std::map<std::pair<graph::DatabaseNo, uint64_t>, Status>;
  Outcomes take_outcomes(bool keep_successes);

 private:
  struct Firing;
  Status fire_all(Firing& firing, const replication::Author& author, graph::GraphTransaction::EventScope scope);
  Status fire(Firing& firing, const graph::StoredStatement& trigger, Parameters parameters);
  void note_outcome(graph::DatabaseNo database, const graph::StoredStatement& trigger, const Status& outcome);

  const std::shared_ptr<OwnerSessions> sessions_;
  std::atomic<bool> keeps_successes_{false};
  Mutex mutex_;
  Outcomes outcomes_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace graft::server
