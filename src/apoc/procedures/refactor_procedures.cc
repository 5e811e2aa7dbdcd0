// apoc.refactor.mergeNodes and mergeRelationships.
#include <algorithm>
#include <map>
#include <tuple>

#include "apoc/procedures/definition.h"
#include "cypher/functions/entities.h"
#include "cypher/procedures/builtin.h"
#include "cypher/procedures/entity_changes.h"
#include "cypher/regex/regex.h"
#include "cypher/runtime/distinct_values.h"
#include "graph/value/nested_value.h"

namespace graft::cypher {
namespace {

using graph::Map;
using graph::NodeId;
using graph::RelationshipId;
using graph::Value;
using graph::ValueType;

// How to resolve a property present on several of the merged entities.
enum class Keep : uint8_t { kFirst, kLast, kAll };

Keep parse_keep(const Value& v) {
  const std::string_view word = v.type() == ValueType::kString ? v.as_string() : "";
  if (word == "discard") return Keep::kFirst;
  if (word == "overwrite" || word == "override") return Keep::kLast;
  if (word == "combine") return Keep::kAll;
  throw_error(ErrorCode::kArgument,
              "'properties' must say discard, overwrite or combine, for all or by key, not " + graph::to_text(v));
}

struct MergeConfig {
  MergeConfig(QueryContext& query, const Value& config) : context(query) {
    auto flag = [&](const char* key, bool otherwise) {
      const Value* v = config.find(key);
      if (v == nullptr || v->is_null()) return otherwise;
      if (v->type() != ValueType::kBoolean) throw_error(ErrorCode::kArgument, std::string(key) + " must be a boolean");
      return v->as_boolean();
    };
    merge_relationships = flag("mergeRels", false);
    makes_loops = flag("produceSelfRel", true);
    keeps_loops = flag("preserveExistingSelfRels", true) || !merge_relationships;
    single_as_list = flag("singleElementAsArray", false);
    const Value* properties = config.find("properties");
    if (properties == nullptr || properties->is_null()) {
      relationships_otherwise = Keep::kAll;
    } else if (properties->type() == ValueType::kMap) {
      for (const auto& [key, rule] : properties->as_map()) add_rule(key, parse_keep(rule));
    } else {
      otherwise = relationships_otherwise = parse_keep(*properties);
    }
  }

  // Keys are names or regular expressions.
  Keep keep(const std::string& key, bool node) const {
    WorkMeter::steps(rules.size());
    for (const Rule& rule : rules)
      if (rule.pattern->pattern() == key) return rule.keep;
    for (const Rule& rule : rules)
      if (rule.pattern->matches(context, key)) return rule.keep;
    return node ? otherwise : relationships_otherwise;
  }

  void add_rule(const std::string& key, Keep keep) {
    Result<std::unique_ptr<Regex>> pattern = Regex::compile(context, key);
    if (!pattern.ok())
      throw_error(ErrorCode::kArgument, "A key in 'properties' is not a valid pattern: " + pattern.error().message);
    rules.push_back({std::move(pattern).value(), keep});
  }

  struct Rule {
    std::unique_ptr<Regex> pattern;
    Keep keep;
  };
  QueryContext& context;
  bool merge_relationships, makes_loops, keeps_loops, single_as_list;
  std::vector<Rule> rules;
  Keep otherwise = Keep::kLast, relationships_otherwise = Keep::kLast;
};

// The distinct values, with those in lists. Lists hold one type, so others become text.
Value combined(const MergeConfig& config, const graph::List& values) {
  DistinctValues seen;
  graph::List all;
  auto add = [&](const Value& v) {
    config.context.tick();
    if (seen.insert(v)) all.push_back(v);
  };
  for (const Value& value : values) {
    if (value.type() != ValueType::kList || is_nested(value)) add(value);
    else
      for (const Value& item : value.as_list()) add(item);
  }
  if (all.size() == 1 && !config.single_as_list) return all[0];
  const bool numbers = std::all_of(all.begin(), all.end(), [](const Value& v) { return v.is_number(); });
  Value list = Value::list(all);
  if (numbers || is_plain(list) || std::ranges::any_of(all, graph::is_nested)) return list;
  for (Value& v : all)
    if (v.type() != ValueType::kString) v = Value::string(graph::to_text(v));
  return Value::list(std::move(all));
}

using Properties = std::map<std::string, graph::List>;  // several values are yet to be combined

void merge_into(const MergeConfig& config, bool node, const Value& more, Properties* properties) {
  config.context.check();
  for (const auto& [key, value] : more.as_map()) {
    graph::List& values = (*properties)[key];
    const Keep keep = values.empty() ? Keep::kAll : config.keep(key, node);
    if (keep == Keep::kLast) values.back() = value;
    if (keep == Keep::kAll) values.push_back(value);
  }
}

Map to_value_map(const MergeConfig& config, const Properties& properties) {
  Map out;
  for (const auto& [key, values] : properties)
    out.emplace_back(key, values.size() == 1 ? values[0] : combined(config, values));
  return out;
}

// A hidden value takes no part in the merge, so it would be overwritten whatever the configuration says.
void require_replaceable(const ProcedureCall& call, graph::EntityKind kind, uint64_t id, const Properties& properties) {
  for (const auto& property : properties) {
    call.query.tick();
    if (const auto key = call.query.view().catalog().property_key(property.first))
      require_visible_property(call.query.view(), kind, id, *key);
  }
}

void merge_into_first(const ProcedureCall& call, const MergeConfig& config, const std::vector<RelationshipId>& ids) {
  Properties properties;
  for (RelationshipId id : ids) {
    merge_into(config, false, relationship_properties(call.query, id), &properties);
    if (id != ids[0]) delete_relationship(call, id);
  }
  require_replaceable(call, graph::EntityKind::kRelationship, ids[0], properties);
  set_properties(call, Value::relationship(ids[0]), to_value_map(config, properties));
}

class NodeMerger {
 public:
  NodeMerger(const ProcedureCall& call, NodeId target)
      : call_(call), transaction_(writer_of(call)), config_(call.query, call.arguments[1]), target_(target) {}

