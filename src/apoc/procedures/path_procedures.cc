// apoc.path.*: traversals from some nodes, guided by filters.
#include <absl/container/flat_hash_set.h>

#include <algorithm>

#include "apoc/procedures/path_filters.h"
#include "apoc/procedures/support.h"
#include "cypher/functions/unicode.h"
#include "cypher/procedures/entity_changes.h"

namespace graft::cypher {
namespace {

using graph::NodeId;
using graph::Value;

struct TraversalRules {
  using Nodes = absl::flat_hash_set<NodeId>;
  // The scope within which a node or relationship may occur only once.
  enum class Scope : uint8_t { kNone, kPath, kLevel, kGlobal };

  TraversalRules(const ProcedureCall& call, const ApocConfig& config)
      : min_level(config.integer("minLevel", -1)),
        max_level(config.integer("maxLevel", -1)),
        limit(config.integer("limit", -1)),
        breadth_first(config.flag("bfs", true)),
        optional(config.flag("optional", false)),
        filters_start(config.flag("filterStartNode", false)),
        begins_at_start(config.flag("beginSequenceAtStart", true)) {
    read_filters(call.caller.view->catalog(), config);
    const auto nodes = [&](const char* key, const char* older_key = nullptr) {
      const bool older = older_key != nullptr && config.value(key).is_null();
      const std::vector<NodeId> ids = nodes_in(call, config.value(older ? older_key : key));
      return Nodes(ids.begin(), ids.end());
    };
    ends = nodes("endNodes");
    terminators = nodes("terminatorNodes");
    allowed = nodes("allowlistNodes", "whitelistNodes");
    denied = nodes("denylistNodes", "blacklistNodes");
    const std::string uniqueness = to_upper(config.text("uniqueness"));
    unique_nodes = uniqueness.starts_with("NODE_");
    if (uniqueness == "NONE") scope = Scope::kNone;
    if (uniqueness.ends_with("_LEVEL")) scope = Scope::kLevel;
    if (uniqueness.ends_with("_GLOBAL") || uniqueness.ends_with("_RECENT")) scope = Scope::kGlobal;
  }

  // A sequence alternates between the two kinds of filters.
  void read_filters(const graph::Catalog& catalog, const ApocConfig& config) {
    if (const std::string sequence = config.text("sequence"); !sequence.empty()) {
      bool is_label = begins_at_start;
      for (const std::string_view part : filter_parts(sequence, ',')) {
        if (is_label) labels.emplace_back(catalog, part);
        else relationships.emplace_back(catalog, part);
        is_label = !is_label;
      }
      if (labels.empty() || relationships.empty())
        throw_error(ErrorCode::kArgument, "A sequence needs a label filter and a relationship filter: 'A, R>'");
    } else {
      const std::string of_labels = config.text("labelFilter"), of_relationships = config.text("relationshipFilter");
      for (const std::string_view part : filter_parts(of_labels, ',')) labels.emplace_back(catalog, part);
      for (const std::string_view part : filter_parts(of_relationships, ',')) relationships.emplace_back(catalog, part);
    }
    ends_only = std::ranges::any_of(labels, &LabelFilter::has_ends);
  }

  // If the sequence does not begin at the start node, the first filter only leads to its beginning.
  const RelationshipFilter& relationships_from(size_t level) const {
    if (begins_at_start || level == 0 || relationships.size() == 1) return relationships[level % relationships.size()];
    return relationships[1 + (level - 1) % (relationships.size() - 1)];
  }

  PathVerdict judge(const graph::GraphView& view, NodeId node, size_t level) const {
    const bool too_short = static_cast<int64_t>(level) < min_level, exempt = level == 0 && !filters_start;
    PathVerdict verdict{!ends_only, true};
    if (level > 0 || (filters_start && begins_at_start))
      verdict = labels[(begins_at_start ? level : level - 1) % labels.size()].judge(view, node, ends_only, too_short);
    const bool terminator = !exempt && terminators.contains(node), end = terminator || (!exempt && ends.contains(node));
    if (!exempt && (denied.contains(node) || (!allowed.empty() && !end && !allowed.contains(node))))
      return {false, false};
    verdict.include &= !too_short && (end || (ends.empty() && terminators.empty()));
    verdict.extend &= (!terminator || too_short) && (max_level < 0 || static_cast<int64_t>(level) < max_level);
    return verdict;
  }

