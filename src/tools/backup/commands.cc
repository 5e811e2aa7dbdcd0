#include "tools/backup/commands.h"

#include <unistd.h>

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "backup/create.h"
#include "backup/history_check.h"
#include "backup/lease.h"
#include "backup/maintenance.h"
#include "env/duration_text.h"
#include "tools/backup/listing.h"
#include "tools/backup/pipe_store.h"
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

struct BackupSession {
  graph::Value id;
  bool confirmed = false;  // see Source::open
};

// A member without a quorum is still worth backing up.
Result<BackupSession> begin_backup_session(Client& client) {
  const Result<graph::Value> confirmed = call_backup(client, "CALL dbms.backup.begin()", {}, graph::ValueType::kString);
  if (confirmed.ok()) return BackupSession{*confirmed, true};
  if (!is_retryable(confirmed.error().code)) return confirmed.error();
  GRAFT_TRY_ASSIGN(const graph::Value id,
                   call_backup(client, "CALL dbms.backup.begin(false)", {}, graph::ValueType::kString));
  backup_warning("no leader confirms that this member is up to date: the backup may lack the latest writes");
  return BackupSession{id, false};
}

bool has_no_backup(const backup::ClusterFiles& files) { return files.backups.empty(); }

// A line for each, with what tells production from a drill.
std::string cluster_choices(backup::Repository& repository, const std::vector<backup::ClusterFiles>& clusters) {
  std::string lines;
  for (const backup::ClusterFiles& files : clusters) {
    if (has_no_backup(files)) continue;
    lines += fmt::format("\n  --cluster {}  {} from {} to {}", files.cluster, counted(files.backups.size(), "backup"),
                         backup::time_text(files.backups.front().time), backup::time_text(files.backups.back().time));
    if (const Result<backup::Manifest> newest = repository.manifest(files.backups.back()); newest.ok())
      lines += ", the last with " + counted(newest->nodes, "node");
  }
  return lines;
}

}  // namespace

Status BackupCommands::open() {
  GRAFT_TRY_ASSIGN(store_, backup::open_object_store(location_, fs_, random_, {.on_delay = backup_warning}));
  repository_ = std::make_unique<backup::Repository>(*store_);
  return {};
}

Result<std::vector<backup::ClusterFiles>> BackupCommands::open_clusters() {
  GRAFT_TRY(open());
  GRAFT_TRY_ASSIGN(std::vector<backup::ClusterFiles> clusters, list_clusters(*repository_));
  if (std::ranges::all_of(clusters, has_no_backup)) {
    return Error{ErrorCode::kNotFound,
                 fmt::format("there are no backups in {}: give what `create --to` was given. To read the output of "
                             "`create --to -`, give - and redirect standard input",
                             location_)};
  }
  if (cluster_.empty()) return clusters;
  std::vector<backup::ClusterFiles> named;
  for (const backup::ClusterFiles& files : clusters) {
    if (!has_no_backup(files) && files.cluster.starts_with(cluster_)) named.push_back(files);
  }
  if (named.size() == 1) return named;
  return Error{ErrorCode::kNotFound,
               fmt::format("--cluster {} names {} of the clusters in {}. Give one of these:{}", cluster_,
                           named.empty() ? "none" : "several", location_, cluster_choices(*repository_, clusters))};
}

Result<backup::ClusterFiles> BackupCommands::open_cluster(const std::optional<replication::Position>& bookmark) {
  GRAFT_TRY_ASSIGN(std::vector<backup::ClusterFiles> clusters, open_clusters());
  std::erase_if(clusters, has_no_backup);
  if (bookmark) {
    if (backup::ClusterFiles files = files_of(clusters, bookmark->cluster); !has_no_backup(files)) return files;
    if (!bookmark->cluster.starts_with(cluster_))
      return Error{ErrorCode::kInvalidArgument, "the bookmark is of another cluster than --cluster: leave out one"};
    return Error{ErrorCode::kNotFound,
                 fmt::format("the bookmark is of cluster {}, and {} has no backup of that "
                             "cluster. It has these:{}",
                             bookmark->cluster, location_, cluster_choices(*repository_, clusters))};
  }
  if (clusters.size() == 1) return std::move(clusters.front());
  return Error{ErrorCode::kInvalidArgument,
               fmt::format("{} has backups of several clusters (each restore founds a new one). Name one:{}", location_,
                           cluster_choices(*repository_, clusters))};
}

