// apoc.convert.toTree and apoc.paths.toJsonTree: paths as nested maps.
#include <map>

#include "apoc/functions/helpers.h"
#include "apoc/procedures/support.h"
#include "cypher/functions/entities.h"
#include "cypher/functions/unicode.h"
#include "cypher/procedures/builtin.h"
#include "graph/value/element_id.h"

namespace graft::cypher {
namespace apoc {
namespace {

// Paths that begin alike share their branches.
class PathForest {
 public:
  PathForest(QueryContext& context, bool lower_case, Value options)
      : context_(context), lower_case_(lower_case), options_(std::move(options)) {}

  void add(const graph::Path& path) {
    size_t at = branch(kNoParent, graph::kNoId, path.nodes[0]);
    for (size_t i = 0; i < path.relationships.size(); ++i) at = branch(at, path.relationships[i], path.nodes[i + 1]);
  }

  // Each relationship leads from its start node to its end node, and a node has its children where it first appeared.
  void add_directed(const graph::Path& path) {
    const auto first_place = [&](graph::NodeId node) {
      if (!first_places_.contains(node)) first_places_[node] = branch(kNoParent, graph::kNoId, node);
      return first_places_[node];
    };
    if (path.relationships.empty()) first_place(path.nodes[0]);
    for (const graph::RelationshipId id : path.relationships) {
      const graph::RelationshipRecord r = relationship_record(context_, id);
      first_places_.try_emplace(r.end, branch(first_place(r.start), id, r.end));
    }
  }

  // A branch comes after its parent, so going backwards finishes the children first.
  std::vector<Row> trees() {
    std::vector<Row> rows;
    for (size_t i = branches_.size(); i-- > 0;) {
      Branch& b = branches_[i];
      MapBuilder map(context_);
      describe_node(b.node, &map);
      for (auto& [key, children] : b.children) {
        std::ranges::reverse(children);
        map.set(key, make_list(std::move(children)));
      }
      if (b.parent == kNoParent) {
        rows.push_back({map.build()});
        continue;
      }
      const std::string key = describe_relationship(b.relationship, &map);
      branches_[b.parent].children[key].push_back(map.build());
    }
    std::ranges::reverse(rows);
    return rows;
  }

 private:
  static constexpr size_t kNoParent = SIZE_MAX;
  struct Branch {
    size_t parent;
    graph::RelationshipId relationship;
    graph::NodeId node;
    std::map<std::string, List> children{};
  };

  size_t branch(size_t parent, graph::RelationshipId relationship, graph::NodeId node) {
    context_.tick();
    const auto [place, is_new] =
        places_.try_emplace({parent, parent == kNoParent ? node : relationship}, branches_.size());
    if (is_new) branches_.push_back({parent, relationship, node});
    return place->second;
  }

  // `keys` lists the properties to keep, or the properties to omit if each has the prefix "-". Null keeps all.
  void add_properties(const Value& entity, const Value& keys, const std::string& prefix, MapBuilder* out) {
    const bool leaves_out = items_of(keys).empty() || string_argument(keys.items()[0]).starts_with('-');
    const Value properties = any_properties(context_, entity);
    for (const auto& [key, value] : properties.as_map()) {
      const std::string spelled = leaves_out ? "-" + key : key;
      const bool listed = std::ranges::any_of(items_of(keys), [&](const Value& k) {
        context_.tick();
        return string_argument(k) == spelled;
      });
      if (listed != leaves_out) out->set(prefix + key, value);
    }
  }

  void describe_node(graph::NodeId id, MapBuilder* out) {
    List labels = label_names(context_, id).as_list();
    std::ranges::sort(labels, {}, &Value::as_string);
    std::string type;
    Value keys;
    for (const Value& label : labels) {
      type.append(type.empty() ? "" : ":").append(label.as_string());
      if (keys.is_null()) keys = option_of(option_of(options_, "nodes"), label.as_string());
    }
    out->set("_id", Value::integer(static_cast<int64_t>(id)));
    out->set("_elementId", Value::string(graph::node_element_id(context_.view().database(), id)));
    out->set("_type", Value::string(type));
    add_properties(Value::node(id), keys, "", out);
  }

  // Returns the key under which the parent node lists the child.
  std::string describe_relationship(graph::RelationshipId id, MapBuilder* out) {
    std::string key(string_argument(relationship_type_name(context_, id)));
    if (lower_case_) key = to_lower(key);
    out->set(key + "._id", Value::integer(static_cast<int64_t>(id)));
    out->set(key + "._elementId", Value::string(graph::relationship_element_id(context_.view().database(), id)));
    add_properties(Value::relationship(id), option_of(option_of(options_, "rels"), key), key + ".", out);
    return key;
  }

  QueryContext& context_;
  const bool lower_case_;
  const Value options_;
  std::vector<Branch> branches_;
  absl::flat_hash_map<std::pair<size_t, uint64_t>, size_t> places_;
  absl::flat_hash_map<graph::NodeId, size_t> first_places_;
};

template <bool directed>
std::unique_ptr<ProcedureRows> to_tree(const ProcedureCall& call) {
  PathForest forest(call.query, call.arguments[1].as_boolean(), call.arguments[2]);
  List paths = call.arguments[0].as_list();
  for (const Value& path : paths)
    if (path.type() != ValueType::kPath) throw_type("Path", path);
  if (directed && ApocConfig(call.arguments[2]).flag("sortPaths", true))
    sort_stably(call.query, &paths,
                [](const Value& a, const Value& b) { return a.as_path().nodes.size() > b.as_path().nodes.size(); });
  for (const Value& path : paths) directed ? forest.add_directed(path.as_path()) : forest.add(path.as_path());
  std::vector<Row> rows = forest.trees();
  if (rows.empty()) rows.push_back({Value::map({})});
  return make_rows(std::move(rows));
}

}  // namespace
}  // namespace apoc

void add_apoc_tree_procedures(ProcedureRegistry& r) {
  const std::vector<ProcedureInput> inputs = {{"paths", "LIST<PATH>", {}},
                                              {"lowerCaseRels", "BOOLEAN", graph::Value::boolean(true)},
                                              {"config", "MAP", graph::Value::map({})}};
  r.add_reading("apoc.convert.toTree", inputs, {{"value", "MAP"}}, "Paths as nested maps, one for each first node.",
                apoc::to_tree<false>);
  r.add_reading("apoc.paths.toJsonTree", inputs, {{"value", "MAP"}},
                "Paths as maps that are nested in the direction of the relationships.", apoc::to_tree<true>);
}

}  // namespace graft::cypher
