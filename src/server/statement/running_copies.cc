#include "server/statement/running_copies.h"

#include <algorithm>

#include "graph/write/databases/database_changes.h"
#include "server/statement/statement.h"

namespace graft::server {
namespace {

std::vector<graph::DatabaseRecord> unfinished_copies(const graph::GraphView& view) {
  std::vector<graph::DatabaseRecord> databases = graph::all_databases(view);
  std::erase_if(databases, [](const graph::DatabaseRecord& database) {
    return !database.copying || database.name.ends_with(graph::kRestoringSuffix);
  });
  return databases;
}

}  // namespace

class RunningCopies::Cleanup final : public replication::ClientWrite {
 public:
  explicit Cleanup(std::shared_ptr<RunningCopies> running) : running_(std::move(running)) {}
  bool is_short() const override { return false; }

  Result<Outcome> run(graph::GraphTransaction& transaction, Budget) override {
    for (const graph::DatabaseRecord& database : unfinished_copies(transaction.view()))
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
  if (!applied.version || !applied.leading) return;
  if (MutexLock lock(mutex_); clean_records_ == graph::read_meta(applied.version.reader_of(0)).sums.system) return;
  services.worker.post([self = shared_from_this(), &replica = services.replica] {
    const storage::VersionRef version = replica.applied().version;
    if (!version) return;
    const std::vector<graph::DatabaseRecord> copies = unfinished_copies(graph::GraphView(version));
    if (copies.empty()) {
      MutexLock lock(self->mutex_);
      self->clean_records_ = graph::read_meta(version.reader_of(0)).sums.system;
    } else if (!std::ranges::all_of(copies, [&](const auto& copy) { return self->fills(copy.number); })) {
      // On failure, the next sweep tries again.
      replica.autocommit(self->cleanup(), [](const Result<replication::CommitOutcome>&) {});
    }
  });
}

}  // namespace graft::server
