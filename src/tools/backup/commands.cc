#include "tools/backup/commands.h"

#include <unistd.h>

#include <algorithm>

#include <fmt/format.h>

#include "backup/archive.h"
#include "backup/create.h"
#include "backup/lease.h"
#include "backup/maintenance.h"
#include "env/duration_text.h"
#include "tools/backup/pipe_store.h"
#include "tools/backup/restore.h"
#include "tools/client/client.h"
#include "tools/client/progress.h"

namespace graft::tools {
namespace {

void backup_warning(const std::string& text) { fmt::print(stderr, "lgraph_backup: warning: {}\n", text); }

// The one value that a backup procedure returns.
Result<graph::Value> call_backup(Client& client, std::string_view statement, graph::Map parameters,
                                 graph::ValueType type) {
  GRAFT_TRY_ASSIGN(const std::vector<graph::List> rows, client.rows(statement, std::move(parameters)));
  if (rows.size() == 1 && rows[0].size() == 1 && rows[0][0].type() == type) return rows[0][0];
  return Error{ErrorCode::kUnsupported, "unexpected answer: use the lgraph_backup of the server's version"};
}

// A member without a quorum is still worth backing up.
Result<graph::Value> begin_backup_session(Client& client) {
  Result<graph::Value> session = call_backup(client, "CALL dbms.backup.begin()", {}, graph::ValueType::kString);
  if (session.ok() || !is_retryable(session.error().code)) return session;
  session = call_backup(client, "CALL dbms.backup.begin(false)", {}, graph::ValueType::kString);
  if (session.ok())
    backup_warning("no leader confirms that this member is up to date: the backup may lack the latest writes");
  return session;
}

std::string backup_json(const backup::Manifest& manifest, const replication::Position& reach) {
  return fmt::format(R"({{"time":"{}","bookmark":"{}","nodes":{},"relationships":{},"bytes":{},"addedBytes":{},)"
                     R"("logUntil":"{}","stateSums":{:?}}})",
                     backup::time_text(manifest.moment.time), manifest.moment.position.bookmark(), manifest.nodes,
                     manifest.relationships, manifest.bytes, manifest.added_bytes, reach.bookmark(), manifest.sums);
}

// A line for each span of moments that the archived log covers.
Status print_log_spans(backup::Repository& repository, const std::vector<backup::Moment>& backups,
                       const std::vector<backup::LogRange>& segments) {
  std::string printed;
  for (const backup::Moment& start : backups) {
    backup::Moment end = start;
    end.position.index = reach_of(segments, start.position);
    if (end.position.index == start.position.index || printed == end.position.bookmark()) continue;
    printed = end.position.bookmark();
    for (auto segment = segments.rbegin(); segment != segments.rend() && end.time == start.time; ++segment) {
      if (segment->cluster != end.position.cluster || segment->last > end.position.index ||
          segment->last <= start.position.index)
        continue;
      GRAFT_TRY_ASSIGN(const std::vector<raft::LogEntry> entries, repository.entries(*segment));
      for (const raft::LogEntry& entry : entries) end.time = std::max(end.time, time_of(entry).value_or(end.time));
    }
    fmt::print("Any moment from {} to {}\n", backup::time_text(start.time), describe(end));
  }
  return {};
}

}  // namespace

Status BackupCommands::open() {
  GRAFT_TRY_ASSIGN(store_, backup::open_object_store(location_, fs_, random_));
  repository_ = std::make_unique<backup::Repository>(*store_);
  return {};
}

Result<std::vector<backup::Moment>> BackupCommands::open_backups() {
  GRAFT_TRY(open());
  GRAFT_TRY_ASSIGN(std::vector<backup::Moment> backups, repository_->backups());
  if (!backups.empty()) return backups;
  return Error{ErrorCode::kNotFound,
               fmt::format("there are no backups in {}: give what `create --to` was given. To read the output of "
                           "`create --to -`, give - and redirect standard input",
                           location_)};
}

// ---- create

Status BackupCommands::create(const CreateOptions& options) {
  if (is_pipe()) {
    if (options.archive || options.keep != 0)
      return Error{ErrorCode::kInvalidArgument,
                   "a pipe takes one full backup: --archive and --keep need a directory or S3"};
    if (isatty(STDOUT_FILENO) != 0)
      return Error{ErrorCode::kInvalidArgument, "standard output is a terminal: redirect it"};
    store_ = std::make_unique<PipeStore>(stdout);
    repository_ = std::make_unique<backup::Repository>(*store_);
  } else {
    GRAFT_TRY(open());
  }
  GRAFT_TRY_ASSIGN(Client client, Client::connect(options.target, Client::Mode::kRead));
  const env::Duration begun = clock_.monotonic();
  GRAFT_TRY_ASSIGN(const graph::Value session, begin_backup_session(client));
  const auto ask = [&](std::string_view request) -> Result<std::string> {
    graph::Map parameters{{"request", graph::Value::bytes(request)}, {"session", session}};
    const auto answer = call_backup(client, "CALL dbms.backup.read($session, $request)", std::move(parameters),
                                    graph::ValueType::kBytes);
    if (!answer.ok()) return answer.error();
    return std::string(answer->as_bytes());
  };
  const Result<backup::Manifest> made = copy_from(ask, options);
  static_cast<void>(client.run("CALL dbms.backup.end($session)", {{"session", session}}));  // otherwise it expires
  if (!made.ok()) return made.error();
  fmt::print(is_pipe() ? stderr : stdout, "Backed up {}\n{}, {}, {}; wrote {} in {}\n", describe(made->moment),
             counted(made->nodes, "node"), counted(made->relationships, "relationship"), bytes_text(made->bytes),
             bytes_text(made->added_bytes), env::duration_text(clock_.monotonic() - begun));
  return options.keep == 0 ? Status() : prune(made->moment.position.cluster, options.keep);
}

Result<backup::Manifest> BackupCommands::copy_from(const backup::Source::Ask& ask, const CreateOptions& options) {
  GRAFT_TRY_ASSIGN(const backup::Source source, backup::Source::open(ask));
  if (options.archive) GRAFT_TRY(archive(source));
  backup::Lease lease(*store_, backup::Lease::Kind::kBackup, clock_, random_);
  if (!is_pipe()) GRAFT_TRY(lease.acquire());
  Progress progress("backup", Progress::Unit::kBytes, source.header().bytes);
  return create_backup(source, *repository_, options.full, [&](uint64_t bytes, uint64_t) {
    progress.advance(bytes);
    return is_pipe() ? Status() : lease.renew();
  });
}

Status BackupCommands::archive(const backup::Source& source) {
  GRAFT_TRY_ASSIGN(const raft::LogIndex end, archive_end(*repository_, source.header().moment.position.cluster));
  if (end == 0) return {};  // the archive begins with this backup
  GRAFT_TRY_ASSIGN(const std::optional<backup::LogRange> gap, archive_log(source, *repository_, end));
  if (gap) {
    backup_warning(describe_gap(*gap) +
                   ", as the member no longer has them. The backups themselves are whole. Back up more often, or raise "
                   "the servers' backup_log_keep_mb");
  }
  return {};
}

Status BackupCommands::prune(const std::string& cluster, size_t keep) {
  const Result<size_t> removed =
      backup::prune(*repository_, cluster, keep, clock_, random_, [](uint64_t, uint64_t) { return Status(); });
  if (removed.ok()) {
    if (*removed > 0) fmt::print("Old backups removed: {}\n", *removed);
    return {};
  }
  Error error{removed.error().code, "old backups were not removed: " + removed.error().message};
  if (error.code != ErrorCode::kConflict) return error;
  backup_warning(error.message);
  return {};
}

// ---- list, verify, restore

Status BackupCommands::list(bool as_json) {
  GRAFT_TRY_ASSIGN(const std::vector<backup::Moment> backups, open_backups());
  GRAFT_TRY_ASSIGN(const std::vector<backup::LogRange> segments, repository_->segments());
  constexpr std::string_view kRow = "{:<24} {:>11} {:>14} {:>9} {:>9}  {}\n";
  if (!as_json) fmt::print(kRow, "TIME", "NODES", "RELATIONSHIPS", "SIZE", "WRITTEN", "BOOKMARK");
  for (const backup::Moment& moment : backups) {
    const Result<backup::Manifest> manifest = repository_->manifest(moment);
    const replication::Position& at = moment.position;
    if (!manifest.ok()) {
      backup_warning(manifest.error().message);
    } else if (as_json) {
      fmt::print("{}\n", backup_json(*manifest, {at.cluster, at.epoch, reach_of(segments, at)}));
    } else {
      fmt::print(kRow, backup::time_text(moment.time), count_text(manifest->nodes), count_text(manifest->relationships),
                 bytes_text(manifest->bytes), bytes_text(manifest->added_bytes), at.bookmark());
    }
  }
  for (const backup::LogRange& gap : find_gaps(backups, segments)) backup_warning(describe_gap(gap));
  return as_json ? Status() : print_log_spans(*repository_, backups, segments);
}

Status BackupCommands::verify() {
  if (is_pipe()) {
    const auto ignore = [](const backup::PageKey&, storage::PageView) { return Status(); };
    GRAFT_TRY_ASSIGN(const backup::Manifest manifest, PipeStore(stdin).read_backup(ignore));
    fmt::print("No problems in the backup of {}\n", describe(manifest.moment));
    return {};
  }
  GRAFT_TRY_ASSIGN(const std::vector<backup::Moment> backups, open_backups());
  auto progress = std::make_unique<Progress>("verify", Progress::Unit::kBytes, 0);
  const auto advance = [&](uint64_t bytes, uint64_t total) {
    progress->set_total(total);
    progress->advance(bytes);
    return Status();
  };
  GRAFT_TRY_ASSIGN(const std::vector<std::string> problems, backup::verify(*repository_, backups, advance));
  progress = nullptr;
  if (!problems.empty()) {
    return Error{
        ErrorCode::kCorruption,
        fmt::format(
            "the repository has problems:\n  {}\n`create --full` takes a backup that depends on none of these files.",
            fmt::join(problems, "\n  "))};
  }
  fmt::print("No problems in {} backup{}\n", backups.size(), backups.size() == 1 ? "" : "s");
  return {};
}

Status BackupCommands::restore(const std::string& directory, const std::string& at) {
  GRAFT_TRY_ASSIGN(const RestoreTarget target, parse_restore_target(at));
  if (is_pipe() && !at.empty()) return Error{ErrorCode::kInvalidArgument, "a pipe holds one moment: leave out --at"};
  GRAFT_TRY_ASSIGN(auto seed, replication::SeedWriter::create(fs_, directory));
  SeedBuilder builder(std::move(seed));
  if (is_pipe()) {
    GRAFT_TRY_ASSIGN(const auto manifest,
                     PipeStore(stdin).read_backup(std::bind_front(&SeedBuilder::add_page, &builder)));
    GRAFT_TRY(builder.end_pages(manifest));
  } else {
    GRAFT_TRY_ASSIGN(const std::vector<backup::Moment> backups, open_backups());
    const auto is_foreign = [&](const backup::Moment& other) {
      return other.position.cluster != backups.back().position.cluster;
    };
    if (!target.position && std::ranges::any_of(backups, is_foreign))
      backup_warning(
          "the repository has backups of several clusters, and the latest backup decides; --at BOOKMARK chooses "
          "another");
    GRAFT_TRY(restore_moment(*repository_, backups, target, builder));
  }
  GRAFT_TRY_ASSIGN(const SeedContent content, builder.finish(false));
  fmt::print(
      "Restored {}\n{}, {} in {}\n"
      "Start a server on this directory. For a cluster, first give each founder a copy of it.\n",
      describe(content.moment), counted(content.nodes, "node"), counted(content.relationships, "relationship"),
      directory);
  return {};
}

}  // namespace graft::tools
