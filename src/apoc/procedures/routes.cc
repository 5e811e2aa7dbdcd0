// apoc.algo.*, apoc.neighbors.* and apoc.nodes.cycles: searches along the relationships that a filter allows.
#include <absl/container/flat_hash_set.h>

#include <array>
#include <cmath>
#include <numbers>
#include <queue>
#include <set>

#include "apoc/procedures/definition.h"
#include "apoc/procedures/path_filters.h"
#include "cypher/functions/entities.h"
#include "cypher/procedures/entity_changes.h"
#include "graph/value/cypher_text.h"

namespace graft::cypher::apoc {
namespace {

using graph::NodeId;
using graph::RelationshipId;

NodeId stored_node(const ProcedureCall& call, size_t i) { return nodes_in(call, call.arguments[i])[0]; }

RelationshipFilter filter_at(const ProcedureCall& call, size_t i) {
  return {call.query.view().catalog(), string_at(call.arguments, i, "")};
}

// Dijkstra's algorithm, or A* with an estimate. To find several paths it settles each node that many times, as APOC
// does.
struct CheapestPaths {
  struct Step {
    size_t previous;
    RelationshipFilter::Hop hop;
    double cost;
  };

  // Rows of a path and its cost.
  std::vector<Row> find(NodeId start, NodeId end) {
    steps = {{0, {graph::kNoId, start}, 0}};
    using Entry = std::pair<double, size_t>;
    std::priority_queue<Entry, std::vector<Entry>, std::greater<>> queue;
    absl::flat_hash_map<NodeId, int64_t> settled;
    std::vector<Row> rows;
    for (queue.emplace(0, 0); !queue.empty() && std::ssize(rows) < wanted; context.tick()) {
      const size_t at = queue.top().second;
      queue.pop();
      const Step step = steps[at];
      if (settled[step.hop.node]++ >= wanted) continue;
      if (step.hop.node == end) {
        rows.push_back({Value::path(path_to(at)), Value::floating(step.cost)});
        continue;
      }
      for (const RelationshipFilter::Hop& hop : filter.hops(context.view(), step.hop.node)) {
        context.tick();
        if (settled[hop.node] >= wanted ||
            (settled[hop.node] > 0 && std::ranges::count(path_to(at).nodes, hop.node) > 0))
          continue;
        const double cost = step.cost + weight(hop.relationship), rank = cost + estimate(hop.node);
        if (cost > max_cost) continue;
        queue.emplace(std::isnan(rank) ? HUGE_VAL : rank, steps.size());
        steps.push_back({at, hop, cost});
      }
    }
    return rows;
  }

  graph::Path path_to(size_t at) const {
    graph::Path path;
    for (; at != 0; at = steps[at].previous) {
      context.tick();
      path.nodes.push_back(steps[at].hop.node);
      path.relationships.push_back(steps[at].hop.relationship);
    }
    path.nodes.push_back(steps[0].hop.node);
    std::ranges::reverse(path.nodes);
    std::ranges::reverse(path.relationships);
    return path;
  }

