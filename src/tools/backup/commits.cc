#include "tools/backup/commits.h"

#include <algorithm>
#include <functional>
#include <map>
#include <optional>

#include <absl/strings/match.h>
#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "backup/log_entry.h"
#include "base/user_text.h"
#include "tools/backup/change_counts.h"
#include "tools/backup/restore.h"
#include "tools/formats/shell_word.h"

namespace graft::tools {
namespace {

struct ArchivedCommit {
  std::optional<env::Duration> time;  // like the user: unknown in format 1
  std::string user;                   // empty: the cluster itself
  replication::Position position;     // the position of the commit's log entry, which other commits may share
  ChangeCounts counts;

  std::string bookmark_before() const {
    return replication::Position{position.cluster, position.epoch, position.index - 1}.bookmark();
  }
};

std::string json_string(const std::string& text) {
  return nlohmann::json(text).dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

Result<env::Duration> time_option(const char* name, const std::string& text, env::Duration otherwise) {
  if (text.empty()) return otherwise;
  if (const std::optional<env::Duration> time = parse_zoned_time(text)) return *time;
  return Error{ErrorCode::kInvalidArgument,
               fmt::format("{} is '{}': give a time with its zone, such as 2026-01-31T12:00Z", name, text)};
}

class CommitPrinter {
 public:
  CommitPrinter(backup::Repository& repository, const backup::ClusterFiles& files, const CommitQuery& query)
      : repository_(repository), files_(files), query_(query) {}

  Status run() {
    GRAFT_TRY_ASSIGN(since_, time_option("--since", query_.since, env::Duration::min()));
    GRAFT_TRY_ASSIGN(until_, time_option("--until", query_.until, env::Duration::max()));
    const Status read = read_spans();
    for (const auto& [size, commit] : largest_) print(commit);
    if (read.ok() && !query_.json) print_advice();
    return read;
  }

 private:
  // A span is the log from a backup up to the next gap.
  Status read_spans() {
    std::vector<backup::Moment> backups = files_.backups;
    std::ranges::stable_sort(backups, {}, [](const backup::Moment& backup) { return backup.position.index; });
    // A day of log has thousands of files, so skip the old backups. Start two backups before since_, because a large
    // commit may have begun before the later of the two.
    const auto recent = std::ranges::find_if(backups, [this](const auto& backup) { return backup.time >= since_; });
    backups.erase(backups.begin(), recent - std::min<ptrdiff_t>(recent - backups.begin(), 2));
    raft::LogIndex read = 0;
    for (const backup::Moment& start : backups) {
      const raft::LogIndex reach = files_.reach(start.position.index);
      if (reach <= std::max(read, start.position.index) || is_past_until_) continue;
      GRAFT_TRY_ASSIGN(const backup::Manifest manifest, repository_.manifest(start));
      mark_ = manifest.mark;
      ChangeCounter::Databases databases;
      for (const backup::ListedDatabase& listed : manifest.databases)
        databases[listed.number] = {listed.name, static_cast<int64_t>(listed.nodes + listed.relationships)};
      counter_ = ChangeCounter(std::move(databases));
      GRAFT_TRY(read_archive(repository_, files_, manifest, reach, [&](const raft::LogEntry& entry) {
        return read_entry(entry, {files_.cluster, start.position.epoch, entry.index});
      }));
      read = reach;
    }
    return {};
  }

  Result<bool> read_entry(const raft::LogEntry& entry, const replication::Position& position) {
    if (backup::envelope_bytes(entry).empty()) return true;
    const Result<replication::Envelope> envelope = replication::decode_envelope(backup::envelope_bytes(entry));
    if (!envelope.ok())
      return Error{envelope.error().code, fmt::format("log entry {}: {}", entry.index, envelope.error().message)};
    if (envelope->kind != replication::PayloadKind::kChanges || !replication::fits(mark_, entry.term, *envelope))
      return true;
    mark_ = envelope->mark;
    ArchivedCommit commit{.position = position};
    if (envelope->time_us != 0) commit.time = std::chrono::microseconds(envelope->time_us);
    is_past_until_ = commit.time && std::chrono::floor<std::chrono::milliseconds>(*commit.time) > until_;
    for (size_t i = 0; i < envelope->change_sets.size() && !is_past_until_; ++i) {
      if (commit.time) commit.user = envelope->origins[i].user;
      commit.counts = counter_.count(envelope->change_sets[i], envelope->database_of(i));
      add(commit);
    }
    return !is_past_until_;
  }

  void add(const ArchivedCommit& commit) {
    if (commit.counts.size() == 0) return;
    if (commit.time && (*commit.time < since_ || (!query_.user.empty() && query_.user != commit.user))) return;
    if (!query_.database.empty() && !absl::EqualsIgnoreCase(query_.database, commit.counts.database)) return;
    if (query_.largest == 0) return print(commit);
    largest_.emplace(commit.counts.size(), commit);
    if (largest_.size() > query_.largest) largest_.erase(std::prev(largest_.end()));
  }

  void print(const ArchivedCommit& commit) {
    const std::string time = commit.time ? backup::time_text(*commit.time) : "unknown";
    const std::string user = json_string(commit.user), before = commit.bookmark_before();
    const std::string& database = commit.counts.database;
    if (query_.json) {
      fmt::print(R"({{"time":{},"user":{},"database":{},"bookmark":"{}","before":"{}",{}}})",
                 commit.time ? json_string(time) : "null", commit.time ? user : "null",
                 database.empty() ? "null" : json_string(database), commit.position.bookmark(), before,
                 commit.counts.json());
      fmt::print("\n");
      return;
    }
    constexpr std::string_view kRow = "{:<24}  {:<12}  {:<12}  {:<50}  {}\n";
    if (!example_) fmt::print(kRow, "TIME", "USER", "DATABASE", "BOOKMARK BEFORE", "CHANGES");
    const std::string name = commit.user.empty() ? "-" : user.substr(1, user.size() - 2);  // without control characters
    fmt::print(kRow, time, commit.time ? name : "unknown", database.empty() ? "-" : escape_controls(database), before,
               commit.counts.text());
    has_untimed_ = has_untimed_ || !commit.time;
    if (!example_ || commit.counts.size() > example_->counts.size()) example_ = commit;
  }

  void print_advice() const {
    const std::string location = shell_word(repository_.store().location());
    if (!example_) {
      fmt::print(
          "No such commits are archived. To archive the newest, run:\n  lgraph_backup create --archive --to {}\n",
          location);
      return;
    }
    if (has_untimed_) fmt::print("Time and user are unknown while a cluster writes format 1.\n");
    fmt::print(
        "To restore the state before the largest of these ({}):\n  lgraph_backup restore {} --to restored --at {}\n",
        example_->counts.text(), location, example_->bookmark_before());
    if (counter_.databases() < 2 || example_->counts.database.empty()) return;
    fmt::print(
        "Or only that database, into the running cluster:\n  lgraph_backup restore {} --database {} --as restored --at "
        "{}\n",
        location, shell_word(escape_controls(example_->counts.database)), example_->bookmark_before());
  }

  backup::Repository& repository_;
  const backup::ClusterFiles& files_;
  const CommitQuery& query_;
  env::Duration since_{0}, until_{0};
  replication::ChainMark mark_;
  ChangeCounter counter_;
  std::multimap<uint64_t, ArchivedCommit, std::greater<>> largest_;
  std::optional<ArchivedCommit> example_;  // the largest that was printed
  bool is_past_until_ = false, has_untimed_ = false;
};

}  // namespace

Status print_commits(backup::Repository& repository, const backup::ClusterFiles& files, const CommitQuery& query) {
  return CommitPrinter(repository, files, query).run();
}

}  // namespace graft::tools
