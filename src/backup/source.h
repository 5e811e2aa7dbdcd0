#pragma once

// Both ends of the backup protocol (docs/internals/file-formats.md). The backup asks and the member answers, a few
// megabytes at a time, so the member buffers nothing for a slow backup.

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "backup/compressed_file.h"
#include "backup/manifest.h"
#include "base/mutex.h"
#include "replication/replica.h"

namespace graft::backup {

// The member's end: one pinned version, and the log. Any thread that may wait for the disk. Must not outlive the
// replica.
class PinnedVersion {
 public:
  // kUnavailable: the member does not serve.
  static Result<PinnedVersion> pin(const replication::Replica& replica, const env::Clock& clock);

  // Safe on arbitrary input; the work for one request is bounded.
  Result<std::string> answer(std::string_view request) const;

 private:
  PinnedVersion(const replication::Replica& replica, replication::AppliedState state, env::Duration time)
      : replica_(replica), state_(std::move(state)), time_(time) {}
  class Selection;
  // The database that was last asked for alone. All requests of a backup have to see the same pages of it.
  struct Separated {
    Mutex mutex;
    storage::VersionRef version ABSL_GUARDED_BY(mutex);
  };
  storage::VersionRef without_history(graph::DatabaseNo database) const;
  Result<std::string> dispatch(ByteReader* in, const Selection& selection) const;
  std::string header(const Selection& selection) const;
  static std::string list(ByteReader* in, const Selection& selection);
  static std::string pack(ByteReader* in, const Selection& selection);
  Result<std::string> log(ByteReader* in) const;
  std::string warnings(const Selection& selection) const;

  const replication::Replica& replica_;
  replication::AppliedState state_;
  env::Duration time_;
  std::shared_ptr<Separated> separated_ = std::make_shared<Separated>();
};

// The backup's end.
class Source {
 public:
  using Ask = std::function<Result<std::string>(std::string_view request)>;  // carries it to PinnedVersion::answer
  // confirmed: just before the version was pinned, a leader confirmed that the member was up to date.
  // database: the only one to read, without the log (Manifest::one_database); empty: all.
  static Result<Source> open(Ask carry, bool confirmed, std::string_view database = {});

  const Manifest& header() const { return header_; }  // has no slices

  struct Listing {
    PageKey end;             // `until`, or an earlier key if the pages are too many for one slice
    bool unchanged = false;  // the list is the known one, and was not sent
    std::string list;
  };
  // Lists the pages of [from, until). known: the name of the range's earlier list, or empty. A known slice may grow to
  // twice the size of a new one, so that growth does not split off tiny slices.
  Result<Listing> list(const PageKey& from, const PageKey& until, const std::string& known) const;
  struct Pack {
    std::string name;  // in the repository
    std::string content;
  };
  // Fetches pages of one listing. Fails with kCorruption if the request or the answer was damaged in transit.
  Result<Pack> pack(const std::vector<ListedPage>& pages) const;
  // Some entries from `first` on, which must not be after the pinned version. None: the member has removed them.
  Result<std::vector<raft::LogEntry>> log(raft::LogIndex first) const;
  // What a backup of one database lacks, for the operator.
  Result<std::vector<std::string>> warnings() const;

 private:
  Source(Ask carry, std::string prefix) : carry_(std::move(carry)), prefix_(std::move(prefix)) {}
  Result<std::string> ask(std::string_view request) const;

  Ask carry_;
  std::string prefix_;  // of each request: selects one database
  Manifest header_;
};

}  // namespace graft::backup