Result<backup::Manifest> BackupCommands::read_pipe(const backup::PageVisitor& visit) const {
  GRAFT_TRY_ASSIGN(backup::Manifest manifest, PipeStore(stdin).read_backup(visit));
  if (manifest.moment.position.cluster.starts_with(cluster_)) return manifest;
  return Error{ErrorCode::kNotFound, fmt::format("the input is a backup of cluster {}, not of {}",
                                                 manifest.moment.position.cluster, cluster_)};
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
  // Before the session, so that an up-to-date member has everything that is listed.
  GRAFT_TRY_ASSIGN(const std::vector<backup::ClusterFiles> clusters, list_clusters(*repository_));
  GRAFT_TRY_ASSIGN(const BackupSession session, begin_backup_session(client));
  const auto ask = [&](std::string_view request) -> Result<std::string> {
    graph::Map parameters{{"request", graph::Value::bytes(request)}, {"session", session.id}};
    const auto answer = call_backup(client, "CALL dbms.backup.read($session, $request)", std::move(parameters),
                                    graph::ValueType::kBytes);
    if (!answer.ok()) return answer.error();
    return std::string(answer->as_bytes());
  };
  const Result<backup::Source> source = backup::Source::open(ask, session.confirmed);
  const Result<backup::Manifest> made = source.ok() ? copy_from(*source, clusters, options) : source.error();
  static_cast<void>(client.run("CALL dbms.backup.end($session)", {{"session", session.id}}));  // otherwise it expires
  if (!made.ok()) return made.error();
  fmt::print(is_pipe() ? stderr : stdout, "Backed up {}\n{}, {}, {}; wrote {} in {}\n", describe(made->moment),
             counted(made->nodes, "node"), counted(made->relationships, "relationship"), bytes_text(made->bytes),
             bytes_text(made->added_bytes), env::duration_text(clock_.monotonic() - begun));
  return options.keep == 0 ? Status() : prune(made->moment.position.cluster, options.keep);
}

Result<backup::Manifest> BackupCommands::copy_from(const backup::Source& source,
                                                   const std::vector<backup::ClusterFiles>& clusters,
                                                   const CreateOptions& options) {
  const backup::ClusterFiles files = files_of(clusters, source.header().moment.position.cluster);
  GRAFT_TRY(check_same_history(source, *repository_, files));
  if (options.archive) GRAFT_TRY(archive(source, files.end()));
  backup::Lease lease(*store_, backup::Lease::Kind::kBackup, clock_, random_);
  if (!is_pipe()) GRAFT_TRY(lease.acquire());
  Progress progress("backup", Progress::Unit::kBytes, source.header().bytes);
  return create_backup(source, *repository_, options.full, [&](uint64_t bytes, uint64_t) {
    progress.advance(bytes);
    return is_pipe() ? Status() : lease.renew();
  });
}