  void merge(const std::vector<NodeId>& others) {
    Properties properties;
    merge_into(config_, true, node_properties(call_.query, target_), &properties);
    if (!config_.keeps_loops) delete_loops();
    std::vector<graph::LabelId> labels;
    for (NodeId other : others) {
      require_wholly_visible(view(), graph::EntityKind::kNode, other);
      merge_into(config_, true, node_properties(call_.query, other), &properties);
      for (graph::LabelId label : view().labels(other)) labels.push_back(label);
      for (RelationshipId id : relationships_at(view(), other)) move(id, other);
      unwrap(transaction_.delete_node(other));
      call_.query.mark_deleted_node(other);
    }
    require_replaceable(call_, graph::EntityKind::kNode, target_, properties);
    // Only now: the others may have held the only allowed occurrence of a value.
    set_labels(call_, target_, labels);
    set_properties(call_, Value::node(target_), to_value_map(config_, properties));
    if (config_.merge_relationships) merge_parallel();
  }

 private:
  const graph::GraphView& view() const { return transaction_.view(); }

  void delete_loops() {
    for (RelationshipId id : relationships_at(view(), target_)) {
      const graph::RelationshipRecord r = view().relationship(id);
      if (r.start == r.end) delete_relationship(call_, id);
    }
  }

  // A relationship's endpoints are immutable, so a new one replaces it.
  void move(RelationshipId id, NodeId from) {
    call_.query.tick();
    const graph::RelationshipRecord r = view().relationship(id);
    const graph::PropertyList properties = view().relationship_properties(id);
    delete_relationship(call_, id);
    const NodeId start = r.start == from ? target_ : r.start, end = r.end == from ? target_ : r.end;
    if (start == end && !(r.start == r.end ? config_.keeps_loops : config_.makes_loops)) return;
    unwrap(transaction_.create_relationship(r.type, start, end, properties));
  }

  // Keeps the first of those with the same type and endpoints.
  void merge_parallel() {
    std::map<std::tuple<graph::TypeId, NodeId, NodeId>, std::vector<RelationshipId>> groups;
    for (RelationshipId id : relationships_at(view(), target_)) {
      const graph::RelationshipRecord r = view().relationship(id);
      groups[{r.type, r.start, r.end}].push_back(id);
    }
    for (const auto& [ends, ids] : groups) {
      if (ids.size() > 1) merge_into_first(call_, config_, ids);
    }
  }

  const ProcedureCall& call_;
  graph::GraphMutations& transaction_;
  const MergeConfig config_;
  const NodeId target_;
};

std::unique_ptr<ProcedureRows> merge_nodes(const ProcedureCall& call) {
  std::vector<NodeId> nodes;
  DistinctValues seen;
  for (NodeId id : nodes_in(call, call.arguments[0]))
    if (seen.insert(Value::node(id))) nodes.push_back(id);
  if (nodes.empty()) return make_rows({});
  const NodeId target = nodes[0];
  nodes.erase(nodes.begin());
  NodeMerger(call, target).merge(nodes);
  return make_rows({{Value::node(target)}});
}

std::unique_ptr<ProcedureRows> merge_relationships(const ProcedureCall& call) {
  std::vector<RelationshipId> ids;
  DistinctValues seen;
  for (const RelationshipId id : relationships_in(call, call.arguments[0])) {
    if (seen.insert(Value::relationship(id))) ids.push_back(id);
    const graph::RelationshipRecord first = relationship_record(call.query, ids[0]),
                                    r = relationship_record(call.query, id);
    if (r.start != first.start || r.end != first.end)
      throw_error(ErrorCode::kArgument, "All Relationships must have the same start and end nodes.");
  }
  if (ids.empty()) return make_rows({});
  merge_into_first(call, MergeConfig(call.query, call.arguments[1]), ids);
  return make_rows({{Value::relationship(ids[0])}});
}

}  // namespace

Value merged_properties(QueryContext& context, const Value& config, bool of_nodes, const graph::List& maps) {
  const MergeConfig rules(context, config);
  Properties properties;
  for (const Value& map : maps) merge_into(rules, of_nodes, map, &properties);
  return Value::map(to_value_map(rules, properties));
}

void add_apoc_refactor_procedures(ProcedureRegistry& r) {
  ProcedureInfo p;
  p.name = "apoc.refactor.mergeNodes";
  p.inputs = {{"nodes", "LIST<NODE>", {}}, {"config", "MAP", Value::map({})}};
  p.outputs = {{"node", "NODE"}};
  p.mode = ProcedureMode::kWrite;
  p.eager = true;
  p.description = "Merges nodes into the first of a list, with their labels, properties and relationships.";
  p.call = merge_nodes;
  r.add(std::move(p));
  apoc::add_procedures(
      r,
      {{"refactor.mergeRelationships(rels :: LIST<RELATIONSHIP>, config = {} :: MAP) :: (rel :: RELATIONSHIP)",
        merge_relationships, "Merges relationships between the same nodes into the first of a list.", apoc::kWrites}});
}

}  // namespace graft::cypher