  QueryContext& context;
  RelationshipFilter filter;
  std::function<double(RelationshipId)> weight = [](RelationshipId) { return 1.0; };
  std::function<double(NodeId)> estimate = [](NodeId) { return 0.0; };
  int64_t wanted = 1;
  double max_cost = HUGE_VAL;
  std::vector<Step> steps{};
};

double numeric_property(QueryContext& context, const Value& owner, std::string_view key, const Value& otherwise = {}) {
  Value value = property_of(context, owner, key);
  if (value.type() == ValueType::kString) value = call_function(context, "toFloat", {value});
  if (value.is_null()) value = otherwise;
  if (!value.is_number())
    throw_error(ErrorCode::kArgument,
                "The search needs a number in the property '" + std::string(key) + "' everywhere");
  return value.as_number();
}

Rows dijkstra(const ProcedureCall& call) {
  const Row& a = call.arguments;
  CheapestPaths search{.context = call.query, .filter = filter_at(call, 2), .wanted = a[5].as_integer()};
  search.weight = [&](RelationshipId id) {
    return numeric_property(call.query, Value::relationship(id), a[3].as_string(), a[4]);
  };
  return make_rows(search.find(stored_node(call, 0), stored_node(call, 1)));
}

// The estimate is the straight line to the end node, in metres.
Rows a_star_by(const ProcedureCall& call, const ApocConfig& config, const Value& default_weight) {
  const std::string weight = config.text("weight", "distance"), point = config.text("pointPropName"),
                    y = config.text("y", "latitude"), x = config.text("x", "longitude");
  const auto place = [&](NodeId node) {
    const Value owner = point.empty() ? Value::node(node) : property_of(call.query, Value::node(node), point);
    const double latitude = numeric_property(call.query, owner, y) * std::numbers::pi / 180,
                 longitude = numeric_property(call.query, owner, x) * std::numbers::pi / 180;
    return std::array{std::cos(latitude) * std::cos(longitude), std::cos(latitude) * std::sin(longitude),
                      std::sin(latitude)};
  };
  CheapestPaths search{call.query, filter_at(call, 2)};
  search.weight = [&](RelationshipId id) {
    return numeric_property(call.query, Value::relationship(id), weight, default_weight);
  };
  search.estimate = [&, goal = place(stored_node(call, 1))](NodeId node) {
    constexpr double kEarthRadiusMetres = 6'371'000;
    const auto at = place(node);
    return kEarthRadiusMetres * std::hypot(at[0] - goal[0], at[1] - goal[1], at[2] - goal[2]);
  };
  return make_rows(search.find(stored_node(call, 0), stored_node(call, 1)));
}

Rows a_star(const ProcedureCall& call) {
  const Row& a = call.arguments;
  return a_star_by(call, ApocConfig(Value::map({{"weight", a[3]}, {"y", a[4]}, {"x", a[5]}})), {});
}

Rows a_star_config(const ProcedureCall& call) {
  const Value given = option_of(call.arguments[3], "default");
  return a_star_by(call, ApocConfig(call.arguments[3]),
                   given.is_null() ? Value::floating(std::numeric_limits<double>::max()) : given);
}

Rows all_simple_paths(const ProcedureCall& call) {
  const Row& a = call.arguments;
  if (a[3].as_integer() < 0) return make_rows({});
  return delegate(call, "apoc.path.expandConfig",
                  {a[0], Value::map({{"relationshipFilter", a[2]},
                                     {"terminatorNodes", Value::list({a[1]})},
                                     {"filterStartNode", Value::boolean(true)},
                                     {"uniqueness", Value::string("NODE_PATH")},
                                     {"maxLevel", a[3]},
                                     {"bfs", Value::boolean(false)}})});
}

// For each neighbour of each node, one of the shortest ways back.
Rows cycles(const ProcedureCall& call) {
  const ApocConfig config(call.arguments[1]);
  std::string types;
  for (const Value given = config.value("relTypes"); const Value& type : items_of(given))
    append(call.query, graph::quoted_name(string_argument(type)) + ">|", &types);
  CheapestPaths search{call.query, {call.query.view().catalog(), types.empty() ? ">" : types}};
  search.max_cost = static_cast<double>(config.integer("maxDepth", INT64_MAX));
  std::vector<Row> rows;
  for (const NodeId start : nodes_in(call, call.arguments[0])) {
    absl::flat_hash_set<NodeId> tried;
    for (const RelationshipFilter::Hop& hop : search.filter.hops(call.query.view(), start)) {
      if (!tried.insert(hop.node).second) continue;
      for (const Row& back : search.find(hop.node, start)) {
        graph::Path path = back[0].as_path();
        path.nodes.insert(path.nodes.begin(), start);
        path.relationships.insert(path.relationships.begin(), hop.relationship);
        rows.push_back({Value::path(std::move(path))});
      }
    }
  }
  return make_rows(std::move(rows));
}

Rows cover(const ProcedureCall& call) {
  const std::vector<NodeId> given = nodes_in(call, call.arguments[0]);
  const std::set<NodeId> nodes(given.begin(), given.end());
  const RelationshipFilter outgoing(call.query.view().catalog(), ">");
  std::vector<Row> rows;
  for (const NodeId node : nodes) {
    for (const RelationshipFilter::Hop& hop : outgoing.hops(call.query.view(), node))
      if (nodes.contains(hop.node)) rows.push_back({Value::relationship(hop.relationship)});
  }
  return make_rows(std::move(rows));
}

// The nodes by their distance from 1 on, up to the limit or to the first distance without any. As in APOC, a node with
// a self-loop is its own neighbour.
std::vector<std::vector<NodeId>> neighbours_by_distance(const ProcedureCall& call) {
  const RelationshipFilter filter = filter_at(call, 1);
  std::vector<std::vector<NodeId>> levels = {{stored_node(call, 0)}};
  absl::flat_hash_set<NodeId> seen;
  while (std::ssize(levels) <= call.arguments[2].as_integer() && !levels.back().empty()) {
    std::vector<NodeId> next;
    for (const NodeId node : levels.back()) {
      for (const RelationshipFilter::Hop& hop : filter.hops(call.query.view(), node))
        if (seen.insert(hop.node).second) next.push_back(hop.node);
    }
    seen.insert(levels[0][0]);
    std::ranges::sort(next);
    levels.push_back(std::move(next));
  }
  levels.erase(levels.begin());
  return levels;
}

struct Neighbours {
  enum Hops : uint8_t { kAt, kUpTo, kEach } hops;
  bool counts;

