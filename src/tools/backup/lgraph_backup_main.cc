// lgraph_backup: backups, restores, and the recovery of a cluster that has lost its majority. docs/operate/backup.md

#include <cstdio>

#include <CLI/CLI.hpp>

#include "base/user_text.h"
#include "base/version.h"
#include "tools/backup/commands.h"
#include "tools/backup/key_commands.h"
#include "tools/backup/recover.h"
#include "tools/client/tugraph_usage.h"

namespace graft::tools {
namespace {

constexpr const char* kExamples = R"(Examples:
  lgraph_backup create --uri bolt://192.0.2.2:7687 --to /backups/graft --archive --keep 24
  lgraph_backup create --to s3://bucket/graft
  lgraph_backup create --to - | ssh vault 'cat > graft.backup'
  lgraph_backup create --to /backups/sales --only sales
  lgraph_backup list /backups/graft
  lgraph_backup commits /backups/graft --largest 10
  lgraph_backup verify /backups/graft
  lgraph_backup restore /backups/graft --to /var/lib/lgraph/data --at 2026-01-31T12:00:00Z
  lgraph_backup restore - --to /var/lib/lgraph/data < graft.backup
  lgraph_backup restore /backups/graft --database sales --as sales_old --uri neo4j://192.0.2.1
  lgraph_backup key add /backups/secret --new-key-file backup.key
  lgraph_backup recover /var/lib/lgraph/data --fence
  lgraph_backup recover /var/lib/lgraph/data --before 1234

S3 takes AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_REGION and AWS_ENDPOINT_URL from the environment,
or a profile (AWS_PROFILE) from ~/.aws/credentials and ~/.aws/config.
Servers take backups on a schedule if lgraph.json has backup_to.)";

struct Arguments {
  std::string location, directory, database, cluster, key_file;
  KeyCommand key;
  BackupCommands::CreateOptions create;
  BackupCommands::RestoreOptions restore;
  CommitQuery commits;
  RecoverOptions recover;
  bool json = false;
};

CLI::App* add_commits(CLI::App& app, Arguments& given) {
  CLI::App* commits = app.add_subcommand("commits", "Show the archived commits, to find the moment before an accident");
  commits->add_option("repository", given.location, "A directory or s3://BUCKET/PREFIX")->required();
  commits->add_option("--largest", given.commits.largest, "Only this many, those with the most changes")
      ->check(CLI::Range(1, 1'000'000));
  commits->add_option("--since", given.commits.since, "Only from this time on")->type_name("TIME");
  commits->add_option("--until", given.commits.until, "Only up to this time")->type_name("TIME");
  commits->add_option("--user", given.commits.user, "Only those of this user")->check(refuse_empty);
  commits->add_option("--database", given.commits.database, "Only those in this database")->check(refuse_empty);
  commits->add_flag("--json", given.commits.json, "One JSON object per commit and line");
  return commits;
}

std::string refuse_unexpanded(const std::string& path) { return unexpanded_path_problem(path); }

constexpr const char* kSource = "A directory, s3://BUCKET/PREFIX, or - for standard input";

CLI::App* add_restore(CLI::App& app, Arguments& given) {
  BackupCommands::RestoreOptions& options = given.restore;
  CLI::App* restore = app.add_subcommand(
      "restore", "Make a data directory for a new server or cluster, or bring one database back into a running one");
  restore->add_option("repository", given.location, kSource)->required();
  CLI::Option* to = restore->add_option("--to", options.directory, "A new or empty data directory")
                        ->check(refuse_empty)
                        ->check(refuse_unexpanded);
  restore->add_option("--at", options.at, "The moment to restore; by default the latest")
      ->type_name("TIME|BOOKMARK")
      ->check(refuse_empty);
  options.target.add_options(*restore, "Without --to: restore this database into the cluster at --uri");
  to->excludes("--open");
  restore->add_option("--as", options.name, "Its name there; by default the same")
      ->type_name("NAME")
      ->check(refuse_empty)
      ->excludes(to);
  restore->add_flag("--replace", options.replace, "Replace the database of that name, at the very end")->excludes(to);
  restore->add_option("--scratch", options.scratch, "Where the backup is unpacked meanwhile")
      ->type_name("DIR")
      ->envname("TMPDIR")
      ->capture_default_str();
  return restore;
}

// Scripts that were written for a cluster of one database say --database default, and need the users too.
BackupCommands::CreateOptions with_database_option(BackupCommands::CreateOptions options) {
  const std::string named = std::exchange(options.target.database, "");
  if (named != "default" && named != "neo4j" && named != "system") {
    if (options.only.empty()) options.only = named;
  } else if (options.only.empty()) {
    std::fputs("lgraph_backup: warning: this backs up all databases and the users; --only takes one alone\n", stderr);
  }
  return options;
}

void add_key_file(CLI::App& command, Arguments& given) {
  command.add_option("--key-file", given.key_file, "The passphrase of an encrypted repository or pipe")
      ->type_name("FILE")
      ->envname("GRAFT_BACKUP_KEY_FILE")
      ->check(refuse_empty);
}

void add_key(CLI::App& app, Arguments& given) {
  using Kind = KeyCommand::Kind;
  CLI::App* key = app.add_subcommand("key", "Encrypt a new repository, and manage its passphrases");
  key->require_subcommand(1);
  const auto add = [&](const char* name, const char* help, Kind kind) {
    CLI::App* command = key->add_subcommand(name, help);
    command->add_option("repository", given.key.location, "A directory or s3://BUCKET/PREFIX")
        ->required()
        ->check(refuse_unexpanded);
    command->callback([&given, kind] {
      given.key.kind = kind;
      given.key.key_file = given.key_file;
    });
    add_key_file(*command, given);
    return command;
  };
  add("add", "Add a passphrase; the first one makes a new repository an encrypted one", Kind::kAdd)
      ->add_option("--new-key-file", given.key.new_key_file, "The new passphrase")
      ->type_name("FILE")
      ->check(refuse_empty);
  add("list", "Show the ids of the keys, and which one --key-file opens", Kind::kList);
  add("remove", "Remove a passphrase", Kind::kRemove)
      ->add_option("id", given.key.id, "As `key list` shows it")
      ->required();
}

void add_subcommands(CLI::App& app, Arguments& given) {
  CLI::App* create = app.add_subcommand("create", "Back up a running member; after the first time, only what changed");
  create->add_option("--to", given.location, "A directory, s3://BUCKET/PREFIX, or - for standard output")
      ->required()
      ->check(refuse_unexpanded);
  create->add_flag("--archive", given.create.archive, "Also store the log since the last backup, for restore --at");
  create->add_flag("--full", given.create.full, "Copy all pages, also those that the repository has");
  create->add_option("--keep", given.create.keep, "Then remove all but this many backups of the cluster")
      ->check(CLI::Range(1, 1'000'000));
  create->add_option("--only", given.create.only, "Only this database, without users and log")
      ->type_name("NAME")
      ->check(refuse_empty);
  given.create.target.add_stale_option(*create);
  given.create.target.add_options(*create, "The same as --only; but default and neo4j stand for the whole cluster");

  CLI::App* list = app.add_subcommand("list", "Show the backups and the moments that can be restored");
  list->add_option("repository", given.location, "A directory or s3://BUCKET/PREFIX")->required();
  list->add_option("--database", given.database, "Only those with this database, and its counts")->check(refuse_empty);
  list->add_flag("--json", given.json, "One JSON object per backup and line");

  CLI::App* commits = add_commits(app, given);

  CLI::App* verify = app.add_subcommand("verify", "Read and check all backups and the archived log");
  verify->add_option("repository", given.location, kSource)->required();

  CLI::App* restore = add_restore(app, given);

  for (CLI::App* reader : {list, commits, verify, restore}) {
    reader->add_option("--cluster", given.cluster, "Which of the repository's clusters: its id, or the first digits")
        ->type_name("ID")
        ->check(refuse_empty);
  }

  for (CLI::App* command : {create, list, commits, verify, restore}) add_key_file(*command, given);
  add_key(app, given);
  CLI::App* recover = app.add_subcommand("recover", "Make the last survivor of a cluster a new cluster of one");
  recover->add_option("directory", given.directory, "The data directory of the stopped survivor")->required();
  CLI::Option* before = recover
                            ->add_option("--before", given.recover.before,
                                         "Stop before this log entry; lists the commits that would be lost")
                            ->type_name("ENTRY")
                            ->check(CLI::Range(int64_t{1}, INT64_MAX).description(""));
  recover->add_flag_function(
      "--fence,!--no-fence", [&given](int64_t count) { given.recover.fence = count > 0; },
      "Make the former members refuse writes when they reach the new cluster; not for drills. This is "
      "the default for a member that reports lost_writes");
  recover->add_flag("--accept-loss", given.recover.accept_loss, "Give up those commits, and recover")->needs(before);
}

Status run(const CLI::App& app, const Arguments& given) {
  if (app.got_subcommand("key")) return run_key_command(given.key);
  BackupCommands commands(given.location, given.cluster, given.key_file);
  if (app.got_subcommand("create")) return commands.create(with_database_option(given.create));
  if (app.got_subcommand("list")) return commands.list(given.database, given.json);
  if (app.got_subcommand("commits")) return commands.commits(given.commits);
  if (app.got_subcommand("verify")) return commands.verify();
  if (app.got_subcommand("restore")) return commands.restore(given.restore);
  env::PosixFileSystem fs;
  GRAFT_TRY_ASSIGN(const std::string report, recover_member(fs, given.directory, given.recover));
  std::fputs(report.c_str(), stdout);
  return {};
}

}  // namespace
}  // namespace graft::tools

int main(int argc, char** argv) try {
  if (const std::string advice = graft::tools::tugraph_backup_advice({argv, argv + argc}); !advice.empty()) {
    std::fputs(advice.c_str(), stderr);
    return 1;
  }
  CLI::App app("Backs up, restores and recovers a Graft database.", "lgraph_backup");
  app.footer(graft::tools::kExamples);
  app.set_version_flag("--version", "lgraph_backup " + std::string(graft::kVersion) + " (Graft)");
  app.require_subcommand(1);
  graft::tools::Arguments given;
  add_subcommands(app, given);
  CLI11_PARSE(app, argc, argv);
  const graft::Status done = run(app, given);
  if (!done.ok())
    std::fprintf(stderr, "lgraph_backup: %s\n", graft::escape_controls_in_lines(done.error().message).c_str());
  return done.ok() ? 0 : 1;
} catch (const std::exception& error) {
  std::fprintf(stderr, "lgraph_backup: %s\n", error.what());
  return 1;
}
