#include "tools/backup/commands.h"

#include <unistd.h>

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "backup/create.h"
#include "backup/encrypted_store.h"
#include "backup/history_check.h"
#include "backup/lease.h"
#include "backup/maintenance.h"
#include "base/readable_bytes.h"
#include "env/duration_text.h"
#include "env/posix/temporary.h"
#include "env/posix/thread_runner.h"
#include "graph/access/denials.h"
#include "graph/write/maintenance/expiry.h"
#include "graph/write/stored_progress.h"
#include "tables/progress.h"
#include "tools/backup/database_restore.h"
#include "tools/backup/listing.h"
#include "tools/backup/pipe_store.h"
#include "tools/client/client.h"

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

bool has_no_backup(const backup::ClusterFiles& files) { return files.backups.empty(); }

// The name of the database, if these are backups of only one; otherwise empty.
std::string only_database(backup::Repository& repository, const backup::ClusterFiles& files) {
  for (const backup::Moment& moment : files.backups) {
    if (const Result<backup::Manifest> manifest = repository.manifest(moment); manifest.ok())
      return manifest->one_database != 0 ? manifest->databases.front().name : "";
  }
  return "";
}

// Leaves out the backups of single databases other than `database`, unless there is nothing else.
void drop_other_databases(backup::Repository& repository, const std::string& database,
                          std::vector<backup::ClusterFiles>* clusters) {
  std::vector<backup::ClusterFiles> kept;
  for (const backup::ClusterFiles& files : *clusters) {
    const std::string only = only_database(repository, files);
    if (only.empty() || graph::database_key(only) == graph::database_key(database)) kept.push_back(files);
  }
  if (!kept.empty()) *clusters = std::move(kept);
}

Error not_in_backup(const std::string& database, const std::vector<std::string>& names) {
  constexpr size_t kShown = 20;
  return {ErrorCode::kDatabaseNotFound,
          fmt::format("at that moment the backup has no database '{}', but: {}{}. `list --database` and `commits "
                      "--database` show when it existed: give such a moment as --at",
                      database, fmt::join(std::span(names).first(std::min(names.size(), kShown)), ", "),
                      names.size() > kShown ? " ..." : "")};
}

// version: what was restored from `base`.
Result<graph::DatabaseRecord> database_in_backup(const backup::Manifest& base, const storage::VersionRef& version,
                                                 const std::string& name) {
  const graph::GraphView view(version);
  std::optional<graph::DatabaseRecord> database;
  if (base.one_database == 0) database = graph::find_database(view, name);
  else if (base.find_database(name) != nullptr) database = graph::database_by_number(view, 0);
  if (database && database->copying)
    return Error{ErrorCode::kNotFound, "at that moment '" + name + "' was an unfinished copy: give another as --at"};
  if (database) GRAFT_TRY(graph::check_has_graph(*database));
  if (database) return *database;
  if (base.one_database != 0) return not_in_backup(name, {base.databases.front().name});
  std::vector<std::string> names;
  for (const graph::DatabaseRecord& other : graph::all_databases(view)) names.push_back(other.name);
  return not_in_backup(name, names);
}

// A name that is an alias, in the backup or in the cluster, may have moved in between.
Status check_same_database(const std::string& given, const std::string& in_backup, const std::string& in_cluster) {
  if (in_cluster.empty() || graph::database_key(in_backup) == graph::database_key(in_cluster)) return {};
  return Error{ErrorCode::kInvalidArgument,
               fmt::format("'{0}' is the database '{1}' in the backup, but '{2}' in the cluster. Say which to replace: "
                           "--as {1} or --as {2}",
                           given, in_backup, in_cluster)};
}

Error needs_running_cluster() {
  return {
      ErrorCode::kInvalidArgument,
      "a data directory gets all databases of this backup: leave out --database; or leave out --to, to restore that "
      "database into a running cluster"};
}

std::string restored_moment(const SeedContent& content) {
  return (content.has_time ? "" : "an unknown time after ") + describe(content.moment);
}

