// lgraph_backup: backups, restores, and the recovery of a cluster that has lost its majority. docs/backup.md

#include <cstdio>

#include <CLI/CLI.hpp>

#include "base/user_text.h"
#include "base/version.h"
#include "tools/backup/commands.h"
#include "tools/backup/recover.h"
#include "tools/client/tugraph_usage.h"

namespace graft::tools {
namespace {

constexpr const char* kExamples = R"(Examples:
  lgraph_backup create --uri bolt://192.0.2.2:7687 --to /backups/graft --archive --keep 24
  lgraph_backup create --to s3://bucket/graft
  lgraph_backup create --to - | ssh vault 'cat > graft.backup'
  lgraph_backup list /backups/graft
  lgraph_backup commits /backups/graft --largest 10
  lgraph_backup verify /backups/graft
  lgraph_backup restore /backups/graft --to /var/lib/lgraph/data --at 2026-01-31T12:00:00Z
  lgraph_backup restore - --to /var/lib/lgraph/data < graft.backup
  lgraph_backup recover /var/lib/lgraph/data

S3 takes AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_REGION and AWS_ENDPOINT_URL from the environment,
or a profile (AWS_PROFILE) from ~/.aws/credentials and ~/.aws/config.
Servers take backups on a schedule if lgraph.json has backup_to.)";

struct Arguments {
  std::string location, directory, at, cluster;
  BackupCommands::CreateOptions create;
  CommitQuery commits;
  bool json = false;
};

// An unset shell variable must not turn into "any".
std::string refuse_empty(const std::string& value) { return value.empty() ? "it is empty" : ""; }

CLI::App* add_commits(CLI::App& app, Arguments& given) {
  CLI::App* commits = app.add_subcommand("commits", "Show the archived commits, to find the moment before an accident");
  commits->add_option("repository", given.location, "A directory or s3://BUCKET/PREFIX")->required();
  commits->add_option("--largest", given.commits.largest, "Only this many, those with the most changes")
      ->check(CLI::Range(1, 1'000'000));
  commits->add_option("--since", given.commits.since, "Only from this time on")->type_name("TIME");
  commits->add_option("--until", given.commits.until, "Only up to this time")->type_name("TIME");
  commits->add_option("--user", given.commits.user, "Only those of this user")->check(refuse_empty);
  commits->add_flag("--json", given.commits.json, "One JSON object per commit and line");
  return commits;
}

std::string refuse_unexpanded(const std::string& path) { return unexpanded_path_problem(path); }

void add_subcommands(CLI::App& app, Arguments& given) {
  constexpr const char* kSource = "A directory, s3://BUCKET/PREFIX, or - for standard input";
  CLI::App* create = app.add_subcommand("create", "Back up a running member; after the first time, only what changed");
  create->add_option("--to", given.location, "A directory, s3://BUCKET/PREFIX, or - for standard output")
      ->required()
      ->check(refuse_unexpanded);
  create->add_flag("--archive", given.create.archive, "Also store the log since the last backup, for restore --at");
  create->add_flag("--full", given.create.full, "Copy all pages, also those that the repository has");
  create->add_option("--keep", given.create.keep, "Then remove all but this many backups of the cluster")
      ->check(CLI::Range(1, 1'000'000));
  given.create.target.add_options(*create);

  CLI::App* list = app.add_subcommand("list", "Show the backups and the moments that can be restored");
  list->add_option("repository", given.location, "A directory or s3://BUCKET/PREFIX")->required();
  list->add_flag("--json", given.json, "One JSON object per backup and line");

  CLI::App* commits = add_commits(app, given);

  CLI::App* verify = app.add_subcommand("verify", "Read and check all backups and the archived log");
  verify->add_option("repository", given.location, kSource)->required();

  CLI::App* restore = app.add_subcommand("restore", "Make a data directory for a new server or cluster");
  restore->add_option("repository", given.location, kSource)->required();
  restore->add_option("--to", given.directory, "A new or empty data directory")->required()->check(refuse_unexpanded);
  restore->add_option("--at", given.at, "The moment to restore; by default the latest")
      ->type_name("TIME|BOOKMARK")
      ->check(refuse_empty);

  for (CLI::App* reader : {list, commits, verify, restore}) {
    reader->add_option("--cluster", given.cluster, "Which of the repository's clusters: its id, or the first digits")
        ->type_name("ID")
        ->check(refuse_empty);
  }

  CLI::App* recover = app.add_subcommand("recover", "Make the last survivor of a cluster a new cluster of one");
  recover->add_option("directory", given.directory, "The data directory of the stopped survivor")->required();
}

Status run(const CLI::App& app, const Arguments& given) {
  BackupCommands commands(given.location, given.cluster);
  if (app.got_subcommand("create")) return commands.create(given.create);
  if (app.got_subcommand("list")) return commands.list(given.json);
  if (app.got_subcommand("commits")) return commands.commits(given.commits);
  if (app.got_subcommand("verify")) return commands.verify();
  if (app.got_subcommand("restore")) return commands.restore(given.directory, given.at);
  env::PosixFileSystem fs;
  GRAFT_TRY_ASSIGN(const std::string report, recover_member(fs, given.directory));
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
