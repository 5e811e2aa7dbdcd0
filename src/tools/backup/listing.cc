#include "tools/backup/listing.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/readable_bytes.h"
#include "base/user_text.h"
#include "tables/progress.h"

namespace graft::tools {
namespace {

constexpr std::string_view kBackupRow = "{:<24} {:>11} {:>14} {:>10} {:>10}  {:<50}  {}{}\n";

std::string databases_text(const backup::Manifest& manifest) {
  constexpr size_t kShown = 3;
  std::vector<std::string> names;
  for (const backup::ListedDatabase& database : manifest.databases) {
    if (names.size() < kShown) names.push_back(escape_controls(database.name));
  }
  const size_t more = manifest.databases.size() - names.size();
  return fmt::format("{}{}{}", manifest.one_database != 0 ? "only " : "", fmt::join(names, ", "),
                     more == 0 ? "" : " and " + count_text(more) + " more");
}

// Names need no escapes.
std::string databases_json(const backup::Manifest& manifest) {
  std::vector<std::string> objects;
  objects.reserve(manifest.databases.size());
  for (const backup::ListedDatabase& database : manifest.databases) {
    objects.push_back(fmt::format(R"({{"name":"{}","nodes":{},"relationships":{}}})", database.name, database.nodes,
                                  database.relationships));
  }
  return fmt::format("[{}]", fmt::join(objects, ","));
}

// Returns false if the backup lacks the database.
bool narrow_listing(const std::string& database, backup::Manifest* manifest) {
  const backup::ListedDatabase* found = manifest->find_database(database);
  if (found == nullptr) return false;
  manifest->nodes = found->nodes;
  manifest->relationships = found->relationships;
  manifest->databases = {*found};
  return true;
}

void print_backup(const backup::Manifest& manifest, const replication::Position& reach, bool as_json) {
  const std::string time = backup::time_text(manifest.moment.time), bookmark = manifest.moment.position.bookmark();
  if (as_json) {
    fmt::print(R"({{"time":"{}","bookmark":"{}","nodes":{},"relationships":{},"bytes":{},"addedBytes":{},)"
               R"("logUntil":"{}","stateSums":{:?},"cluster":"{}","confirmed":{},)"
               R"("oneDatabase":{},"databases":{}}})"
               "\n",
               time, bookmark, manifest.nodes, manifest.relationships, manifest.bytes, manifest.added_bytes,
               reach.bookmark(), manifest.sums, reach.cluster, manifest.unconfirmed == 0, manifest.one_database != 0,
               databases_json(manifest));
  } else {
    fmt::print(kBackupRow, time, count_text(manifest.nodes), count_text(manifest.relationships),
               readable_bytes(manifest.bytes), readable_bytes(manifest.added_bytes), bookmark, databases_text(manifest),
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
                                       const std::string& database, bool as_json) {
  std::vector<std::string> warnings;
  std::vector<LogSpan> spans;
  std::set<std::pair<raft::LogIndex, bool>> span_ends;
  if (!as_json)
    fmt::print(kBackupRow, "TIME", "NODES", "RELATIONSHIPS", "SIZE", "WRITTEN", "BOOKMARK", "DATABASES", "");
  for (const backup::Moment& moment : files.backups) {
    Result<backup::Manifest> manifest = repository.manifest(moment);
    if (!manifest.ok()) {
      warnings.push_back(manifest.error().message);
      continue;
    }
    if (!database.empty() && !narrow_listing(database, &*manifest)) continue;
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
