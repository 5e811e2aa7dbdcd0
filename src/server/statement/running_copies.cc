#include "server/statement/running_copies.h"

#include <algorithm>

#include "graph/write/databases/database_changes.h"
#include "server/statement/statement.h"

namespace graft::server {

// Numbers only increase, so a copy need not read the records of all earlier databases.
std::vector<graph::DatabaseRecord> RunningCopies::unfinished_copies(const graph::GraphView& view) {
  const std::optional<graph::DatabaseNo> finished = [this] {
    const MutexLock lock(mutex_);
    return finished_up_to_;
  }();
  std::vector<graph::DatabaseRecord> databases;
  if (!finished) databases = graph::all_databases(view);
  const graph::DatabaseNo last = graph::database_counts(view).last_number;
  for (graph::DatabaseNo number = last; number > finished.value_or(last); --number) {
    if (std::optional<graph::DatabaseRecord> database = graph::database_by_number(view, number))
      databases.push_back(*std::move(database));
  }
  std::erase_if(databases, [](const graph::DatabaseRecord& database) {
    return !database.copying || database.name.ends_with(graph::kRestoringSuffix);
  });
  return databases;
}

class RunningCopies::Cleanup final : public replication::ClientWrite {
 public:
  explicit Cleanup(std::shared_ptr<RunningCopies> running) : running_(std::move(running)) {}
  bool is_short() const override { return false; }

  Result<Outcome> run(graph::GraphTransaction& transaction, Budget) override {
    for (const graph::DatabaseRecord& database : running_->unfinished_copies(transaction.view()))
      if (!running_->fills(database.number)) graph::erase_unfinished_database(transaction, database);
    return Outcome::kDone;
  }

 private:
  const std::shared_ptr<RunningCopies> running_;
};

void RunningCopies::add(const std::shared_ptr<RunningCopy>& copy) {
  MutexLock lock(mutex_);
  std::erase_if(copies_, [](const std::weak_ptr<RunningCopy>& earlier) { return earlier.expired(); });
  copies_.push_back(copy);
}

bool RunningCopies::fills(graph::DatabaseNo database) {
  MutexLock lock(mutex_);
  return std::ranges::any_of(copies_, [&](const std::weak_ptr<RunningCopy>& weak) {
    const std::shared_ptr<RunningCopy> copy = weak.lock();
    if (copy == nullptr || copy->given_up) return false;
    const graph::DatabaseNo target = copy->target;
    return target == 0 ? database >= copy->first_possible_target : database == target;
  });
}

std::shared_ptr<replication::ClientWrite> RunningCopies::cleanup() {
  return std::make_shared<Cleanup>(shared_from_this());
}

void RunningCopies::sweep(const SharedServices& services) {
  const replication::ReadVersion applied = services.replica.applied();
  {
    const MutexLock lock(mutex_);
    if (!applied.version || !applied.leading) return finished_up_to_.reset();  // a recovery may take numbers back
    if (finished_up_to_ == graph::database_counts(graph::GraphView(applied.version)).last_number) return;
  }
  services.worker.post([self = shared_from_this(), &replica = services.replica] {
    const storage::VersionRef version = replica.applied().version;
    if (!version) return;
    const graph::GraphView view(version);
    const std::vector<graph::DatabaseRecord> copies = self->unfinished_copies(view);
    graph::DatabaseNo finished = graph::database_counts(view).last_number;
    for (const graph::DatabaseRecord& copy : copies) finished = std::min(finished, copy.number - 1);
    if (!view.pin_cancelled()) {  // damaged pages read as absent
      const MutexLock lock(self->mutex_);
      self->finished_up_to_ = finished;
    }
    if (!std::ranges::all_of(copies, [&](const auto& copy) { return self->fills(copy.number); })) {
      // On failure, the next sweep tries again.
      replica.autocommit(self->cleanup(), [](const Result<replication::CommitOutcome>&) {});
    }
  });
}

}  // namespace graft::server
