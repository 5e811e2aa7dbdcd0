#include "sim/workloads/counters.h"

#include <map>

#include <fmt/format.h>

#include "graph/history/history_table.h"
#include "graph/write/counter_limits.h"
#include "graph/write/databases/database_changes.h"
#include "graph/write/writer.h"
#include "replication/commit/fork_writer.h"
#include "replication/members/member_records.h"
#include "replication/recovery/seed.h"
#include "sim/graph_helpers.h"

namespace graft::sim {
namespace {

constexpr int kCountersClients = 3;
constexpr graph::DatabaseNo kAgedNumber = 1;
constexpr const char* kAgedName = "aged";

// Labels and types are left to the unit tests: near their end, each copy of the catalog takes 32 MB.
std::unique_ptr<storage::Fork> with_aged_database(std::unique_ptr<storage::Fork> fork, SimRandom random) {
  const auto maybe_near = [&](uint64_t end) { return random.chance(0.3) ? end - random.between(2, 12) : 1; };
  fork->select(kAgedNumber);
  graph::put_meta(*fork, {.generation = graph::kMaxGeneration - static_cast<uint32_t>(random.below(4)),
                          .next_node_block = maybe_near(graph::kMaxBlocks),
                          .next_relationship_block = maybe_near(graph::kMaxBlocks),
                          .next_key = static_cast<uint32_t>(maybe_near(graph::kMaxPropertyKeys)),
                          .next_index = static_cast<uint32_t>(maybe_near(graph::kMaxIndexes))});
  graph::HistoryState history;
  history.first_page = history.tail_page = (uint64_t{graph::kHistoryTables} << graph::kHistorySegmentBits) - 1;
  fork->put(graph::kMetaTable, graph::kHistoryStatePage,
            {reinterpret_cast<const char*>(&history), graph::kShortHistoryStateBytes});

  replication::ForkWriter writer(std::move(fork));
  graph::GraphTransaction& records = writer.in(0);
  replication::set_cluster_format(records, replication::kNewestFormat);
  graph::put_database(records, {.name = kAgedName, .number = kAgedNumber});
  records.set_system_record(graph::database_number_key(kAgedNumber), kAgedName);
  records.set_system_record(graph::kDatabaseCountsKey,
                            graph::encode_database_counts({static_cast<graph::DatabaseNo>(maybe_near(UINT32_MAX)), 2}));
  return writer.release_fork();
}

}  // namespace

CountersWorkload::CountersWorkload(SimCluster& cluster, uint64_t seed) : Workload(cluster, seed, kCountersClients) {
  for (int i = 0; i < cluster.size() && cluster.machine(i).founder; i++) {
    DiskFaults no_faults;
    SimFileSystem files(std::make_shared<SimProcess>(cluster.scheduler(), seed, i), cluster.machine(i).disk, no_faults);
    const auto writer = replication::SeedWriter::create(files, "/data", {.map_reserve_bytes = 1 << 30}).value();
    GRAFT_CHECK(writer->commit(with_aged_database(writer->fork(), SimRandom(seed, 20))).ok() && writer->finish().ok());
  }
}

void CountersWorkload::operate(int client) {
  const uint64_t dice = random().below(10), variant = random().below(12);
  Transaction transaction{.is_explicit = random().chance(0.3), .database = kAgedName};
  std::optional<size_t> number;
  if (dice < 2) {
    transaction.queries = {{fmt::format("CREATE INDEX IF NOT EXISTS FOR (n:Item) ON (n.key{})", variant)}};
  } else {
    constexpr const char* kDropAndStoreAgain =
        "MATCH (n:Item) UNWIND n.numbers AS k WITH collect(k) + $number AS numbers "
        "CALL db.dropDB() CREATE (:Item {numbers: numbers})";
    const std::string store =
        fmt::format("CREATE (n:Item:Label{0} {{numbers: [$number], key{0}: 1}})-[:TYPE{0}]->(n)", variant);
    number = outcomes_.size();
    outcomes_.push_back(Outcome::kUnknown);
    transaction.queries = {{dice == 2 ? kDropAndStoreAgain : store, {{"number", integer(*number)}}}};
  }
  write(client, dice == 2 ? "drops" : "changes", std::move(transaction), [this, number](const Completion& completion) {
    if (number) outcomes_[*number] = completion.outcome;
    if (completion.message.find("used up") != std::string::npos) report().count("refusals at a counter's end");
  });
}

void CountersWorkload::inspect(const graph::GraphView& view, const std::string& where) {
  const graph::GraphView aged(view.version().in(kAgedNumber));
  if (const size_t found = nodes_of(aged, "Item").size(); found != aged.node_count())
    report().violation(fmt::format("{}: a scan finds {} of {} nodes", where, found, aged.node_count()));
}

void CountersWorkload::check_end(const graph::GraphView& view) {
  const graph::GraphView aged(view.version().in(kAgedNumber));
  std::map<int64_t, int> times;
  for (const graph::NodeId node : nodes_of(aged, "Item"))
    for (const int64_t number : integers_of(property_of(aged, node, "numbers"))) times[number]++;
  for (int64_t number = 0; number < std::ssize(outcomes_); number++) {
    const Outcome outcome = outcomes_[static_cast<size_t>(number)];
    const int least = outcome == Outcome::kCommitted ? 1 : 0, most = outcome == Outcome::kFailed ? 0 : 1;
    if (times[number] < least || times[number] > most)
      report().violation(fmt::format("number {} is stored {} times, not {} to {}", number, times[number], least, most));
  }
}

}  // namespace graft::sim
