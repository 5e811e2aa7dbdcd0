#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/result.h"
#include "raft/log_file.h"
#include "replication/commit/chain.h"

namespace graft::replication {

// Reads the changes of one database since a given version on the leader, committed or in flight: from the log, and from
// the chain where they are not applied yet. Any role, one at a time.
class LaterChanges {
 public:
  // since: a version of the current leadership, bound to the database.
  LaterChanges(const raft::LogFile& log, const Chain& chain, const AppliedPoint& since)
      : log_(log), chain_(chain), database_(since.version.root()), index_(since.index), mark_(since.mark) {}

  // The next change sets in log order, about max_bytes of them; empty when none are left. in_flight: up to the head.
  // kNotFound: the log has been compacted meanwhile.
  Result<std::vector<std::string>> next(size_t max_bytes, bool in_flight);
  // Whether everything up to the head on which the batch began has been returned.
  bool at_head(const Chain::Batch& batch) const {
    return (mark_.term == batch.mark.term ? mark_.number : 0) == batch.predecessor;
  }

 private:
  Status take(raft::Term term, std::string_view envelope, std::vector<std::string>* out);

  const raft::LogFile& log_;
  const Chain& chain_;
  const graph::DatabaseNo database_;
  raft::LogIndex index_;  // everything up to this entry, or this mark, has been returned
  ChainMark mark_;
};

}  // namespace graft::replication
