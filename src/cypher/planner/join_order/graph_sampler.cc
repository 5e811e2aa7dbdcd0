#include "cypher/planner/join_order/graph_sampler.h"

#include <algorithm>
#include <numeric>

#include "base/work_meter.h"

namespace graft::cypher {
namespace {

constexpr uint64_t kMaxWalkLength = 16;
constexpr uint64_t kMaxNeighboursSeen = 16'384;  // of a hub

}  // namespace

const std::vector<uint64_t>& GraphSampler::sample(graph::EntityKind entity, uint32_t label_or_type) {
  constexpr size_t kSampleSize = 256;
  const auto [known, is_new] = samples_.try_emplace({entity, label_or_type});
  if (is_new) known->second = view_.sample(entity, label_or_type, kSampleSize);
  return known->second;
}

uint64_t GraphSampler::walk(const Step& step, graph::NodeId* node, graph::RelationshipId* relationship) {
  // A restricted view has to test each neighbour.
  const uint64_t enough = view_.access() == nullptr ? kMaxNeighboursSeen : 256;
  graph::NeighbourCursor cursor;
  graph::NeighbourRun run;
  uint64_t count = 0;
  for (view_.expand(*node, step.direction, step.types, &cursor); count < enough && cursor.next(&run);) {
    WorkMeter::steps(1);
    count += run.count;
    random_ = random_ * 6364136223846793005 + 1442695040888963407;
    const auto chosen = static_cast<uint32_t>((random_ >> 32) * count >> 32);
    if (chosen >= run.count) continue;
    *node = run.neighbour(chosen);
    *relationship = run.relationship(chosen);
  }
  return count;
}

GraphSampler::Paths GraphSampler::paths(graph::LabelId from, const Step& step, uint64_t min, uint64_t max,
                                        graph::LabelId to) {
  const auto [known, is_new] = paths_.try_emplace({from, step, min, max, to});
  if (is_new) known->second = walk_paths(sample(graph::EntityKind::kNode, from), step, min, max, to);
  return known->second;
}

double GraphSampler::paths_from(graph::NodeId node, const Step& step, uint64_t max) {
  constexpr size_t kWalks = 16;
  random_ = node;  // every call gets the same estimate for this node
  return walk_paths(std::vector<uint64_t>(kWalks, node), step, 0, max, graph::kNoToken).visited;
}

double GraphSampler::paths_on_arrival(graph::LabelId from, const Step& step, uint64_t max) {
  const auto [known, is_new] = paths_on_arrival_.try_emplace({from, step, max});
  if (!is_new) return known->second;
  const Step there{graph::reversed(step.direction), step.types};
  std::vector<uint64_t> ends = sample(graph::EntityKind::kNode, from);
  graph::RelationshipId ignored = graph::kNoId;
  for (graph::NodeId& node : ends) {
    for (uint64_t length = 0; length < std::min(max, kMaxWalkLength) && walk(there, &node, &ignored) > 0;) ++length;
  }
  return known->second = walk_paths(ends, step, 0, max, graph::kNoToken).visited;
}

GraphSampler::Paths GraphSampler::walk_paths(std::span<const uint64_t> starts, const Step& step, uint64_t min,
                                             uint64_t max, graph::LabelId to) {
  constexpr double kMaxPaths = 1e9;
  Paths sum;
  std::vector<graph::RelationshipId> trail;
  for (graph::NodeId node : starts) {
    trail.clear();
    for (double weight = 1; weight > 0;) {
      sum.visited += weight;
      const bool cut_off = trail.size() == kMaxWalkLength || weight > kMaxPaths;
      if (cut_off || (trail.size() >= min && has_label(node, to))) sum.found += weight;
      if (cut_off || trail.size() >= max) break;
      graph::RelationshipId relationship = graph::kNoId;
      weight *= static_cast<double>(walk(step, &node, &relationship));
      if (std::ranges::count(trail, relationship) > 0) break;
      trail.push_back(relationship);
    }
  }
  const auto mean = [&](double total) {
    return std::min(kMaxPaths, std::max(total, 0.5) / std::max(1.0, static_cast<double>(starts.size())));
  };
  return {mean(sum.visited), mean(sum.found)};
}

std::optional<double> GraphSampler::degree_on_arrival(graph::LabelId label, const Step& back, const Step& onward) {
  constexpr uint64_t kFewestArrivals = 32;
  const auto [known, is_new] = degrees_.try_emplace({label, back, onward});
  if (!is_new) return known->second;
  uint64_t arrivals = 0, degrees = 0;
  const auto arrive = [&](graph::NodeId node) {
    if (!has_label(node, label)) return;
    graph::RelationshipId ignored = graph::kNoId;
    ++arrivals;
    degrees +=
        view_.access() == nullptr ? view_.degree(node, onward.direction, onward.types) : walk(onward, &node, &ignored);
  };
  for (const graph::RelationshipId id :
       sample(graph::EntityKind::kRelationship, back.types.empty() ? graph::kNoToken : back.types[0])) {
    const graph::RelationshipRecord relationship = view_.relationship(id);
    if (back.direction != graph::Direction::kIncoming) arrive(relationship.start);
    if (back.direction != graph::Direction::kOutgoing) arrive(relationship.end);
  }
  WorkMeter::steps(arrivals);
  if (arrivals >= kFewestArrivals && degrees > 0)
    known->second = static_cast<double>(degrees) / static_cast<double>(arrivals);
  return known->second;
}

double GraphSampler::degree_of_neighbours(graph::NodeId node, const Step& step, graph::LabelId label,
                                          const Step& onward) {
  constexpr uint64_t kMostNeighbours = 1024;  // a few of them may have most of the relationships
  const uint64_t seen = std::min(view_.degree(node, step.direction, step.types), kMaxNeighboursSeen);
  const uint64_t stride = 1 + seen / kMostNeighbours;
  std::vector<graph::NodeId> neighbours;
  graph::NeighbourCursor cursor;
  graph::NeighbourRun run;
  view_.expand(node, step.direction, step.types, &cursor);
  for (uint64_t passed = 0, next = 0; next < seen && cursor.next(&run); passed += run.count) {
    for (; next < passed + run.count; next += stride)
      neighbours.push_back(run.neighbour(static_cast<uint32_t>(next - passed)));
  }
  std::erase_if(neighbours, [&](graph::NodeId neighbour) { return !has_label(neighbour, label); });
  std::vector<uint64_t> degrees(neighbours.size());
  view_.degrees(neighbours, onward.direction, onward.types, degrees);
  return std::accumulate(degrees.begin(), degrees.end(), 0.0) / std::max(1.0, static_cast<double>(degrees.size()));
}

// The estimator Duj1 of Haas and Stokes, "Estimating the number of classes in a finite population", 1998.
double GraphSampler::distinct_values(graph::EntityKind entity, uint32_t label_or_type, graph::PropertyKeyId key,
                                     double population) {
  constexpr size_t kMaxBytesRead = 1 << 20;
  const auto [known, is_new] = values_.try_emplace({entity, label_or_type, key}, 1);
  if (!is_new) return known->second;
  std::map<uint64_t, int> counts;
  double size = 0;
  size_t bytes = 0;
  for (const uint64_t id : sample(entity, label_or_type)) {
    const graph::Value value =
        entity == graph::EntityKind::kNode ? view_.node_property(id, key) : view_.relationship_property(id, key);
    ++counts[hash_equivalent(value)];
    ++size;
    bytes += value.heap_bytes();
    if (bytes > kMaxBytesRead) break;
  }
  WorkMeter::steps(counts.size());
  if (counts.empty()) return 1;
  const auto singles =
      static_cast<double>(std::ranges::count_if(counts, [](const auto& entry) { return entry.second == 1; }));
  return known->second =
             size * static_cast<double>(counts.size()) / (size - singles + singles * size / std::max(size, population));
}

}  // namespace graft::cypher
