#include "sim/workload.h"

#include "sim/run.h"
#include "sim/workloads/append.h"
#include "sim/workloads/bank.h"
#include "sim/workloads/bulk.h"
#include "sim/workloads/busy.h"
#include "sim/workloads/copies.h"
#include "sim/workloads/counters.h"
#include "sim/workloads/crossing.h"
#include "sim/workloads/databases.h"
#include "sim/workloads/expiry.h"
#include "sim/workloads/handovers.h"
#include "sim/workloads/history.h"
#include "sim/workloads/keys.h"
#include "sim/workloads/rollbacks.h"
#include "sim/workloads/rules.h"
#include "sim/workloads/schema.h"
#include "sim/workloads/sessions.h"
#include "sim/workloads/stored.h"
#include "sim/workloads/texts.h"
#include "sim/workloads/unique.h"

namespace graft::sim {

Workload::Workload(SimCluster& cluster, uint64_t seed, int clients) : cluster_(cluster), random_(seed, 7) {
  for (int i = 0; i < clients; i++) {
    const bool routes = (seed + static_cast<uint64_t>(i)) % 2 == 0;
    drivers_.push_back(
        std::make_unique<Driver>(cluster, random_, routes ? Driver::Scheme::kRouting : Driver::Scheme::kDirect));
  }
}

void Workload::start() {
  running_ = true;
  for (int i = 0; i < static_cast<int>(drivers_.size()); i++) operate_later(i);
}

void Workload::operate_later(int client) {
  const Duration rest = random_.chance(0.55) ? cluster_.until_next_burst() : Duration::zero();
  cluster_.scheduler().after(rest + std::chrono::microseconds(random_.below(3000)), [this, client] {
    if (running_) operate(client);
  });
}

void Workload::write(int client, const std::string& what, Transaction transaction, Done done) {
  transaction.rolls_back = transaction.is_explicit && random_.chance(0.03);
  if (random_.chance(0.03)) transaction.timeout = std::chrono::milliseconds(random_.between(1, 8));
  execute(client, what, std::move(transaction), std::move(done));
}

void Workload::read(int client, const std::string& what, Transaction transaction, Done done) {
  transaction.timeout = std::chrono::seconds(1);  // for a member that is cut off
  execute(client, what, std::move(transaction), std::move(done));
}

void Workload::execute(int client, const std::string& what, Transaction transaction, Done done) {
  open_++;
  driver(client).execute(std::move(transaction),
                         [this, client, what, done = std::move(done)](const Completion& completion) {
                           constexpr const char* kOutcomes[] = {" committed", " failed", " unknown"};
                           report().count(what + kOutcomes[static_cast<size_t>(completion.outcome)]);
                           done(completion);
                           open_--;
                           operate_later(client);
                         });
}

std::string Workload::describe_open_operations() const {
  std::string text;
  for (const std::unique_ptr<Driver>& driver : drivers_) text += driver->describe();
  return text;
}

std::vector<std::string> Workload::member_hosts() {
  std::vector<std::string> hosts;
  const int leader = cluster_.leader();
  if (leader < 0) return hosts;
  for (const replication::Member& member : cluster_.machine(leader).replica->status().members)
    hosts.push_back(member.ip);
  return hosts;
}

std::optional<graph::GraphView> Workload::leaders_view(raft::LogIndex at_least) {
  const int leader = cluster_.leader();
  if (leader < 0) return std::nullopt;
  const replication::ReadVersion read = cluster_.machine(leader).replica->applied();
  if (!read.version || read.position.index < at_least) return std::nullopt;
  return graph::GraphView(read.version);
}

const std::vector<std::string>& workload_names() {
  static const std::vector<std::string> kNames = {
      "bank",   "append",   "unique",   "schema", "bulk",      "databases", "history", "busy",      "keys", "expiry",
      "copies", "crossing", "counters", "stored", "handovers", "sessions",  "texts",   "rollbacks", "rules"};
  return kNames;
}

std::unique_ptr<Workload> make_workload(const std::string& name, SimCluster& cluster, uint64_t seed) {
  if (name == "bank") return std::make_unique<BankWorkload>(cluster, seed);
  if (name == "append") return std::make_unique<AppendWorkload>(cluster, seed);
  if (name == "unique") return std::make_unique<UniqueWorkload>(cluster, seed);
  if (name == "rules") return std::make_unique<RulesWorkload>(cluster, seed);
  if (name == "schema") return std::make_unique<SchemaWorkload>(cluster, seed);
  if (name == "bulk") return std::make_unique<BulkWorkload>(cluster, seed);
  if (name == "databases") return std::make_unique<DatabasesWorkload>(cluster, seed);
  if (name == "history") return std::make_unique<HistoryWorkload>(cluster, seed);
  if (name == "busy") return std::make_unique<BusyWorkload>(cluster, seed);
  if (name == "keys") return std::make_unique<KeysWorkload>(cluster, seed);
  if (name == "expiry") return std::make_unique<ExpiryWorkload>(cluster, seed);
  if (name == "copies") return std::make_unique<CopiesWorkload>(cluster, seed);
  if (name == "crossing") return std::make_unique<CrossingWorkload>(cluster, seed);
  if (name == "stored") return std::make_unique<StoredWorkload>(cluster, seed);
  if (name == "counters") return std::make_unique<CountersWorkload>(cluster, seed);
  if (name == "handovers") return std::make_unique<HandoversWorkload>(cluster, seed);
  if (name == "sessions") return std::make_unique<SessionsWorkload>(cluster, seed);
  if (name == "texts") return std::make_unique<TextsWorkload>(cluster, seed);
  if (name == "rollbacks") return std::make_unique<RollbacksWorkload>(cluster, seed);
  return nullptr;
}

}  // namespace graft::sim
