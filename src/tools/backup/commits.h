#pragma once

// `lgraph_backup commits`: shows when an accident happened, and the bookmark that restores the state before it.

#include <string>

#include "backup/archive.h"

namespace graft::tools {

struct CommitQuery {
  std::string since, until;  // times; empty: no limit
  std::string user;          // empty: any
  std::string database;      // empty: any
  size_t largest = 0;        // only this many, the largest first; 0: all, in the order of the log
  bool json = false;
};

// Prints the archived commits whose previous state can be restored. `files` must contain a backup. A commit of format 1
// has neither time nor user, and passes the filters on time and user.
Status print_commits(backup::Repository& repository, const backup::ClusterFiles& files, const CommitQuery& query);

}  // namespace graft::tools
