#pragma once

// The subcommands of lgraph_backup. Results go to standard output, progress and warnings to standard error. A location
// is a directory, s3://BUCKET/PREFIX, or "-" for a pipe.

#include <memory>
#include <string>
#include <vector>

#include "backup/archive.h"
#include "env/posix/clock.h"
#include "env/posix/file_system.h"
#include "env/posix/random.h"
#include "tools/backup/commits.h"
#include "tools/backup/restore.h"
#include "tools/client/target.h"

namespace graft::tools {

class BackupCommands {
 public:
  struct CreateOptions {
    Target target;
    bool archive = false, full = false;
    size_t keep = 0;   // 0: all
    std::string only;  // the one database to back up; empty: all
  };
  struct RestoreOptions {
    std::string at;         // empty: the latest moment
    std::string directory;  // empty: into the running cluster
    Target target;          // its database is the one in the backup
    std::string name;       // in the running cluster; empty: the same
    bool replace = false;
    std::string scratch = "/var/tmp";
  };

  // cluster: the id of the only cluster to read, or its beginning; empty: none is named.
  // key_file: empty for a plain repository.
  BackupCommands(std::string location, std::string cluster, std::string key_file)
      : location_(std::move(location)), cluster_(std::move(cluster)), key_file_(std::move(key_file)) {}

  Status create(const CreateOptions& options);
  Status list(const std::string& database, bool as_json);
  Status commits(const CommitQuery& query);
  Status verify();
  Status restore(const RestoreOptions& options);

 private:
  bool is_pipe() const { return location_ == "-"; }
  Status open();
  Status open_pipe();  // for writing
  // The named cluster, or all. The last one has a backup.
  Result<std::vector<backup::ClusterFiles>> open_clusters();
  // Refuses to choose among several. bookmark: names the cluster too. database: the one that is wanted, or empty.
  Result<backup::ClusterFiles> open_cluster(const std::optional<replication::Position>& bookmark,
                                            const std::string& database);
  Result<backup::Manifest> read_pipe(const backup::PageVisitor& visit);
  struct Restored {
    backup::Manifest base;  // the backup that it began with
    SeedContent content;
  };
  Result<Restored> restore_into(SeedBuilder& builder, const RestoreOptions& options);
  Status restore_directory(const RestoreOptions& options);
  Status restore_database(const RestoreOptions& options, const std::string& scratch);
  Result<backup::Manifest> copy_from(const backup::Source& source, const std::vector<backup::ClusterFiles>& clusters,
                                     const CreateOptions& options);
  Status archive(const backup::Source& source, raft::LogIndex end);
  Status prune(const std::string& cluster, size_t keep);

  const std::string location_, cluster_, key_file_;
  env::PosixFileSystem fs_;
  env::PosixClock clock_;
  env::KernelRandom random_;
  std::unique_ptr<backup::ObjectStore> store_;
  std::unique_ptr<backup::Repository> repository_;
};

}  // namespace graft::tools