// A line for each, with what tells production from a drill.
std::string cluster_choices(backup::Repository& repository, const std::vector<backup::ClusterFiles>& clusters) {
  std::string lines;
  for (const backup::ClusterFiles& files : clusters) {
    if (has_no_backup(files)) continue;
    lines += fmt::format("\n  --cluster {}  {} from {} to {}", files.cluster, counted(files.backups.size(), "backup"),
                         backup::time_text(files.backups.front().time), backup::time_text(files.backups.back().time));
    if (const Result<backup::Manifest> newest = repository.manifest(files.backups.back()); newest.ok())
      lines += ", the last with " + counted(newest->nodes, "node");
    if (const std::string only = only_database(repository, files); !only.empty())
      lines += "; only the database " + only;
  }
  return lines;
}

void print_paused_statements(const std::string& database) {
  fmt::print(
      "Jobs and `after` triggers are paused in {}. Resume each with apoc.periodic.resume or apoc.trigger.start.\n",
      database);
}

void print_paused_expiry(const std::string& database) {
  fmt::print(
      "Expiry is paused in {0}, so that its old data stays. To resume it: ALTER DATABASE `{0}` SET OPTION expiry "
      "'ON'\n",
      database);
}

// A backup of one database has no system records, so its manifest has the lineage.
graph::Lineage lineage_in_backup(const backup::Manifest& manifest, const storage::VersionRef& version,
                                 graph::DatabaseNo database) {
  if (manifest.one_database == 0) return graph::origin_of(graph::GraphView(version), database).lineage;
  graph::Lineage lineage(manifest.databases.front().name);
  if (manifest.lineage.empty()) lineage.add(graph::Lineage::kUnrecorded);
  for (const std::string& name : manifest.lineage) lineage.add(name);
  return lineage;
}

}  // namespace

Status BackupCommands::open() {
  GRAFT_TRY_ASSIGN(auto files, backup::open_object_store(location_, fs_, random_, {.on_delay = backup_warning}));
  GRAFT_TRY_ASSIGN(store_, with_encryption(std::move(files), fs_, key_file_, random_));
  repository_ = std::make_unique<backup::Repository>(*store_);
  return {};
}

