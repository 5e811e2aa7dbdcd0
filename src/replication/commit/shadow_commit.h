#pragma once

// Commits a huge transaction, which no member could apply at once (ADR 0028):
//
//   a shadow: a hidden copy of the database ──> pieces, one entry each, change the shadow ──> one entry exchanges the
//   two
//
// Any other write to the database in between is a conflict; the transaction's reservation makes those wait.

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "graph/access/kept_graphs.h"
#include "graph/write/change_reader.h"
#include "replication/commit/lane_jobs.h"

namespace graft::replication {

class ShadowCommit : public std::enable_shared_from_this<ShadowCommit> {
 public:
  struct Dependencies {
    Lane& lane;
    const StatusBoard& board;
    const env::Clock& clock;
    env::RoleHandle worker;
    size_t piece_bytes;
  };

  // transaction: huge, checked, and with a firm reservation.
  ShadowCommit(Dependencies dependencies, std::unique_ptr<ForkTransaction> transaction, JobCallback done);
  ~ShadowCommit();
  ShadowCommit(const ShadowCommit&) = delete;
  ShadowCommit& operator=(const ShadowCommit&) = delete;

  void start();  // any role

  // Drops the shadows that a version has from earlier terms.
  static void drop_unfinished(Lane& lane, const storage::VersionRef& version);

 private:
  class BeginJob;
  class PieceJob;
  class ExchangeJob;

  Status prepare();
  Status check(const Chain::Batch& batch, const RecentWrites& recent_writes);
  std::string next_slice(size_t* changes);
  void go_on(const Result<raft::LogIndex>& result);
  void finish(const Result<raft::LogIndex>& result);

  const Dependencies around_;
  std::unique_ptr<ForkTransaction> transaction_;
  const graph::DatabaseNo database_;
  const graph::WriteCounters counters_;
  JobCallback done_;

  // One role at a time.
  graph::ReadSet read_set_;
  storage::VersionNo validated_;  // no conflict up to this version
  graph::HistoryOptions history_;
  graph::GraphTransaction::HugeCommit commit_;
  size_t next_change_set_ = 0;
  std::optional<graph::ChangeReader> reader_;  // of the one before that, until its end
  graph::DatabaseNo shadow_ = 0;               // 0: none yet
};

}  // namespace graft::replication
