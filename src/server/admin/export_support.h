#pragma once

// Gives apoc.export.* the server's rule on disk space, its audit log, and a way to warn the client.

#include "env/disk_space.h"
#include "libraries/libraries.h"
#include "replication/members/member_metrics.h"
#include "server/audit/audit_log.h"
#include "server/config/config.h"
#include "server/statement/transaction_registry.h"

namespace graft::server {

// All references must outlive the statements.
struct ExportSupport {
  const Config& config;
  env::FileSystem& own_files;
  env::FileSystem& statement_files;
  env::DiskMeter& disk;
  std::shared_ptr<replication::MemberMetrics> metrics;
  std::shared_ptr<TransactionRegistry> transactions;
  AuditLog* audit = nullptr;  // null: there is no audit log
};

// Call while the replica holds the data directory.
cypher::ExportServices export_services(const ExportSupport& support);

}  // namespace graft::server
