#include "apoc/procedures/cypher_script.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_replace.h>
#include <fmt/format.h>

#include <algorithm>

#include "cypher/functions/entities.h"
#include "cypher/runtime/nested_statement.h"

namespace graft::cypher {
namespace {

using graph::NodeId;
using graph::Value;
using graph::ValueType;

// Nodes without a unique key carry these until their relationships have been created.
constexpr const char *kImportLabel = "`UNIQUE IMPORT LABEL`", *kImportKey = "`UNIQUE IMPORT ID`";
constexpr uint64_t kCleanedAtOnce = 20'000;

std::string script_name(std::string_view name) {
  const bool plain = !name.empty() && !absl::ascii_isdigit(name[0]) &&
                     std::ranges::all_of(name, [](char c) { return absl::ascii_isalnum(c) || c == '_'; });
  return plain ? std::string(name) : escaped_name(name);
}

std::string script_point(const graph::Point& p) {
  const auto number = [](double d) { return graph::to_text(Value::floating(d)); };
  const bool three = p.srid == 9157 || p.srid == 4979;
  return fmt::format("point({{x: {}, y: {}, {}srid: {}}})", number(p.x), number(p.y),
                     three ? "z: " + number(p.z) + ", " : "", p.srid);
}

std::string script_literal(const Value& v) {
  WorkMeter::steps(1);
  const auto parsed_by = [&](const char* function) { return fmt::format("{}('{}')", function, graph::to_text(v)); };
  std::string items;
  switch (v.type()) {
    case ValueType::kString:
      WorkMeter::steps(v.as_string().size());
      return '"' +
             absl::StrReplaceAll(std::string(v.as_string()),
                                 {{"\\", "\\\\"}, {"\"", "\\\""}, {"\n", "\\n"}, {"\r", "\\r"}, {"\t", "\\t"}}) +
             '"';
    case ValueType::kList:
      for (const Value& item : v.items()) items += (items.empty() ? "" : ", ") + script_literal(item);
      return "[" + items + "]";
    case ValueType::kBytes:  // Cypher has no literal for them
      WorkMeter::steps(v.as_bytes().size());
      for (const char byte : v.as_bytes())
        items += (items.empty() ? "" : ", ") + std::to_string(static_cast<int8_t>(byte));
      return "[" + items + "]";
    case ValueType::kDate: return parsed_by("date");
    case ValueType::kTime: return parsed_by("time");
    case ValueType::kLocalTime: return parsed_by("localtime");
    case ValueType::kDateTime: return parsed_by("datetime");
    case ValueType::kLocalDateTime: return parsed_by("localdatetime");
    case ValueType::kDuration: return parsed_by("duration");
    case ValueType::kUuid: return parsed_by("uuid");
    case ValueType::kPoint: return script_point(v.as_point());
    default: return graph::to_text(v);
  }
}

class ScriptWriter {
 public:
  explicit ScriptWriter(QueryContext& context) : context_(context), view_(context.view()) {}

  void add_node(NodeId id) {
    std::string labels, entries = entries_of(node_properties(context_, id));
    std::set<std::string> names;
    for (const graph::LabelId label : view_.labels(id)) names.insert(view_.catalog().label_name(label));
    for (const std::string& name : names) labels += ":" + script_name(name);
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
                                                pattern(r.end), script_name(type),
                                                entries.empty() ? "" : " {" + entries + "}"));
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
      text += (text.empty() ? "" : ", ") + script_name(key) + ":" + script_literal(value);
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
        return fmt::format(":{}{{{}:{}}}", script_name(catalog.label_name(c.label_or_type)),
                           script_name(catalog.property_key_name(c.keys[0])), script_literal(value));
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

CypherScript make_cypher_script(QueryContext& context, const std::set<NodeId>& nodes,
                                const std::set<graph::RelationshipId>& relationships) {
  ScriptWriter writer(context);
  for (const NodeId id : nodes) writer.add_node(id);
  for (const graph::RelationshipId id : relationships) writer.add_relationship(id);
  return writer.finish();
}

}  // namespace graft::cypher