  Rows operator()(const ProcedureCall& call) const {
    const int64_t distance = call.arguments[2].as_integer();
    if (distance < 1 || call.arguments[1].as_string().empty()) return make_rows({});
    const std::vector<std::vector<NodeId>> levels = neighbours_by_distance(call);
    List values;
    if (hops == kEach) {
      for (int64_t i = 0; i < distance; ++i) {
        const std::vector<NodeId>& level = levels[std::min<size_t>(i, levels.size() - 1)];
        push(call.query, counts ? count_value(level.size()) : node_list(level), &values);
      }
      return counts ? make_rows({{Value::list(values)}}) : row_for_each(call.query, Value::list(values));
    }
    std::vector<NodeId> nodes;
    for (const auto& level : std::span(levels).last(hops == kAt ? 1 : levels.size()))
      nodes.insert(nodes.end(), level.begin(), level.end());
    if (hops == kUpTo) std::erase(nodes, call.arguments[0].as_node());
    std::ranges::sort(nodes);
    return counts ? make_rows({{count_value(nodes.size())}}) : row_for_each(call.query, node_list(nodes));
  }
};

// The spherical law of cosines, with APOC's length of a degree.
Rows sort_by_distance(const ProcedureCall& call) {
  constexpr double kRadians = std::numbers::pi / 180, kKilometresPerDegree = 60 * 1.1515 * 1.609344;
  std::vector<Row> rows;
  for (const Value& path : call.arguments[0].items()) {
    if (path.type() != ValueType::kPath) throw_type("Path", path);
    const auto angle = [&](size_t i, const char* key) {
      return kRadians * numeric_property(call.query, Value::node(path.as_path().nodes[i]), key);
    };
    double sum = 0;
    for (size_t i = 1; i < path.as_path().nodes.size(); ++i, call.query.tick()) {
      const double a = angle(i - 1, "latitude"), b = angle(i, "latitude"),
                   turn = angle(i - 1, "longitude") - angle(i, "longitude");
      sum += std::acos(std::clamp(std::sin(a) * std::sin(b) + std::cos(a) * std::cos(b) * std::cos(turn), -1.0, 1.0));
    }
    rows.push_back({path, Value::floating(sum / kRadians * kKilometresPerDegree)});
  }
  sort_stably(call.query, &rows,
              [](const Row& a, const Row& b) { return std::strong_order(a[1].as_float(), b[1].as_float()) < 0; });
  return make_rows(std::move(rows));
}

}  // namespace

void add_route_procedures(ProcedureRegistry& registry) {
  const std::string ends = "(startNode :: NODE, endNode :: NODE, relTypesAndDirections :: STRING?, ",
                    weighted = ") :: (path :: PATH, weight :: FLOAT)",
                    around = "(node :: NODE, relTypes = '' :: STRING, distance = 1 :: INTEGER) :: ";
  using enum Neighbours::Hops;
  add_procedures(
      registry,
      {{"algo.dijkstra" + ends +
            "weightPropertyName :: STRING, defaultWeight = NaN :: FLOAT, numberOfWantedPaths = 1 :: INTEGER" + weighted,
        dijkstra, "The cheapest paths between two nodes."},
       {"algo.aStar" + ends + "weightPropertyName :: STRING, latPropertyName :: STRING, lonPropertyName :: STRING" +
            weighted,
        a_star, "The cheapest path between two nodes with coordinates, for weights in metres."},
       {"algo.aStarConfig" + ends + "config :: MAP" + weighted, a_star_config,
        "apoc.algo.aStar with the options weight, default, x, y and pointPropName."},
       {"algo.allSimplePaths" + ends + "maxNodes :: INTEGER) :: (path :: PATH)", all_simple_paths,
        "The paths up to a length between two nodes that repeat no node."},
       {"algo.cover(nodes :: ANY) :: (rel :: RELATIONSHIP)", cover, "The relationships between the given nodes."},
       {"nodes.cycles(nodes :: LIST<NODE>, config = {} :: MAP) :: (path :: PATH)", cycles,
        "The shortest cycle through each node and each of its successors."},
       {"spatial.sortByDistance(paths :: LIST<PATH>) :: (path :: PATH, distance :: FLOAT)", sort_by_distance,
        "Paths by their length in kilometres, from the latitude and longitude of their nodes."},
       {"neighbors.athop" + around + "(node :: NODE)", Neighbours{kAt, false}, "The nodes at a distance."},
       {"neighbors.athop.count" + around + "(value :: INTEGER)", Neighbours{kAt, true},
        "The number of nodes at a distance."},
       {"neighbors.tohop" + around + "(node :: NODE)", Neighbours{kUpTo, false}, "The nodes up to a distance."},
       {"neighbors.tohop.count" + around + "(value :: INTEGER)", Neighbours{kUpTo, true},
        "The number of nodes up to a distance."},
       {"neighbors.byhop" + around + "(nodes :: LIST<NODE>)", Neighbours{kEach, false}, "The nodes at each distance."},
       {"neighbors.byhop.count" + around + "(value :: LIST<ANY>)", Neighbours{kEach, true},
        "The number of nodes at each distance."}});
}

}  // namespace graft::cypher::apoc
