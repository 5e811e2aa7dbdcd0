#pragma once

// SHOW TRANSACTIONS | SERVERS | SETTINGS and TERMINATE TRANSACTIONS, with Neo4j's columns, and the usage in SHOW
// DATABASES.

#include <memory>

#include "cypher/query.h"
#include "env/clock.h"
#include "env/crash/quarantine_check.h"
#include "replication/replica.h"
#include "server/config/config.h"
#include "server/statement/statement.h"
#include "server/statement/statement_statistics.h"
#include "server/statement/transaction_registry.h"

namespace graft::server {

class Information final : public cypher::ServerInformation, public env::QuarantineCheck {
 public:
  Information(const Config& config, const env::Clock& clock, const replication::Replica& replica,
              std::shared_ptr<TransactionRegistry> transactions, const Tenants& tenants,
              const cypher::VectorIndexes& vector_indexes, std::shared_ptr<const StatementStatistics> statistics,
              const replication::Quarantine& quarantine)
      : config_(config),
        clock_(clock),
        replica_(replica),
        transactions_(std::move(transactions)),
        tenants_(tenants),
        vector_indexes_(vector_indexes),
        statistics_(std::move(statistics)),
        quarantine_(quarantine) {}

  void warn(uint64_t transaction_number, cypher::Notification warning) override {
    if (const auto transaction = transactions_->find(transaction_number)) transaction->warn(std::move(warning));
  }
  // Other users' transactions require the SHOW or TERMINATE TRANSACTION privilege on those users.
  std::vector<graph::Map> transactions(const cypher::ProcedureContext& caller) override;
  std::vector<graph::Map> terminate(const std::vector<std::string>& names,
                                    const cypher::ProcedureContext& caller) override;
  std::vector<graph::Map> servers(const cypher::ProcedureContext& caller) override;
  std::vector<graph::Map> settings(const cypher::ProcedureContext& caller) override;
  std::string transaction_with_batches(uint64_t token) override;
  Usage usage(graph::DatabaseNo database) override;
  env::Duration retention_start() override { return server::retention_start(clock_, replica_); }
  std::optional<IndexUse> index_use(graph::DatabaseNo database, graph::IndexId index) override {
    return statistics_ == nullptr ? std::nullopt : std::optional(statistics_->index_use(database, index));
  }
  Status check_quarantine(const env::StatementIdentity& statement) const override;

 private:
  graph::Map describe(const cypher::ProcedureContext& caller, const RunningTransaction& transaction,
                      const replication::WriteWait& wait) const;

  const Config& config_;
  const env::Clock& clock_;
  const replication::Replica& replica_;
  const std::shared_ptr<TransactionRegistry> transactions_;
  const Tenants& tenants_;
  const cypher::VectorIndexes& vector_indexes_;
  const std::shared_ptr<const StatementStatistics> statistics_;  // null: none are kept
  const replication::Quarantine& quarantine_;
};

}  // namespace graft::server
