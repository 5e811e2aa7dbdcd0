#include "server/statement/past_versions.h"

#include <algorithm>

#include <fmt/format.h>

#include "graph/history/moment.h"
#include "graph/read/stored_format.h"
#include "server/statement/statement.h"
#include "storage/private_version.h"

namespace graft::server {
namespace {

Result<PastVersions::View> make_past(const StatementSetting& setting, const Statement& statement,
                                     const graph::GraphView& present, graph::TxId tx) {
  struct Past {
    explicit Past(cypher::MemoryPool* pool) : memory(pool) {}
    cypher::MemoryShare memory;
    std::optional<graph::GraphView> view;
  };
  const StatementServices& services = *setting.services;
  const auto past = std::make_shared<Past>(services.limits.memory_pool);
  const env::Duration begun = services.clock.monotonic();
  const auto check = [&](uint64_t bytes) -> Status {
    if (auto cancelled = statement.canceller->error()) return *std::move(cancelled);
    if (statement.timeout > env::Duration(0) && services.clock.monotonic() - begun > statement.timeout)
      return Error{statement.timeout_code, "The query has reached its time limit while the past was being rebuilt."};
    if (bytes > setting.memory_budget_bytes()) {
      return Error{ErrorCode::kQueryMemory,
                   fmt::format("So much has changed since commit {} that its state needs more than the {} MiB of a "
                               "query (query_memory_mb). Choose a later moment, or raise the limit.",
                               tx, setting.memory_budget_bytes() >> 20)};
    }
    return past->memory.resize(bytes) ? Status() : past->memory.refusal("this state of the past");
  };
  graph::IdAllocator unused(present);
  graph::GraphTransaction transaction(storage::PrivateVersion::fork(present.version()), unused, nullptr);
  GRAFT_TRY(transaction.rewind(present, tx, check));
  return PastVersions::View(past, &past->view.emplace(storage::PrivateVersion::seal(transaction.release_fork())));
}

}  // namespace

Result<PastVersions::View> PastVersions::at(const StatementSetting& setting, const Statement& statement,
                                            const storage::VersionRef& present) {
  const env::Clock& clock = setting.services->clock;
  const auto view = std::make_shared<const graph::GraphView>(present);
  if (!graph::may_write_format(*view, graph::kFormatWithHistory)) {
    return Error{ErrorCode::kUnsupported, fmt::format("The history needs format {}: upgrade all members, and call "
                                                      "db.bolt.releaseFormat() if it is held",
                                                      graph::kFormatWithHistory)};
  }
  const auto now_us = static_cast<uint64_t>(clock.wall() / std::chrono::microseconds(1));
  GRAFT_TRY_ASSIGN(const graph::TxId tx, graph::commit_at(*view, setting.database->moment, now_us));
  if (tx == graph::read_history_state(view->reader()).last_tx) return View(view);
  const Key key{view->database(), tx, view->system_sum()};
  if (View kept = find(key, clock.monotonic())) return kept;
  GRAFT_TRY_ASSIGN(View made, make_past(setting, statement, *view, tx));
  keep({key, made, clock.monotonic()});
  return made;
}

PastVersions::View PastVersions::find(const Key& key, env::Duration now) {
  MutexLock lock(mutex_);
  for (Kept& kept : kept_) {
    if (kept.key != key || kept.view->pin_cancelled()) continue;
    kept.used = now;
    return kept.view;
  }
  return nullptr;
}

// What it replaces is freed with the argument, outside the lock.
void PastVersions::keep(Kept made) {
  MutexLock lock(mutex_);
  if (closed_) return;
  if (kept_.size() < kMaxKept) kept_.push_back(std::move(made));
  else std::swap(*std::ranges::min_element(kept_, {}, &Kept::used), made);
}

std::vector<PastVersions::View> PastVersions::take_unused(env::Duration now) {
  MutexLock lock(mutex_);
  std::vector<View> unused;
  for (Kept& kept : kept_)
    if (now - kKeptFor >= kept.used) unused.push_back(std::exchange(kept.view, nullptr));
  std::erase_if(kept_, [](const Kept& kept) { return kept.view == nullptr; });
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
  const std::shared_ptr<const graph::ReadAccess> access = setting.read_access();
  if (access == nullptr) return all;
  graph::GraphView part = all->restricted(access);
  const auto both = std::make_shared<std::pair<PastVersions::View, graph::GraphView>>(std::move(all), std::move(part));
  return {both, &both->second};
}

}  // namespace graft::server
