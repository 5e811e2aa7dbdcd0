#include "replication/commit/fork_writer.h"

namespace graft::replication {

ForkWriter::ForkWriter(std::unique_ptr<storage::Fork> fork, Ids ids)
    : fork_(*fork), ids_(std::move(ids)), idle_(std::move(fork)) {}

ForkWriter::ForkWriter(std::unique_ptr<storage::Fork> fork)
    : fork_(*fork),
      unused_ids_(std::make_unique<graph::IdAllocator>(graph::GraphView(fork->base_version()))),
      ids_([ids = unused_ids_.get()](graph::DatabaseNo) -> graph::IdAllocator& { return *ids; }),
      idle_(std::move(fork)) {}

graph::GraphTransaction& ForkWriter::in(graph::DatabaseNo database) {
  if (transaction_ != nullptr && fork_.root() == database) return *transaction_;
  std::unique_ptr<storage::Fork> fork = release_fork();
  fork->select(database);
  transaction_ = std::make_unique<graph::GraphTransaction>(std::move(fork), ids_(database), nullptr);
  return *transaction_;
}

Status ForkWriter::replay(const Envelope& envelope) {
  for (size_t i = 0; i < envelope.change_sets.size(); ++i)
    GRAFT_TRY(in(envelope.database_of(i)).replay(envelope.change_sets[i], false));
  return {};
}

std::unique_ptr<storage::Fork> ForkWriter::release_fork() {
  if (transaction_ != nullptr) idle_ = transaction_->release_fork();
  transaction_ = nullptr;
  return std::move(idle_);
}

}  // namespace graft::replication
