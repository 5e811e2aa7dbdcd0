#pragma once

// CALL { } IN TRANSACTIONS: the statement runs on a worker until a batch has ended. The replica proposes the batch, and
// the statement resumes without waiting for the commit (replication::CommitPipeline). Io role.

#include "graph/history/batch_origins.h"
#include "server/transaction/autocommit_statement.h"

namespace graft::server {

class AutocommitStatement::Batches {
 public:
  explicit Batches(AutocommitStatement& owner) : owner_(owner) {}

  void run();  // up to the first rows
  void produce(size_t rows, size_t bytes, Done done);
  uint64_t durable_commits() const { return pipeline_ == nullptr ? 0 : pipeline_->durable_commits(); }

 private:
  void start(replication::ReadVersion version);
  void commit(std::unique_ptr<cypher::BatchTransaction> batch, std::function<void()> then);
  void flush(Status status, Done done);
  void announce(uint64_t token) const;

  AutocommitStatement& owner_;  // each callback keeps the owner alive, and thereby this object
  std::shared_ptr<replication::CommitPipeline> pipeline_;
  std::shared_ptr<graph::BatchOrigins> origins_;  // also used by the worker, while the io role waits
};

}  // namespace graft::server