Status BackupCommands::open_pipe() {
  GRAFT_TRY_ASSIGN(const std::optional<backup::Passphrase> passphrase, backup::read_passphrase(fs_, key_file_));
  store_ = std::make_unique<PipeStore>(stdout);
  if (passphrase) {
    backup::RepositoryKey key = backup::RepositoryKey::generate(random_);
    GRAFT_TRY(add_key(*store_, key, *passphrase, random_));
    store_ = with_encryption(std::move(store_), std::move(key), random_);
  }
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

Result<backup::ClusterFiles> BackupCommands::open_cluster(const std::optional<replication::Position>& bookmark,
                                                          const std::string& database) {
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
  drop_other_databases(*repository_, database, &clusters);
  if (clusters.size() == 1) return std::move(clusters.front());
  return Error{ErrorCode::kInvalidArgument,
               fmt::format("{} has backups of several clusters (each restore founds a new one). Name one:{}", location_,
                           cluster_choices(*repository_, clusters))};
}

Result<backup::Manifest> BackupCommands::read_pipe(const backup::PageVisitor& visit) {
  if (key_file_ == "/dev/stdin" || key_file_ == "/dev/fd/0") {
    return Error{ErrorCode::kInvalidArgument,
                 "standard input cannot carry both the backup and the key: give --key-file <(COMMAND)"};
  }
  GRAFT_TRY_ASSIGN(const std::optional<backup::Passphrase> passphrase, backup::read_passphrase(fs_, key_file_));
  GRAFT_TRY_ASSIGN(backup::Manifest manifest, PipeStore(stdin).read_backup(passphrase, visit));
  if (manifest.moment.position.cluster.starts_with(cluster_)) return manifest;
  return Error{ErrorCode::kNotFound, fmt::format("the input is a backup of cluster {}, not of {}",
                                                 manifest.moment.position.cluster, cluster_)};
}

// ---- create

Status BackupCommands::create(const CreateOptions& options) {
  if (options.archive && !options.only.empty()) {
    return Error{ErrorCode::kInvalidArgument,
                 "the log has the commits of all databases, so a backup of one cannot archive it: leave out --archive"};
  }
  if (is_pipe()) {
    if (options.archive || options.keep != 0)
      return Error{ErrorCode::kInvalidArgument,
                   "a pipe takes one full backup: --archive and --keep need a directory or S3"};
    if (isatty(STDOUT_FILENO) != 0)
      return Error{ErrorCode::kInvalidArgument, "standard output is a terminal: redirect it"};
    GRAFT_TRY(open_pipe());
  } else {
    GRAFT_TRY(open());
  }
  // Before the connection, so that an up-to-date member has everything that is listed.
  GRAFT_TRY_ASSIGN(const std::vector<backup::ClusterFiles> clusters, list_clusters(*repository_));
  GRAFT_TRY_ASSIGN(Client client, Client::connect(options.target, Client::Mode::kRead));
  const env::Duration begun = clock_.monotonic();
  // This procedure pins the member's newest state, whatever the client's bookmark, so it has to confirm that itself.
  graph::Value session;
  GRAFT_TRY(client.on_any_member([&]() -> Status {
    GRAFT_TRY_ASSIGN(session,
                     call_backup(client, "CALL dbms.backup.begin($confirm)",
                                 {{"confirm", graph::Value::boolean(!client.is_stale())}}, graph::ValueType::kString));
    return {};
  }));
  const auto ask = [&](std::string_view request) -> Result<std::string> {
    graph::Map parameters{{"request", graph::Value::bytes(request)}, {"session", session}};
    const auto answer = call_backup(client, "CALL dbms.backup.read($session, $request)", std::move(parameters),
                                    graph::ValueType::kBytes);
    if (!answer.ok()) return answer.error();
    return std::string(answer->as_bytes());
  };
  const Result<backup::Source> source = backup::Source::open(ask, !client.is_stale(), options.only);
  const Result<backup::Manifest> made = source.ok() ? copy_from(*source, clusters, options) : source.error();
  if (made.ok() && made->one_database != 0) {
    if (const auto warnings = source->warnings(); warnings.ok()) std::ranges::for_each(*warnings, backup_warning);
  }
  static_cast<void>(client.run("CALL dbms.backup.end($session)", {{"session", session}}));  // otherwise it expires
  if (!made.ok()) return made.error();
  fmt::print(is_pipe() ? stderr : stdout, "Backed up {}{}\n{}, {}{}, {}; wrote {} in {}\n",
             made->one_database != 0 ? "the database " + made->databases.front().name + " at " : "",
             describe(made->moment), counted(made->nodes, "node"), counted(made->relationships, "relationship"),
             made->databases.size() > 1 ? " in " + counted(made->databases.size(), "database") : "",
             readable_bytes(made->bytes), readable_bytes(made->added_bytes),
             env::duration_text(clock_.monotonic() - begun));
  if (options.keep == 0) return {};
  const backup::ClusterFiles earlier = files_of(clusters, made->moment.position.cluster);
  if (const backup::Moment* furthest = earlier.furthest_backup();
      furthest != nullptr && furthest->position.index > made->moment.position.index) {
    backup_warning(fmt::format("no backup was removed, because the backup {} has later writes than this one",
                               describe(*furthest)));
    return {};
  }
  return prune(made->moment.position.cluster, options.keep);
}

Result<backup::Manifest> BackupCommands::copy_from(const backup::Source& source,
                                                   const std::vector<backup::ClusterFiles>& clusters,
                                                   const CreateOptions& options) {
  const backup::ClusterFiles files = files_of(clusters, source.header().moment.position.cluster);
  GRAFT_TRY(check_same_history(source, *repository_, files));
  if (options.archive) GRAFT_TRY(archive(source, files.end()));
  backup::Lease lease(*repository_, backup::Lease::Kind::kBackup, clock_, random_);
  if (!is_pipe()) GRAFT_TRY(lease.acquire());
  Progress progress("backup", Progress::Unit::kBytes, source.header().bytes);
  const auto on_progress = [&](uint64_t bytes, uint64_t) {
    progress.advance(bytes);
    return is_pipe() ? Status() : lease.renew();
  };
  env::ThreadRunner fetcher("fetch");
  return create_backup(source, *repository_, options.full, on_progress, &fetcher);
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

Status BackupCommands::list(const std::string& database, bool as_json) {
  GRAFT_TRY_ASSIGN(std::vector<backup::ClusterFiles> clusters, open_clusters());
  std::erase_if(clusters, has_no_backup);
  if (!database.empty()) drop_other_databases(*repository_, database, &clusters);
  for (const backup::ClusterFiles& files : clusters) {
    if (clusters.size() > 1 && !as_json)
      fmt::print("{}Cluster {}\n", &files == &clusters.front() ? "" : "\n", files.cluster);
    for (const std::string& warning : print_backups(*repository_, files, database, as_json)) backup_warning(warning);
  }
  if (std::ranges::count_if(clusters, [&](const auto& files) { return only_database(*repository_, files).empty(); }) >
      1)
    backup_warning("the repository has backups of several clusters: name one with --cluster to restore it");
  return {};
}

Status BackupCommands::commits(const CommitQuery& query) {
  GRAFT_TRY_ASSIGN(const backup::ClusterFiles files, open_cluster(std::nullopt, ""));
  for (const backup::LogRange& gap : files.gaps()) backup_warning(describe_gap(gap));
  if (const raft::LogIndex furthest = files.furthest_backup()->position.index; std::ranges::any_of(
          files.backups, [&](const auto& backup) { return files.reach(backup.position.index) < furthest; }))
    backup_warning("not all commits between the backups are archived: `list` shows the spans that are");
  return print_commits(*repository_, files, query);
}

Status BackupCommands::verify() {
  if (is_pipe()) {
    const auto ignore = [](const backup::PageKey&, const backup::PageOrLink&) { return Status(); };
    GRAFT_TRY_ASSIGN(const backup::Manifest manifest, read_pipe(ignore));
    fmt::print("No problems in the backup of {}\n", describe(manifest.moment));
    return {};
  }
  GRAFT_TRY_ASSIGN(std::vector<backup::ClusterFiles> clusters, open_clusters());
  std::string report;
  for (backup::ClusterFiles& files : clusters) {
    Progress progress("verify", Progress::Unit::kBytes, 0);
    const auto advance = [&](uint64_t bytes, uint64_t total) {
      progress.set_total(total);
      progress.advance(bytes);
      return Status();
    };
    GRAFT_TRY_ASSIGN(const std::vector<std::string> problems, backup::verify(*repository_, &files, advance));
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

Result<BackupCommands::Restored> BackupCommands::restore_into(SeedBuilder& builder, const RestoreOptions& options) {
  GRAFT_TRY_ASSIGN(const RestoreTarget target, parse_restore_target(options.at));
  const std::string& database = options.target.database;
  const bool wants_it_alone = !options.directory.empty() && !database.empty();
  Restored restored;
  if (is_pipe()) {
    if (!options.at.empty()) return Error{ErrorCode::kInvalidArgument, "a pipe holds one moment: leave out --at"};
    GRAFT_TRY_ASSIGN(restored.base, read_pipe(std::bind_front(&SeedBuilder::add_page, &builder)));
    if (wants_it_alone && restored.base.one_database == 0) return needs_running_cluster();
    GRAFT_TRY(builder.end_pages(restored.base));
  } else {
    GRAFT_TRY_ASSIGN(const backup::ClusterFiles files, open_cluster(target.position, database));
    if (wants_it_alone && only_database(*repository_, files).empty()) return needs_running_cluster();
    GRAFT_TRY_ASSIGN(restored.base, restore_moment(*repository_, files, target, builder));
  }
  GRAFT_TRY_ASSIGN(restored.content, builder.settle());
  if (restored.base.unconfirmed != 0 && restored.base.moment.position.index == restored.content.moment.position.index)
    backup_warning("this backup is of a member that had no leader: its state may be older than its time");
  return restored;
}

Status BackupCommands::restore(const RestoreOptions& options) {
  if (!options.directory.empty()) return restore_directory(options);
  if (options.target.database.empty()) {
    return Error{ErrorCode::kInvalidArgument,
                 "give --to DIRECTORY to restore everything for a new cluster, or --database NAME to restore one "
                 "database into a running cluster"};
  }
  GRAFT_TRY_ASSIGN(const std::string scratch,
                   env::make_scratch_directory(options.scratch, "lgraph_backup", "--scratch"));
  Status done = restore_database(options, scratch);
  if (const Status removed = fs_.remove_tree(scratch); !removed.ok()) backup_warning(removed.error().message);
  return done;
}

Status BackupCommands::restore_directory(const RestoreOptions& options) {
  GRAFT_TRY_ASSIGN(auto seed, replication::SeedWriter::create(fs_, options.directory));
  SeedBuilder builder(std::move(seed));
  GRAFT_TRY_ASSIGN(const Restored restored, restore_into(builder, options));
  if (!options.target.database.empty())
    GRAFT_TRY(database_in_backup(restored.base, builder.seed().store().applied(), options.target.database));
  GRAFT_TRY_ASSIGN(const std::vector<std::string> paused, builder.pause_expiry());
  GRAFT_TRY_ASSIGN(const std::vector<std::string> with_statements, builder.pause_background_statements());
  GRAFT_TRY(builder.finish(false));
  fmt::print("Restored {}\n{}, {} in {}\n", restored_moment(restored.content), counted(restored.content.nodes, "node"),
             counted(restored.content.relationships, "relationship"), options.directory);
  if (restored.base.one_database != 0) {
    fmt::print("The database {} is its \"default\". The first start creates the user admin.\n",
               restored.base.databases.front().name);
  }
  for (const std::string& name : paused) print_paused_expiry(name);
  for (const std::string& name : with_statements) print_paused_statements(name);
  fmt::print("Start a server on this directory. For a cluster, first give each founder a copy of it.\n");
  return {};
}

Status BackupCommands::restore_database(const RestoreOptions& options, const std::string& scratch) {
  const std::string& database = options.target.database;
  Target cluster = options.target;
  cluster.database = graph::kSystemDatabase;
  GRAFT_TRY_ASSIGN(Client client, Client::connect(cluster, Client::Mode::kWrite));
  DatabaseRestore restore(std::move(client), options.replace);
  GRAFT_TRY(restore.begin(options.name.empty() ? database : options.name));  // before the pages, which may take hours
  GRAFT_TRY_ASSIGN(auto seed, replication::SeedWriter::create(fs_, scratch));
  SeedBuilder builder(std::move(seed));
  GRAFT_TRY_ASSIGN(const Restored restored, restore_into(builder, options));
  storage::Store& store = builder.seed().store();
  GRAFT_TRY_ASSIGN(graph::DatabaseRecord source, database_in_backup(restored.base, store.applied(), database));
  const bool is_alone = restored.base.one_database != 0;
  if (is_alone) source.name = restored.base.databases.front().name;
  if (options.name.empty()) GRAFT_TRY(check_same_database(database, source.name, restore.replaced()));
  // The schema and the triggers travel with the data.
  const graph::DatabaseDescription description(
      source.options, nullptr,
      is_alone ? graph::decode_denials(restored.base.denials).value_or(graph::Denials())
               : graph::denials_for_copy(graph::GraphView(store.applied()), source.name),
      source.name);
  const graph::Meta counts = graph::read_meta(store.applied().reader_of(source.number));
  GRAFT_TRY(restore.send(builder.seed(), source.number));
  GRAFT_TRY(restore.copy_state(source));
  GRAFT_TRY_ASSIGN(const std::string name,
                   restore.finish(description, lineage_in_backup(restored.base, store.applied(), source.number)));
  fmt::print("Restored {}\n{}, {} in the database {}\n", restored_moment(restored.content),
             counted(counts.node_count, "node"), counted(counts.relationship_count, "relationship"), name);
  if (!graph::expiry_rules(graph::GraphView(store.applied().in(source.number)).catalog_data()).empty())
    print_paused_expiry(name);
  if (graph::has_background_statements(graph::GraphView(store.applied().in(source.number)).catalog_data()))
    print_paused_statements(name);
  if (restore.replaced().empty() && (source.read_only || source.stopped))
    fmt::print("As in the backup, it is {}.\n", !source.stopped    ? "read-only"
                                                : source.read_only ? "stopped and read-only"
                                                                   : "stopped");
  return {};
}

}  // namespace graft::tools
