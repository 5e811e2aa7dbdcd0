// The functions gds.alpha.linkprediction.*: how close two nodes of the database are, by their neighbours.

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <iterator>

#include "cypher/functions/function_helpers.h"
#include "gds/operation.h"

namespace graft::cypher::gds {
namespace {

using NodeIds = std::vector<graph::NodeId>;

graph::NodeId node_to_link(const Value& value) {
  if (value.type() != ValueType::kNode) throw_type("Node", value);
  return value.as_node();
}

// The two nodes of a call, and the relationships that its configuration chooses.
class NodePair {
 public:
  NodePair(QueryContext& query, Arguments args)
      : view_(query.view()), first_(node_to_link(args[0])), second_(node_to_link(args[1])) {
    constexpr graph::Direction kChoices[] = {graph::Direction::kBoth, graph::Direction::kOutgoing,
                                             graph::Direction::kIncoming};
    Config config(args.size() > 2 ? args[2] : Value());
    const auto given = [&](std::string_view key) {
      return args.size() > 2 && args[2].type() == ValueType::kMap ? args[2].find(key) : nullptr;
    };
    const auto is_empty = [](const Value* value) { return value != nullptr && identical(*value, Value::string("")); };
    // In GDS a null or empty direction means OUTGOING, and no relationship has the empty type.
    const Value* direction = given("direction");
    if (direction != nullptr && (direction->is_null() || is_empty(direction))) direction_ = graph::Direction::kOutgoing;
    else direction_ = kChoices[config.choice("direction", {"BOTH", "OUTGOING", "INCOMING"})];
    unknown_type_ = is_empty(given("relationshipQuery"));
    if (const std::string name = config.text("relationshipQuery"); !name.empty()) {
      const std::optional<graph::TypeId> type = view_.catalog().type(name);
      if (type) types_.push_back(*type);
      unknown_type_ = !type;
    }
  }

  double common_neighbours() const { return static_cast<double>(common().size()); }
  double total_neighbours() const {
    NodeIds all;
    std::ranges::set_union(neighbours(first_), neighbours(second_), std::back_inserter(all));
    return static_cast<double>(all.size());
  }
  double preferential_attachment() const { return degree(first_) * degree(second_); }
  double adamic_adar() const {
    double sum = 0;
    for (const graph::NodeId node : common()) sum += 1 / std::log(degree(node));
    return sum;
  }
  double resource_allocation() const {
    double sum = 0;
    for (const graph::NodeId node : common()) sum += 1 / degree(node);
    return sum;
  }

 private:
  // Sorted, each once.
  NodeIds neighbours(graph::NodeId node, bool with_itself = false) const {
    NodeIds ids;
    if (unknown_type_ || !view_.node_exists(node)) return ids;
    graph::NeighbourCursor cursor;
    view_.expand(node, direction_, types_, &cursor);
    for (graph::NeighbourRun run; cursor.next(&run);) {
      WorkMeter::steps(run.count);
      for (uint32_t i = 0; i < run.count; ++i) ids.push_back(run.neighbour(i));
    }
    if (!with_itself) std::erase(ids, node);
    std::sort(ids.begin(), ids.end(), algorithms::metered(std::less<>()));
    ids.erase(std::unique(ids.begin(), ids.end()), ids.end());
    return ids;
  }

  // As in GDS, only the second node's loop makes it its own neighbour.
  NodeIds common() const {
    NodeIds both;
    if (first_ != second_)
      std::ranges::set_intersection(neighbours(first_), neighbours(second_, true), std::back_inserter(both));
    return both;
  }

  // A loop counts once.
  double degree(graph::NodeId node) const {
    WorkMeter::steps(16);
    if (unknown_type_ || !view_.node_exists(node)) return 0;
    std::vector<graph::RelationshipId> loops;
    if (direction_ == graph::Direction::kBoth)
      view_.relationships_between(node, node, graph::Direction::kOutgoing, types_, &loops);
    return static_cast<double>(view_.degree(node, direction_, types_) - loops.size());
  }

  const graph::GraphView& view_;
  const graph::NodeId first_, second_;
  graph::Direction direction_ = graph::Direction::kBoth;
  std::vector<graph::TypeId> types_;  // empty: all
  bool unknown_type_ = false;
};

template <double (NodePair::*kScore)() const>
void add_link_score(FunctionTable& table, std::string_view name, std::string_view description) {
  const auto call = [](QueryContext& query, Arguments args) {
    return args[0].is_null() || args[1].is_null() ? Value() : Value::floating((NodePair(query, args).*kScore)());
  };
  table.scalar(
      fmt::format("gds.alpha.linkprediction.{}(node1 :: NODE, node2 :: NODE, config = {{}} :: MAP) :: FLOAT", name),
      "Numeric", call, description, std::nullopt, true);
}

Value same_community(QueryContext& query, Arguments args) {
  if (args[0].is_null() || args[1].is_null()) return Value::floating(0);
  const graph::GraphView& view = query.view();
  const graph::NodeId a = node_to_link(args[0]), b = node_to_link(args[1]);
  const auto key =
      view.catalog().property_key(args.size() > 2 && !args[2].is_null() ? string_argument(args[2]) : "community");
  if (!key || !view.node_exists(a) || !view.node_exists(b)) return Value::floating(0);
  return Value::floating(graph::compare_equal(view.node_property(a, *key), view.node_property(b, *key)) == 1 ? 1 : 0);
}

}  // namespace

void add_link_prediction_functions(FunctionTable& table) {
  add_link_score<&NodePair::common_neighbours>(table, "commonNeighbors", "How many nodes are neighbours of both.");
  add_link_score<&NodePair::total_neighbours>(table, "totalNeighbors", "How many nodes are neighbours of either.");
  add_link_score<&NodePair::preferential_attachment>(table, "preferentialAttachment", "The product of the degrees.");
  add_link_score<&NodePair::adamic_adar>(table, "adamicAdar", "The sum of 1 / log(degree) over common neighbours.");
  add_link_score<&NodePair::resource_allocation>(table, "resourceAllocation",
                                                 "The sum of 1 / degree over common neighbours.");
  table.scalar(
      "gds.alpha.linkprediction.sameCommunity(node1 :: NODE, node2 :: NODE, communityProperty = community :: STRING) "
      ":: FLOAT",
      "Numeric", same_community, "1 if both nodes have the same value of a property, else 0.", std::nullopt, true);
  // The names in later versions of GDS, which its newer clients call.
  for (const char* name : {"commonNeighbors", "totalNeighbors", "preferentialAttachment", "adamicAdar",
                           "resourceAllocation", "sameCommunity"})
    table.alias(fmt::format("gds.linkprediction.{}", name), fmt::format("gds.alpha.linkprediction.{}", name));
}

}  // namespace graft::cypher::gds
