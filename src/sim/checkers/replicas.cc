#include "sim/checkers/replicas.h"

#include <fmt/format.h>

#include "sim/checkers/roots.h"
#include "sim/graph_helpers.h"
#include "storage/extent_check.h"

namespace graft::sim {
namespace {

constexpr uint64_t kSamplesPerExtentCheck = 7;

// The sums do not cover the labels' bitmaps. Unless their bit rot is found first, checkers take it for lost nodes.
void read_label_bitmaps(const graph::GraphView& view) {
  for (const graph::DatabaseNo root : whole_roots(view)) {
    const graph::GraphView own(view.version().in(root));
    for (const std::string& label : own.catalog().labels()) nodes_of(own, label);
  }
}

}  // namespace

void ReplicaChecker::compare(const std::string& host, const replication::Position& position,
                             const graph::StateSums& sums) {
  if (cluster_.has_several_histories()) return seen_.clear();
  auto [it, first] = seen_.emplace(std::pair(position.epoch, position.index), Seen{sums, host});
  if (first || it->second.sums == sums) return;
  cluster_.report().violation(fmt::format("state sums differ at log index {}: {} has {}, {} has {}", position.index,
                                          host, sums.to_string(), it->second.host, it->second.sums.to_string()));
}

void ReplicaChecker::check_extents(const std::string& host, const storage::VersionRef& version) {
  if (const Status checked = storage::check_extents(version); !checked.ok())
    cluster_.report().violation(fmt::format("{}: {}", host, checked.error().message));
  // A root that is forgotten keeps its extents reachable.
  if (const auto stray = check_roots(graph::GraphView(version)); stray && !version.cancelled())
    cluster_.report().violation(fmt::format("{}: {}", host, *stray));
}

void ReplicaChecker::sample(const Inspect& inspect) {
  for (int i : cluster_.up()) {
    const Machine& m = cluster_.machine(i);
    const replication::ReadVersion read = m.replica->applied();
    if (!read.version) continue;
    raft::LogIndex& last = inspected_[i];
    if (read.position.index == last) continue;
    last = read.position.index;
    const graph::GraphView view(read.version);
    const graph::StateSums sums = graph::state_sums(view);
    if (read.version.cancelled()) continue;  // damaged
    const size_t known = cluster_.report().violations().size();
    compare(m.host, read.position, sums);
    inspect(view, fmt::format("on {} at log index {}", m.host, read.position.index));
    if (read.version.cancelled()) cluster_.report().forget_since(known);
    if (++samples_ % kSamplesPerExtentCheck == 0) check_extents(m.host, read.version);
  }
  cluster_.report().count("samples");
}

graph::StateSums ReplicaChecker::check_pages(raft::LogIndex* index, bool* damaged) {
  *damaged = false;
  graph::StateSums last;
  for (int i : cluster_.up()) {
    const Machine& m = cluster_.machine(i);
    const replication::ReadVersion read = m.replica->applied();
    if (!read.version) continue;
    const graph::GraphView view(read.version);
    const graph::StateSums carried = graph::state_sums(view);
    const graph::StateSums found = graph::recompute_state_sums(view);
    read_label_bitmaps(view);
    if (read.version.cancelled()) {
      *damaged |= m.replica->status().state != replication::ReplicaState::kRemoved;  // a removed member never heals
      continue;
    }
    compare(m.host, read.position, carried);
    check_extents(m.host, read.version);
    if (!(carried == found)) {
      cluster_.report().violation(
          fmt::format("{} carries sums {} and holds {}", m.host, carried.to_string(), found.to_string()));
    }
    last = carried;
    *index = read.position.index;
  }
  return last;
}

}  // namespace graft::sim
