#include "tools/backup/listing.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "tools/client/progress.h"

namespace graft::tools {
namespace {

constexpr std::string_view kBackupRow = "{:<24} {:>11} {:>14} {:>9} {:>9}  {}{}\n";

void print_backup(const backup::Manifest& manifest, const replication::Position& reach, bool as_json) {
  const std::string time = backup::time_text(manifest.moment.time), bookmark = manifest.moment.position.bookmark();
  if (as_json) {
    fmt::print(R"({{"time":"{}","bookmark":"{}","nodes":{},"relationships":{},"bytes":{},"addedBytes":{},)"
               R"("logUntil":"{}","stateSums":{:?},"cluster":"{}","confirmed":{}}})"
               "\n",
               time, bookmark, manifest.nodes, manifest.relationships, manifest.bytes, manifest.added_bytes,
               reach.bookmark(), manifest.sums, reach.cluster, manifest.unconfirmed == 0);
  } else {
    fmt::print(kBackupRow, time, count_text(manifest.nodes), count_text(manifest.relationships),
               bytes_text(manifest.bytes), bytes_text(manifest.added_bytes), bookmark,
               manifest.unconfirmed == 0 ? "" : "  (its member may have been behind)");
  }
}

// The moments from a backup up to the end of the log after it.
struct LogSpan {
  backup::Moment start;
  replication::Position end;
  bool has_times = false;
};

// The newest segments may hold only Raft's own entries, which have no time.
Result<env::Duration> end_time(backup::Repository& repository, const backup::ClusterFiles& files, const LogSpan& span) {
  for (auto segment = files.segments.rbegin(); segment != files.segments.rend(); ++segment) {
    if (segment->last > span.end.index || segment->last <= span.start.position.index) continue;
    GRAFT_TRY_ASSIGN(const std::optional<env::Duration> time, archived_time(repository, files, segment->last));
    if (time) return std::max(*time, span.start.time);
  }
  return span.start.time;
}

Status print_span(backup::Repository& repository, const backup::ClusterFiles& files, const LogSpan& span) {
  if (!span.has_times) {
    fmt::print("Any bookmark from {} to {}; commits in format 1 have no times\n", span.start.position.bookmark(),
               span.end.bookmark());
    return {};
  }
  GRAFT_TRY_ASSIGN(const env::Duration time, end_time(repository, files, span));
  fmt::print("Any moment from {} to {}\n", backup::time_text(span.start.time), backup::describe({time, span.end}));
  return {};
}

}  // namespace

std::vector<std::string> print_backups(backup::Repository& repository, const backup::ClusterFiles& files,
                                       bool as_json) {
  std::vector<std::string> warnings;
  std::vector<LogSpan> spans;
  std::set<std::pair<raft::LogIndex, bool>> span_ends;
  if (!as_json) fmt::print(kBackupRow, "TIME", "NODES", "RELATIONSHIPS", "SIZE", "WRITTEN", "BOOKMARK", "");
  for (const backup::Moment& moment : files.backups) {
    const Result<backup::Manifest> manifest = repository.manifest(moment);
    if (!manifest.ok()) {
      warnings.push_back(manifest.error().message);
      continue;
    }
    const replication::Position& at = moment.position;
    const LogSpan span{
        moment, {at.cluster, at.epoch, files.reach(at.index)}, manifest->format > replication::kOldestFormat};
    print_backup(*manifest, span.end, as_json);
    if (!as_json && span.end.index > at.index && span_ends.emplace(span.end.index, span.has_times).second)
      spans.push_back(span);
  }
  for (const LogSpan& span : spans) {
    if (const Status printed = print_span(repository, files, span); !printed.ok())
      warnings.push_back(printed.error().message);
  }
  for (const backup::LogRange& gap : files.gaps()) warnings.push_back(describe_gap(gap));
  return warnings;
}

}  // namespace graft::tools
