#include "apoc/files/cypher_script.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "cypher/functions/entities.h"
#include "cypher/runtime/nested_statement.h"
#include "graph/value/cypher_text.h"

namespace graft::cypher {
namespace {

using graph::NodeId;
using graph::Value;

// Nodes without a unique key carry this label and property until their relationships have been created.
constexpr const char *kImportLabel = "`UNIQUE IMPORT LABEL`", *kImportKey = "`UNIQUE IMPORT ID`";
constexpr uint64_t kCleanedAtOnce = 20'000;

std::string script_literal(const Value& value) { return graph::cypher_literal(value, graph::Quotes::kDouble); }

class ScriptWriter {
 public:
  explicit ScriptWriter(QueryContext& context) : context_(context), view_(context.view()) {}

  void add_node(NodeId id) {
    std::string labels, entries = entries_of(node_properties(context_, id));
    std::set<std::string> names;
    for (const graph::LabelId label : view_.labels(id)) names.insert(view_.catalog().label_name(label));
    for (const std::string& name : names) labels += ":" + graph::cypher_name(name);
    tokens_.merge(names);
    if (unique_pattern(id).empty()) {
      ++marked_;
      labels += fmt::format(":{}", kImportLabel);
      entries += fmt::format("{}{}:{}", entries.empty() ? "" : ", ", kImportKey, id);
    }
    script_.nodes.push_back(fmt::format("CREATE ({} {{{}}})", labels, entries));
  }

  void add_relationship(graph::RelationshipId id) {
    const graph::RelationshipRecord r = view_.relationship(id);
    const std::string& type = view_.catalog().type_name(r.type);
    const std::string entries = entries_of(relationship_properties(context_, id));
    tokens_.insert(type);
    script_.relationships.push_back(fmt::format("MATCH (n1{}), (n2{}) CREATE (n1)-[r:{}{}]->(n2)", pattern(r.start),
                                                pattern(r.end), graph::cypher_name(type),
                                                entries.empty() ? "" : " {" + entries + "}"));
  }

  void add_all_names() {
    for (const auto& names : {view_.catalog().labels(), view_.catalog().types()})
      tokens_.insert(names.begin(), names.end());
  }

  CypherScript finish() {
    add_schema("SHOW INDEXES YIELD labelsOrTypes, createStatement, owningConstraint WHERE owningConstraint IS NULL");
    add_schema("SHOW CONSTRAINTS YIELD labelsOrTypes, createStatement");
    if (marked_ == 0) return std::move(script_);
    script_.schema.push_back(fmt::format(
        "CREATE CONSTRAINT UNIQUE_IMPORT_NAME FOR (node:{}) REQUIRE (node.{}) IS UNIQUE", kImportLabel, kImportKey));
    script_.cleanup.assign((marked_ + kCleanedAtOnce - 1) / kCleanedAtOnce,
                           fmt::format("MATCH (n:{0})  WITH n LIMIT {1} REMOVE n:{0} REMOVE n.{2}", kImportLabel,
                                       kCleanedAtOnce, kImportKey));
    script_.cleanup.emplace_back("DROP CONSTRAINT UNIQUE_IMPORT_NAME");
    return std::move(script_);
  }

 private:
  std::string entries_of(const Value& properties) {
    std::string text;
    context_.tick();
    script_.properties += properties.as_map().size();
    for (const auto& [key, value] : properties.as_map())
      text += (text.empty() ? "" : ", ") + graph::cypher_name(key) + ":" + script_literal(value);
    return text;
  }

  // :Label{key:value}; empty if no constraint identifies the node.
  std::string unique_pattern(NodeId id) const {
    const graph::Catalog& catalog = view_.catalog();
    WorkMeter::steps(catalog.constraints().size());
    for (const graph::ConstraintDefinition& c : catalog.constraints()) {
      if (c.entity != graph::EntityKind::kNode || c.backing_index == graph::kNoToken || c.keys.size() != 1 ||
          !view_.has_label(id, c.label_or_type))
        continue;
      if (const Value value = view_.node_property(id, c.keys[0]); !value.is_null()) {
        return fmt::format(":{}{{{}:{}}}", graph::cypher_name(catalog.label_name(c.label_or_type)),
                           graph::cypher_name(catalog.property_key_name(c.keys[0])), script_literal(value));
      }
    }
    return {};
  }

  std::string pattern(NodeId id) const {
    const std::string unique = unique_pattern(id);
    return unique.empty() ? fmt::format(":{}{{{}:{}}}", kImportLabel, kImportKey, id) : unique;
  }

  // A user who may not list the schema gets a script without it.
  void add_schema(const char* listing) {
    try {
      const auto statement = start_nested(context_, listing, {}, QueryType::kRead);
      for (std::vector<Value> row; statement->next(&row);) {
        const auto exported = [&](const Value& name) { return tokens_.contains(std::string(name.as_string())); };
        if (!row[0].is_null() && !row[1].is_null() && std::ranges::any_of(row[0].items(), exported))
          script_.schema.emplace_back(row[1].as_string());
      }
    } catch (const QueryError& error) {
      if (error.code != ErrorCode::kForbidden) throw;
    }
  }

  QueryContext& context_;
  const graph::GraphView& view_;
  CypherScript script_;
  std::set<std::string> tokens_;  // the labels and types that occur
  uint64_t marked_ = 0;           // nodes with kImportLabel
};

}  // namespace

CypherScript make_schema_script(QueryContext& context) {
  ScriptWriter writer(context);
  writer.add_all_names();
  return writer.finish();
}

CypherScript make_cypher_script(QueryContext& context, const apoc::Subgraph& part) {
  std::set<uint64_t> nodes, relationships;
  for (const Value& node : part.nodes()) {
    context.tick();
    if (context.view().node_exists(node.as_node())) nodes.insert(node.as_node());
  }
  for (const Value& relationship : part.relationships()) {
    context.tick();
    const graph::RelationshipRecord r = context.view().relationship(relationship.as_relationship());
    if (r.type == graph::kNoToken) continue;
    relationships.insert(relationship.as_relationship());
    nodes.insert({r.start, r.end});
  }
  ScriptWriter writer(context);
  for (const NodeId id : nodes) writer.add_node(id);
  for (const graph::RelationshipId id : relationships) writer.add_relationship(id);
  return writer.finish();
}

}  // namespace graft::cypher
