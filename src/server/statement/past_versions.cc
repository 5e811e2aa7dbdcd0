#include "server/statement/past_versions.h"

#include <algorithm>

#include <fmt/format.h>

#include "graph/history/label_trail.h"
#include "graph/history/moment.h"
#include "graph/read/lost_pin.h"
#include "graph/read/read_access.h"
#include "graph/write/databases/snapshot_view.h"
#include "server/statement/statement.h"
#include "storage/private_version.h"

namespace graft::server {
namespace {

// Applies a statement's time and memory limits while a past state is being built.
class PastBudget {
 public:
  PastBudget(const StatementSetting& setting, const Statement& statement, graph::TxId tx)
      : setting_(setting), statement_(statement), tx_(tx), begun_(setting.services->clock.monotonic()) {}

  cypher::MemoryPool* pool() const { return setting_.memory_pool(); }
  Status charge(uint64_t bytes, cypher::MemoryShare* memory) const {
    if (auto cancelled = statement_.canceller->error()) return *std::move(cancelled);
    if (statement_.timeout > env::Duration(0) && setting_.services->clock.monotonic() - begun_ > statement_.timeout)
      return Error{statement_.timeout_code, "The query has reached its time limit while the past was being rebuilt."};
    if (const StatementSetting::MemoryLimit limit = setting_.memory_limit(); bytes > limit.bytes) {
      return Error{ErrorCode::kQueryMemory,
                   fmt::format("So much has changed since commit {} that its state needs more than the {} MiB of a "
                               "query ({}). Choose a later moment, raise the limit, or read a copy: CREATE DATABASE "
                               "... AS COPY OF ... AT.",
                               tx_, limit.bytes >> 20, limit.setting)};
    }
    return memory->resize(bytes) ? Status() : memory->refusal("this state of the past");
  }

 private:
  const StatementSetting& setting_;
  const Statement& statement_;
  const graph::TxId tx_;
  const env::Duration begun_;
};

struct ChargedLabels {
  explicit ChargedLabels(cypher::MemoryPool* pool) : memory(pool) {}
  cypher::MemoryShare memory;
  std::shared_ptr<const graph::LaterLabels> labels;
};

// Owns a view of the past. Stored as the shared_ptr's deleter, so that visible_part() can retrieve it from any copy of
// the pointer.
struct PastOwner {
  std::shared_ptr<const PastVersion> past;
  std::shared_ptr<const graph::LaterLabels> later;
  void operator()(const graph::GraphView*) { *this = {}; }
};

}  // namespace

bool is_half_full(const env::MemoryPool& pool) {
  const auto half_full = [](const env::MemoryPool* p) { return p != nullptr && p->used() > p->limit() / 2; };
  return half_full(&pool) || half_full(pool.parent());
}

// One past state, with the latest labels of its nodes.
class PastVersion {
 public:
  PastVersion(cypher::MemoryPool* pool, graph::TxId tx) : pool_(*pool), memory_(pool), trail_{tx} {}

  static Result<std::shared_ptr<PastVersion>> make(const graph::GraphView& present, graph::TxId tx,
                                                   const PastBudget& budget) {
    auto past = std::make_shared<PastVersion>(budget.pool(), tx);
    graph::IdAllocator unused(present);
    graph::GraphTransaction transaction(storage::PrivateVersion::fork(present.version()), unused, nullptr);
    GRAFT_TRY(transaction.rewind(present, tx, [&](uint64_t bytes) { return budget.charge(bytes, &past->memory_); }));
    past->view_.emplace(storage::PrivateVersion::seal(transaction.release_fork()));
    return past;
  }

  static std::shared_ptr<PastVersion> of_snapshot(const graph::GraphView& present, graph::DatabaseNo root,
                                                  const PastBudget& budget) {
    auto past = std::make_shared<PastVersion>(budget.pool(), 0);
    past->view_.emplace(graph::view_of_snapshot(present, root));
    return past;
  }

  const graph::GraphView& view() const { return *view_; }
  bool is_in_the_way() const { return is_half_full(pool_); }

  // The nodes' labels as of `present`, or of a newer version if another statement has already advanced the trail.
  Result<std::shared_ptr<const graph::LaterLabels>> later_labels(const graph::GraphView& present,
                                                                 const PastBudget& budget) {
    const graph::LabelTrail known = [&] {
      MutexLock lock(mutex_);
      return trail_;
    }();
    const auto charged = std::make_shared<ChargedLabels>(budget.pool());
    const auto charge = [&](uint64_t bytes) { return budget.charge(bytes, &charged->memory); };
    GRAFT_TRY_ASSIGN(graph::LabelTrail trail, graph::follow_labels(known, view(), present, charge));
    if (present.pin_cancelled()) return graph::lost_pin(present);  // damaged pages read as absent
    if (trail.labels != known.labels) {
      charged->labels = trail.labels;
      trail.labels = {charged, charged->labels.get()};
    }
    MutexLock lock(mutex_);
    if (trail.through > trail_.through) trail_ = trail;
    return trail.labels;
  }

  // Like later_labels(), for a snapshot.
  Result<std::shared_ptr<const graph::LaterLabels>> present_labels(const graph::GraphView& present,
                                                                   const PastBudget& budget) {
    if (MutexLock lock(mutex_); compared_nodes_ == present.meta().sums.nodes) return trail_.labels;
    const auto charged = std::make_shared<ChargedLabels>(budget.pool());
    const auto charge = [&](uint64_t bytes) { return budget.charge(bytes, &charged->memory); };
    GRAFT_TRY_ASSIGN(charged->labels, graph::compare_labels(view(), present, charge));
    if (present.pin_cancelled()) return graph::lost_pin(present);
    MutexLock lock(mutex_);
    compared_nodes_ = present.meta().sums.nodes;
    return trail_.labels = {charged, charged->labels.get()};
  }