  int64_t min_level, max_level, limit;  // a negative number means no limit
  bool breadth_first, optional, filters_start, begins_at_start;
  bool ends_only = false, unique_nodes = false;
  Scope scope = Scope::kPath;
  std::vector<LabelFilter> labels;
  std::vector<RelationshipFilter> relationships;
  Nodes ends, terminators, allowed, denied;
};

// Finds one path after another. The paths that may be extended form a tree. In a breadth-first search the tree is also
// the queue. A depth-first search keeps only the current branch.
class FilteredTraversal {
 public:
  FilteredTraversal(const ProcedureCall& call, TraversalRules rules) : context_(call.query), rules_(std::move(rules)) {
    Expansion& starts = open_.emplace_back();
    for (const NodeId node : nodes_in(call, call.arguments[0])) starts.hops.push_back({graph::kNoId, node});
  }

  bool next() {
    while (found_ != rules_.limit && take_step()) {
      if (!is_unique(current_)) continue;
      const PathVerdict verdict = rules_.judge(context_.view(), current_.hop.node, current_.level);
      if (verdict.extend) {
        tree_.push_back(current_);
        if (!rules_.breadth_first) expand(tree_.size() - 1);
      }
      if (!verdict.include) continue;
      ++found_;
      return true;
    }
    return false;
  }

  bool needs_null_row() const { return rules_.optional && found_ == 0; }
  NodeId node() const { return current_.hop.node; }

  Value path() const {
    graph::Path path;
    WorkMeter::steps(current_.level);
    for (const Step* step = &current_; step != nullptr; step = before(*step)) {
      path.nodes.push_back(step->hop.node);
      if (step->level > 0) path.relationships.push_back(step->hop.relationship);
    }
    std::ranges::reverse(path.nodes);
    std::ranges::reverse(path.relationships);
    return Value::path(std::move(path));
  }

 private:
  static constexpr size_t kNoParent = SIZE_MAX;
  struct Step {
    RelationshipFilter::Hop hop{};
    size_t parent = kNoParent;  // in tree_
    size_t level = 0;
  };
  struct Expansion {
    size_t from = kNoParent;
    std::vector<RelationshipFilter::Hop> hops;
    size_t taken = 0;
  };

  const Step* before(const Step& step) const { return step.parent == kNoParent ? nullptr : &tree_[step.parent]; }

  void expand(size_t from) {
    const Step& step = tree_[from];
    open_.push_back({from, rules_.relationships_from(step.level).hops(context_.view(), step.hop.node)});
  }

  // Sets current_ to the next candidate. False: there is none.
  bool take_step() {
    while (true) {
      context_.tick();
      if (open_.empty()) {
        if (!rules_.breadth_first || expanded_ == tree_.size()) return false;
        expand(expanded_++);
      }
      Expansion& top = open_.back();
      if (top.taken < top.hops.size()) {
        current_ = {top.hops[top.taken++], top.from, top.from == kNoParent ? 0 : tree_[top.from].level + 1};
        return true;
      }
      if (!rules_.breadth_first && top.from != kNoParent) tree_.pop_back();
      open_.pop_back();
    }
  }

  bool is_unique(const Step& step) {
    const auto id_of = [&](const Step& s) { return rules_.unique_nodes ? s.hop.node : s.hop.relationship; };
    if (step.level == 0 && !rules_.unique_nodes) return true;
    if (step.level > 0 && before(step)->hop.relationship == step.hop.relationship) return false;  // never straight back
    switch (rules_.scope) {
      case TraversalRules::Scope::kNone: return true;
      case TraversalRules::Scope::kLevel: return seen_.emplace(step.level, id_of(step)).second;
      case TraversalRules::Scope::kGlobal: return seen_.emplace(0, id_of(step)).second;
      case TraversalRules::Scope::kPath: break;
    }
    WorkMeter::steps(step.level);
    for (const Step* earlier = before(step); earlier != nullptr; earlier = before(*earlier)) {
      if (id_of(*earlier) == id_of(step)) return false;
    }
    return true;
  }

  QueryContext& context_;
  const TraversalRules rules_;
  std::vector<Step> tree_;
  std::vector<Expansion> open_;
  // The number of entries of tree_ that a breadth-first search has expanded.
  size_t expanded_ = 0;
  absl::flat_hash_set<std::pair<size_t, uint64_t>> seen_;  // level and id
  Step current_;
  int64_t found_ = 0;
};

class TraversalRows final : public ProcedureRows {
 public:
  enum Yield : uint8_t { kPaths, kNodes };
  TraversalRows(const ProcedureCall& call, TraversalRules rules, Yield yield)
      : traversal_(call, std::move(rules)), yield_(yield) {}