Status BackupCommands::archive(const backup::Source& source, raft::LogIndex end) {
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

// ---- list, commits, verify, restore

Status BackupCommands::list(bool as_json) {
  GRAFT_TRY_ASSIGN(std::vector<backup::ClusterFiles> clusters, open_clusters());
  std::erase_if(clusters, has_no_backup);
  const bool several = clusters.size() > 1;
  for (const backup::ClusterFiles& files : clusters) {
    if (several && !as_json) fmt::print("{}Cluster {}\n", &files == &clusters.front() ? "" : "\n", files.cluster);
    for (const std::string& warning : print_backups(*repository_, files, as_json)) backup_warning(warning);
  }
  if (several) backup_warning("the repository has backups of several clusters: name one with --cluster to restore it");
  return {};
}

Status BackupCommands::commits(const CommitQuery& query) {
  GRAFT_TRY_ASSIGN(const backup::ClusterFiles files, open_cluster(std::nullopt));
  for (const backup::LogRange& gap : files.gaps()) backup_warning(describe_gap(gap));
  if (const raft::LogIndex furthest = files.furthest_backup()->position.index; std::ranges::any_of(
          files.backups, [&](const auto& backup) { return files.reach(backup.position.index) < furthest; }))
    backup_warning("not all commits between the backups are archived: `list` shows the spans that are");
  return print_commits(*repository_, files, query);
}

Status BackupCommands::verify() {
  if (is_pipe()) {
    const auto ignore = [](const backup::PageKey&, storage::PageView) { return Status(); };
    GRAFT_TRY_ASSIGN(const backup::Manifest manifest, read_pipe(ignore));
    fmt::print("No problems in the backup of {}\n", describe(manifest.moment));
    return {};
  }
  GRAFT_TRY_ASSIGN(const std::vector<backup::ClusterFiles> clusters, open_clusters());
  std::string report;
  for (const backup::ClusterFiles& files : clusters) {
    Progress progress("verify", Progress::Unit::kBytes, 0);
    const auto advance = [&](uint64_t bytes, uint64_t total) {
      progress.set_total(total);
      progress.advance(bytes);
      return Status();
    };
    GRAFT_TRY_ASSIGN(const std::vector<std::string> problems, backup::verify(*repository_, files, advance));
    for (const std::string& problem : problems)
      report += fmt::format("  {}{}\n", clusters.size() == 1 ? "" : "cluster " + files.cluster + ": ", problem);
  }
  if (!report.empty()) {
    return Error{ErrorCode::kCorruption, "the repository has problems:\n" + report +
                                             "`create --full` takes a backup that depends on none of these files."};
  }
  for (const backup::ClusterFiles& files : clusters) {
    fmt::print("No problems in {}{}\n", counted(files.backups.size(), "backup"),
               clusters.size() == 1 ? "" : " of cluster " + files.cluster);
  }
  return {};
}

// Returns the backup that it began with.
Result<backup::Manifest> BackupCommands::restore_into(SeedBuilder& builder, const RestoreTarget& target) {
  if (!is_pipe()) {
    GRAFT_TRY_ASSIGN(const backup::ClusterFiles files, open_cluster(target.position));
    return restore_moment(*repository_, files, target, builder);
  }
  GRAFT_TRY_ASSIGN(backup::Manifest manifest, read_pipe(std::bind_front(&SeedBuilder::add_page, &builder)));
  GRAFT_TRY(builder.end_pages(manifest));
  return manifest;
}

Status BackupCommands::restore(const std::string& directory, const std::string& at) {
  GRAFT_TRY_ASSIGN(const RestoreTarget target, parse_restore_target(at));
  if (is_pipe() && !at.empty()) return Error{ErrorCode::kInvalidArgument, "a pipe holds one moment: leave out --at"};
  GRAFT_TRY_ASSIGN(auto seed, replication::SeedWriter::create(fs_, directory));
  SeedBuilder builder(std::move(seed));
  GRAFT_TRY_ASSIGN(const backup::Manifest base, restore_into(builder, target));
  GRAFT_TRY_ASSIGN(const SeedContent content, builder.finish(false));
  if (base.unconfirmed != 0 && base.moment.position.index == content.moment.position.index)
    backup_warning("this backup is of a member that had no leader: its state may be older than its time");
  fmt::print(
      "Restored {}{}\n{}, {} in {}\n"
      "Start a server on this directory. For a cluster, first give each founder a copy of it.\n",
      content.has_time ? "" : "an unknown time after ", describe(content.moment), counted(content.nodes, "node"),
      counted(content.relationships, "relationship"), directory);
  return {};
}

}  // namespace graft::tools
