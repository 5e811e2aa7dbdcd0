#include "sim/checkers/restorable.h"

#include <fmt/format.h>

#include "backup/create.h"
#include "graph/access/database_records.h"
#include "graph/write/databases/graph_copy.h"
#include "tools/backup/restore.h"

namespace graft::sim {
namespace {

Status expect_sums(const graph::StateSums& found, const graph::StateSums& wanted) {
  if (found == wanted) return {};
  return Error{ErrorCode::kCorruption, fmt::format("it has {} instead of {}", found.to_string(), wanted.to_string())};
}

// As in a restore into a running cluster, which replays the steps of a copy with all checks.
Status restore_database(replication::SeedWriter& seed, graph::DatabaseNo source, graph::DatabaseNo copy) {
  storage::Store& store = seed.store();
  const auto view_of = [&](graph::DatabaseNo number) { return graph::GraphView(store.applied().in(number)); };
  graph::IdAllocator ids(view_of(copy));
  for (graph::CopyPosition at; at.phase != graph::CopyPosition::Phase::kDone;) {
    graph::ChangeSetBytes changes;
    {
      graph::GraphTransaction sender(store.fork(store.applied().in(copy)), ids, nullptr);
      GRAFT_TRY_ASSIGN(at, graph::copy_step(view_of(source), at, sender));
      if (!sender.has_changes()) continue;
      changes = sender.take_change_set();
    }
    graph::GraphTransaction receiver(store.fork(store.applied().in(copy)), ids, nullptr);
    GRAFT_TRY(receiver.replay(changes, true));
    GRAFT_TRY(receiver.check_constraints());
    GRAFT_TRY(seed.commit(receiver.release_fork()));
  }
  const auto data_sums = [&](graph::DatabaseNo number) {
    const graph::StateSums all = graph::state_sums(view_of(number));
    return graph::StateSums{.nodes = all.nodes, .properties = all.properties, .relationships = all.relationships};
  };
  return expect_sums(data_sums(copy), data_sums(source));
}

}  // namespace

RestoreChecker::RestoreChecker(SimCluster& cluster, uint64_t seed)
    : cluster_(cluster),
      process_(std::make_shared<SimProcess>(cluster.scheduler(), seed, kClientNode)),
      files_(process_, disk_, no_faults_),
      store_(backup::open_object_store("/backups", files_, process_->door()).value()) {}

RestoreChecker::~RestoreChecker() {
  process_->die();
  process_->reap();
}

void RestoreChecker::check(const Machine& machine) {
  const Result<replication::AppliedState> state = machine.replica->applied_state();
  if (!state.ok()) return;
  const Status status = back_up_and_restore(machine, graph::GraphView(state->version));
  if (status.ok() || state->version.cancelled() || machine.damaged) return;
  if (status.error().code == ErrorCode::kUnavailable) return;  // just after a snapshot, a member asks to try again
  cluster_.report().violation(fmt::format("the state of {} at log index {} does not come back from a backup: {}",
                                          machine.host, state->position.index, status.error().message));
}

Status RestoreChecker::back_up_and_restore(const Machine& machine, const graph::GraphView& original) {
  GRAFT_TRY_ASSIGN(const backup::PinnedVersion pinned, backup::PinnedVersion::pin(*machine.replica, *machine.clock));
  GRAFT_TRY_ASSIGN(const backup::Source source,
                   backup::Source::open([&](std::string_view request) { return pinned.answer(request); }, false));
  const replication::Position position = source.header().moment.position;
  GRAFT_TRY_ASSIGN(const std::vector<backup::ClusterFiles> clusters, backup::list_clusters(repository_));
  const raft::LogIndex end = backup::files_of(clusters, position.cluster).end();
  bool by_log = end != 0 && end < position.index && ++checks_ % 2 == 0;
  if (by_log) {
    GRAFT_TRY_ASSIGN(const std::optional<backup::LogRange> lost, backup::archive_log(source, repository_, end));
    by_log = !lost;
  }
  if (!by_log)
    GRAFT_TRY(backup::create_backup(source, repository_, false, [](uint64_t, uint64_t) { return Status(); }));
  cluster_.report().count(by_log ? "restores with the archived log" : "restores of a backup");
  return restore(position, original);
}

Status RestoreChecker::restore(const replication::Position& position, const graph::GraphView& original) {
  GRAFT_TRY_ASSIGN(const std::vector<backup::ClusterFiles> clusters, backup::list_clusters(repository_));
  GRAFT_TRY_ASSIGN(auto seed, replication::SeedWriter::create(files_, "/restored", {.map_reserve_bytes = 1 << 30}));
  tools::SeedBuilder builder(std::move(seed));
  GRAFT_TRY(tools::restore_moment(repository_, backup::files_of(clusters, position.cluster), {.position = position},
                                  builder));
  GRAFT_TRY(builder.settle());
  const storage::Store& store = builder.seed().store();
  GRAFT_TRY(expect_sums(graph::recompute_state_sums(graph::GraphView(store.applied())), graph::state_sums(original)));

  graph::DatabaseNo unused = graph::database_counts(original).last_number;
  for (const graph::DatabaseRecord& database : graph::all_databases(original)) {
    if (database.copying) continue;
    if (const Status status = restore_database(builder.seed(), database.number, ++unused); !status.ok())
      return Error{status.error().code, fmt::format("{} alone: {}", database.name, status.error().message)};
  }
  return {};
}

}  // namespace graft::sim
