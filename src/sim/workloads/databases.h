#pragma once

#include <deque>

#include "sim/checkers/tenant.h"
#include "sim/workload.h"

namespace graft::sim {

// Two clients each create, replace, copy, stop, start, alias and drop the databases of a tenant, and move on to a new
// tenant when a command goes unanswered. The others write and read items under those names. See checkers/tenant.h.
class DatabasesWorkload final : public Workload {
 public:
  DatabasesWorkload(SimCluster& cluster, uint64_t seed);

  std::vector<std::string> set_up() const override { return {"MERGE (:SetUp)"}; }
  void inspect(const graph::GraphView& view, const std::string& where) override;
  void check_end(const graph::GraphView& view) override;

 private:
  void operate(int client) override;
  TenantCommand choose_command(const TenantModel& model);
  void administer(int client);
  void write_items(int client, size_t tenant, size_t name);
  void read_items(int client, size_t tenant, size_t name);
  void choose_database(Transaction* transaction, size_t tenant, size_t name);
  void note_answer(int client, const Completion& completion, TenantAccess* access);

  std::deque<TenantModel> tenants_;
  std::vector<size_t> administered_;       // the tenant that each client administers
  std::vector<raft::LogIndex> bookmarks_;  // by client
  raft::LogIndex acknowledged_ = 0;        // the newest commit that any client has been told of
  int64_t items_ = 0;
};

}  // namespace graft::sim