 private:
  const cypher::MemoryPool& pool_;
  cypher::MemoryShare memory_;
  std::optional<graph::GraphView> view_;
  Mutex mutex_;
  graph::LabelTrail trail_ ABSL_GUARDED_BY(mutex_);
  std::optional<Sum128> compared_nodes_ ABSL_GUARDED_BY(mutex_);  // the nodes' state sum for which trail_ was computed
};

Result<PastVersions::View> PastVersions::at(const StatementSetting& setting, const Statement& statement,
                                            const storage::VersionRef& present, env::Duration now) {
  const env::Clock& clock = setting.services->clock;
  const auto view = std::make_shared<const graph::GraphView>(present);
  const auto now_us = static_cast<uint64_t>(now / std::chrono::microseconds(1));
  const bool snapshot = setting.database->is_snapshot();
  graph::TxId tx = 0;
  if (snapshot) {
    GRAFT_TRY_ASSIGN(tx, snapshot_root(*view, *setting.database));
  } else {
    GRAFT_TRY_ASSIGN(tx, graph::commit_at(*view, setting.database->moment, now_us));
    if (tx == graph::read_history_state(view->reader()).last_tx) return View(view);
  }

  const size_t labels = view->catalog_data().label_tokens().by_name().size();
  const Key key{view->database(), tx, snapshot, view->system_sum(), labels};
  const PastBudget budget(setting, statement, tx);
  std::shared_ptr<PastVersion> past = find(key, clock.monotonic());
  if (past == nullptr) {
    take_unused(clock.monotonic());
    GRAFT_TRY_ASSIGN(past, snapshot ? PastVersion::of_snapshot(*view, static_cast<graph::DatabaseNo>(tx), budget)
                                    : PastVersion::make(*view, tx, budget));
    keep({key, past, clock.monotonic()});
  }
  // Unrestricted users need no label comparison, which is slow.
  if (snapshot && setting.read_access() == nullptr) return View(past, &past->view());
  GRAFT_TRY_ASSIGN(auto later, snapshot ? past->present_labels(*view, budget) : past->later_labels(*view, budget));
  return View(&past->view(), PastOwner{past, std::move(later)});
}

std::shared_ptr<PastVersion> PastVersions::find(const Key& key, env::Duration now) {
  MutexLock lock(mutex_);
  for (Kept& kept : kept_) {
    if (kept.key != key || kept.past->view().pin_cancelled()) continue;
    kept.used = now;
    return kept.past;
  }
  return nullptr;
}

// An evicted entry is swapped into `made`, and is thus freed after the lock is released.
void PastVersions::keep(Kept made) {
  MutexLock lock(mutex_);
  if (closed_) return;
  if (kept_.size() < kMaxKept) kept_.push_back(std::move(made));
  else std::swap(*std::ranges::min_element(kept_, {}, &Kept::used), made);
}

std::vector<PastVersions::View> PastVersions::take_unused(env::Duration now) {
  MutexLock lock(mutex_);
  std::vector<View> unused;
  std::erase_if(kept_, [&](const Kept& kept) {
    if (now - kKeptFor < kept.used && !kept.past->is_in_the_way()) return false;
    unused.emplace_back(kept.past, &kept.past->view());
    return true;
  });
  return unused;
}

std::vector<PastVersions::View> PastVersions::close() {
  {
    MutexLock lock(mutex_);
    closed_ = true;
  }
  return take_unused(env::Duration::max());
}

PastVersions::View visible_part(PastVersions::View all, const StatementSetting& setting) {
  std::shared_ptr<const graph::ReadAccess> access = setting.read_access();
  if (access == nullptr) return all;
  if (const auto* owner = std::get_deleter<PastOwner>(all); owner != nullptr && !owner->later->empty())
    access = access->with(owner->later);
  graph::GraphView part = all->restricted(access);
  const auto both = std::make_shared<std::pair<PastVersions::View, graph::GraphView>>(std::move(all), std::move(part));
  return {both, &both->second};
}

Result<PastVersions::View> past_for_copy(const StatementSetting& setting, const Statement& statement,
                                         const storage::VersionRef& present) {
  struct Rewound {
    Rewound(const graph::GraphView& present, cypher::MemoryPool* pool)
        : memory(pool), ids(present), transaction(storage::PrivateVersion::fork(present.version()), ids, nullptr) {}
    cypher::MemoryShare memory;
    graph::IdAllocator ids;
    graph::GraphTransaction transaction;
  };
  const StatementServices& services = *setting.services;
  const graph::GraphView view(present);
  if (services.spill == nullptr || !graph::has_history(view.reader()))
    return services.past->at(setting, statement, present, services.clock.wall());
  const auto now_us = static_cast<uint64_t>(services.clock.wall() / std::chrono::microseconds(1));
  GRAFT_TRY_ASSIGN(const graph::TxId tx, graph::commit_at(view, setting.database->moment, now_us));
  const PastBudget budget(setting, statement, tx);
  const auto past = std::make_shared<Rewound>(view, budget.pool());
  graph::GraphTransaction& transaction = past->transaction;
  GRAFT_TRY(transaction.rewind(view, tx, [&](uint64_t bytes) -> Status {
    if (!transaction.is_huge() && (bytes > setting.memory_limit().bytes / 2 || !past->memory.resize(bytes)))
      transaction.spill_to(services.spill->scratch_for(setting.spill_owner(statement.transaction_number)));
    GRAFT_TRY(transaction.memory_status());
    return budget.charge(past->memory.bytes(), &past->memory);
  }));
  transaction.view().write_pending();
  GRAFT_TRY(transaction.memory_status());
  return PastVersions::View(past, &transaction.view());
}

}  // namespace graft::server
