#pragma once

// Periodically measures the process's memory, and charges the untracked part to the budget. Under memory pressure,
// returns free memory to the system and drops caches (ADR 0026). Runs on the watch role.

#include <atomic>
#include <cstdint>
#include <functional>
#include <utility>

#include "env/task_runner.h"
#include "replication/members/memory_budget.h"
#include "replication/members/problems.h"
#include "server/statement/tenants.h"

namespace graft::server {

class MemoryWatch {
 public:
  struct Services {
    replication::MemoryBudget& budget;
    env::TaskRunner& watch;
    env::TaskRunner& worker;  // frees memory, which may take long
    // The process's memory without mapped files. Null: only charges count, as in the simulator.
    std::function<uint64_t()> anonymous_bytes;
    std::function<void()> drop_caches;
    Tenants& tenants;
    replication::Problems& problems;
  };
  // Stop the watch and worker roles before destroying this object.
  explicit MemoryWatch(Services services) : services_(std::move(services)), uncharged_(&services_.budget.other) {}

  void start();  // any thread

 private:
  void look();
  void report_shortage(bool under_pressure);

  const Services services_;
  env::MemoryShare uncharged_;
  int looks_until_clear_ = 0;
  bool was_tight_ = false;
  std::atomic<bool> freeing_{false};
};

}  // namespace graft::server
