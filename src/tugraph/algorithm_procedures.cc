// TuGraph's algo.*. Unless they are configured otherwise, paths ignore the direction of relationships.
#include <algorithm>

#include "cypher/paths/path_search.h"
#include "cypher/procedures/builtin.h"
#include "cypher/runtime/query_context.h"
#include "gds/whole_graph_rank.h"
#include "tugraph/functions.h"
#include "tugraph/path_options.h"
#include "tugraph/tugraph_procedures.h"

namespace graft::cypher {
namespace {

using graph::NodeId;
using graph::Value;

// max_hops: unless the configuration has them.
std::vector<graph::Path> shortest(const ProcedureCall& call, bool all, std::optional<uint64_t> max_hops = {}) {
  constexpr Slot kPath = 0, kRelationship = 1;
  NodeId from = call.arguments[0].as_node(), to = call.arguments[1].as_node();
  Arena arena;
  SearchPattern pattern{.segments = {configured_segment(call.arguments[2], dialect_of(call), kRelationship, &arena)},
                        .path = kPath};
  if (from == to) return {graph::Path{{from}, {}}};
  if (!pattern.segments[0].rounds.max) pattern.segments[0].rounds.max = max_hops;
  pattern.junctions.resize(2);
  const SearchPattern backward = mirrored(pattern);
  Value locals[2];
  const Value& path = locals[kPath];
  const std::vector<bool> wanted = {true, false};
  SearchContext context{Frame{call.query, nullptr, 0, locals}};
  PathSearch search(&context, pattern, backward, wanted);
  search.start(from, to, {all ? PathSelection::kShortestGroups : PathSelection::kShortest});
  std::vector<graph::Path> paths;
  MemoryAccount memory(call.query);
  for (SearchProgress progress = search.next(); progress != SearchProgress::kDone; progress = search.next()) {
    if (progress != SearchProgress::kFound) continue;
    search.bind();
    memory.charge(path.heap_bytes());
    paths.push_back(path.as_path());
  }
  return paths;
}

std::unique_ptr<ProcedureRows> shortest_path(const ProcedureCall& call) {
  std::vector<Row> rows;
  for (graph::Path& path : shortest(call, false)) {
    auto nodes = static_cast<int64_t>(path.nodes.size());
    rows.push_back({Value::integer(nodes), Value::floating(static_cast<double>(path.relationships.size())),
                    Value::path(std::move(path))});
    break;
  }
  return make_rows(std::move(rows));
}

// Always one row, with a node count of 0 where no path has a relationship. The path is a text.
std::unique_ptr<ProcedureRows> shortest_path_in_dialect(const ProcedureCall& call) {
  constexpr uint64_t kDefaultHops = 20;
  const std::vector<graph::Path> paths = shortest(call, false, kDefaultHops);
  if (paths.empty() || paths[0].relationships.empty())
    return make_rows({{Value::integer(0), Value::floating(0), Value::string("[]")}});
  const graph::Path& path = paths[0];
  std::string text = "[V[" + std::to_string(path.nodes[0]) + "]";
  for (size_t i = 0; i < path.relationships.size(); ++i)
    text +=
        ",E[" + relationship_uid(call.query, path.relationships[i]) + "],V[" + std::to_string(path.nodes[i + 1]) + "]";
  return make_rows({{Value::integer(std::ssize(path.nodes)),
                     Value::floating(static_cast<double>(path.relationships.size())), Value::string(text + "]")}});
}

std::unique_ptr<ProcedureRows> all_shortest_paths(const ProcedureCall& call) {
  const bool tugraph = dialect_of(call) == Dialect::kTuGraph;
  std::vector<Row> rows;
  for (const graph::Path& path : shortest(call, true)) {
    call.query.tick();
    graph::List nodes, relationships;
    for (NodeId id : path.nodes) nodes.push_back(Value::integer(static_cast<int64_t>(id)));
    for (graph::RelationshipId id : path.relationships) {
      relationships.push_back(tugraph ? Value::string(relationship_uid(call.query, id))
                                      : Value::integer(static_cast<int64_t>(id)));
    }
    const int64_t hops = std::ssize(path.relationships);
    rows.push_back({Value::list(std::move(nodes)), Value::list(std::move(relationships)),
                    tugraph ? Value::floating(static_cast<double>(hops)) : Value::integer(hops)});
  }
  return make_rows(std::move(rows));
}

std::unique_ptr<ProcedureRows> pagerank(const ProcedureCall& call) {
  int64_t iterations = call.arguments[0].as_integer();
  if (iterations < 0 || iterations > 10'000)
    throw_error(ErrorCode::kArgument, "num_iterations must be from 0 to 10000, not " + std::to_string(iterations));
  return page_rank_of_all(call.query, iterations);
}

// |A and B| / |A or B| of two lists as sets.
std::unique_ptr<ProcedureRows> jaccard(const ProcedureCall& call) {
  auto set_of = [&](const Value& list) {
    call.query.room_for(bytes_to_copy(list));
    graph::List values = list.as_list();
    std::sort(values.begin(), values.end(),
              [&](const Value& a, const Value& b) { return call.query.tick(), graph::compare_order(a, b) < 0; });
    values.erase(std::unique(values.begin(), values.end(),
                             [](const Value& a, const Value& b) { return graph::compare_order(a, b) == 0; }),
                 values.end());
    return values;
  };
  graph::List left = set_of(call.arguments[0]), right = set_of(call.arguments[1]);
  size_t both = 0;
  for (size_t l = 0, r = 0; l < left.size() && r < right.size();) {
    call.query.tick();
    auto compared = graph::compare_order(left[l], right[r]);
    both += compared == 0 ? 1 : 0;
    if (compared <= 0) ++l;
    if (compared >= 0) ++r;
  }
  size_t either = left.size() + right.size() - both;
  if (either == 0 && dialect_of(call) == Dialect::kTuGraph) return make_rows({{Value()}});
  return make_rows({{Value::floating(either == 0 ? 0.0 : static_cast<double>(both) / static_cast<double>(either))}});
}

}  // namespace

void add_algorithm_procedures(ProcedureRegistry& r) {
  std::vector<ProcedureInput> ends{
      {"startNode", "NODE", {}}, {"endNode", "NODE", {}}, {"config", "MAP", Value::map({})}};
  const bool tugraph = r.dialect() == Dialect::kTuGraph;
  r.add_reading("algo.shortestPath", ends,
                {{"nodeCount", "INTEGER"}, {"totalCost", "FLOAT"}, {"path", tugraph ? "STRING" : "PATH"}},
                "One of the shortest paths between two nodes. Configuration: maxHops, direction, relationshipQuery.",
                tugraph ? shortest_path_in_dialect : shortest_path);
  r.add_reading("algo.allShortestPaths", ends,
                {{"nodeIds", "LIST<INTEGER>"},
                 {"relationshipIds", tugraph ? "LIST<STRING>" : "LIST<INTEGER>"},
                 {"cost", tugraph ? "FLOAT" : "INTEGER"}},
                "All shortest paths between two nodes. Configuration: as for algo.shortestPath.", all_shortest_paths);
  r.add_reading("algo.pagerank", {{"num_iterations", "INTEGER", {}}}, {{"node", "NODE"}, {"pr", "FLOAT"}},
                "The page rank of every node, damping 0.85.", pagerank);
  r.add_reading("algo.jaccard", {{"lhs", "LIST<ANY>", {}}, {"rhs", "LIST<ANY>", {}}}, {{"similarity", "FLOAT"}},
                "How much two lists, as sets, have in common.", jaccard);
}

}  // namespace graft::cypher