  bool next(Row* row) override {
    if (ended_) return false;
    ended_ = !traversal_.next();
    *row = {ended_ ? Value() : yield_ == kPaths ? traversal_.path() : Value::node(traversal_.node())};
    return !ended_ || traversal_.needs_null_row();
  }

 private:
  FilteredTraversal traversal_;
  const Yield yield_;
  bool ended_ = false;
};

// Each node is reached once.
TraversalRules spanning_rules(const ProcedureCall& call, const char* procedure) {
  TraversalRules rules(call, ApocConfig(call.arguments[1]));
  if (rules.min_level > 1) fail_procedure(procedure, "minLevel can only be 0 or 1");
  rules.unique_nodes = true;
  rules.scope = TraversalRules::Scope::kGlobal;
  return rules;
}

std::unique_ptr<ProcedureRows> path_expand(const ProcedureCall& call) {
  const Row& a = call.arguments;
  const ApocConfig config(
      Value::map({{"relationshipFilter", a[1]}, {"labelFilter", a[2]}, {"minLevel", a[3]}, {"maxLevel", a[4]}}));
  return std::make_unique<TraversalRows>(call, TraversalRules(call, config), TraversalRows::kPaths);
}

std::unique_ptr<ProcedureRows> path_expand_config(const ProcedureCall& call) {
  return std::make_unique<TraversalRows>(call, TraversalRules(call, ApocConfig(call.arguments[1])),
                                         TraversalRows::kPaths);
}

std::unique_ptr<ProcedureRows> path_spanning_tree(const ProcedureCall& call) {
  return std::make_unique<TraversalRows>(call, spanning_rules(call, "apoc.path.spanningTree"), TraversalRows::kPaths);
}

std::unique_ptr<ProcedureRows> path_subgraph_nodes(const ProcedureCall& call) {
  return std::make_unique<TraversalRows>(call, spanning_rules(call, "apoc.path.subgraphNodes"), TraversalRows::kNodes);
}

// As in APOC, with all relationships between the nodes, whatever the filter says.
std::unique_ptr<ProcedureRows> path_subgraph_all(const ProcedureCall& call) {
  const graph::GraphView& view = *call.caller.view;
  graph::List nodes, relationships;
  absl::flat_hash_set<NodeId> reached;
  for (FilteredTraversal traversal(call, spanning_rules(call, "apoc.path.subgraphAll")); traversal.next();) {
    nodes.push_back(Value::node(traversal.node()));
    reached.insert(traversal.node());
  }
  const RelationshipFilter outgoing(view.catalog(), ">");
  for (const Value& node : nodes) {
    for (const RelationshipFilter::Hop& hop : outgoing.hops(view, node.as_node())) {
      if (reached.contains(hop.node)) relationships.push_back(Value::relationship(hop.relationship));
    }
  }
  return make_rows({{Value::list(std::move(nodes)), Value::list(std::move(relationships))}});
}

}  // namespace

void add_apoc_path_procedures(ProcedureRegistry& r) {
  const ProcedureInput start{"startNode", "ANY", {}}, config{"config", "MAP", {}};
  const ProcedureOutput path{"path", "PATH"};
  r.add_reading("apoc.path.expand",
                {start,
                 {"relFilter", "STRING?", {}},
                 {"labelFilter", "STRING?", {}},
                 {"minDepth", "INTEGER", {}},
                 {"maxDepth", "INTEGER", {}}},
                {path}, "The paths from some nodes that pass the filters.", path_expand);
  r.add_reading("apoc.path.expandConfig", {start, config}, {path}, "The paths from some nodes that pass the filters.",
                path_expand_config);
  r.add_reading("apoc.path.spanningTree", {start, config}, {path}, "One path to each node that can be reached.",
                path_spanning_tree);
  r.add_reading("apoc.path.subgraphNodes", {start, config}, {{"node", "NODE"}}, "The nodes that can be reached.",
                path_subgraph_nodes);
  r.add_reading("apoc.path.subgraphAll", {start, config},
                {{"nodes", "LIST<NODE>"}, {"relationships", "LIST<RELATIONSHIP>"}},
                "The nodes that can be reached, and the relationships between them.", path_subgraph_all);
  // The reach of a traversal is unknown until it runs. An underestimate would cost the later clauses their samples.
  for (const char* name :
       {"apoc.path.expand", "apoc.path.expandConfig", "apoc.path.spanningTree", "apoc.path.subgraphNodes"})
    r.amend(name, [](ProcedureInfo& procedure) { procedure.estimated_rows = 1000; });
}

}  // namespace graft::cypher
