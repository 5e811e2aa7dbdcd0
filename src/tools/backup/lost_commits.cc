#include "tools/backup/lost_commits.h"

#include <fmt/format.h>

#include "backup/log_entry.h"
#include "backup/manifest.h"
#include "base/user_text.h"
#include "graph/access/database_records.h"
#include "replication/commit/envelope.h"
#include "tools/backup/change_counts.h"

namespace graft::tools {
namespace {

std::string lost_commit_row(const std::string& entry, const std::string& time, const std::string& user,
                            const std::string& database, const std::string& changes) {
  const auto cell = [](const std::string& text) { return text.empty() ? "-" : escape_controls(text); };
  return fmt::format("{:<10}  {:<24}  {:<12}  {:<12}  {}\n", entry, cell(time), cell(user), cell(database),
                     cell(changes));
}

// The chain marks are not checked: after an unreadable entry none would fit, and a commit too many does no harm here.
std::string lost_commit_rows(const raft::LogEntry& entry, ChangeCounter& counter) {
  if (backup::envelope_bytes(entry).empty()) return {};
  const std::string index = std::to_string(entry.index);
  const Result<replication::Envelope> envelope = replication::decode_envelope(backup::envelope_bytes(entry));
  if (!envelope.ok()) return lost_commit_row(index, "", "", "", "unreadable: " + envelope.error().message);
  const std::string time =
      envelope->time_us == 0 ? "" : backup::time_text(std::chrono::microseconds(envelope->time_us));
  std::string rows;
  for (size_t i = 0; i < envelope->change_sets.size(); ++i) {
    const ChangeCounts counts = counter.count(envelope->change_sets[i], envelope->database_of(i));
    const std::string user = envelope->origins.empty() ? "" : envelope->origins[i].user;
    if (counts.size() != 0) rows += lost_commit_row(index, time, user, counts.database, counts.text());
    else if (!user.empty())
      rows += lost_commit_row(index, time, user, counter.name_of(envelope->database_of(i)), "other changes");
  }
  return rows;
}

}  // namespace

Result<std::string> describe_lost_commits(const raft::LogFile& log, raft::LogIndex first,
                                          const graph::GraphView& checkpoint) {
  constexpr uint64_t kBatchBytes = 4 << 20;
  ChangeCounter::Databases databases;
  for (const graph::DatabaseRecord& database : graph::all_databases(checkpoint))
    databases[database.number].name = database.name;
  ChangeCounter counter(std::move(databases));
  std::string table;
  // The earlier entries name new databases, and hold the first parts of large commits.
  for (raft::LogIndex next = log.first_index(); next <= log.last_index();) {
    GRAFT_TRY_ASSIGN(const auto entries, log.entries(next, log.last_index() + 1, kBatchBytes));
    for (const raft::LogEntry& entry : entries) {
      const std::string rows = lost_commit_rows(entry, counter);
      if (entry.index >= first) table += rows;
    }
    next += entries.size();
  }
  const std::string range = fmt::format("This recovery gives up the log entries {} to {}", first, log.last_index());
  if (table.empty()) return range + ", which hold no commit.\n";
  return range + ", with these commits:\n" + lost_commit_row("ENTRY", "TIME", "USER", "DATABASE", "CHANGES") + table;
}

}  // namespace graft::tools
