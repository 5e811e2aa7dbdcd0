#include "apoc/files/cypher_script.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "cypher/functions/entities.h"
#include "cypher/functions/unicode.h"
#include "graph/catalog/shape_rules.h"
#include "graph/read/proven_rules.h"
#include "graph/value/cypher_text.h"

namespace graft::cypher::apoc {
namespace {

// Nodes without a unique key carry this label and property until their relationships have been created.
constexpr const char *kImportLabel = "`UNIQUE IMPORT LABEL`", *kImportKey = "`UNIQUE IMPORT ID`";
// This property keeps MERGE from joining parallel relationships.
constexpr const char* kParallelImportKey = "`UNIQUE IMPORT ID REL`";
constexpr uint64_t kCleanedAtOnce = 20'000;
constexpr std::string_view kListConstraints =
    "SHOW ALL CONSTRAINTS YIELD labelsOrTypes, createStatement, name, type WHERE";
constexpr std::string_view kIsShapeRule = "type =~ '.*_(CONDITION|DEGREE|UNIQUE_PAIR|ACYCLIC)'";

// A value of APOC's option cypherFormat.
struct ScriptStyle {
  std::string_view name;
  std::string_view node_update, relationship_update;  // the clause after MERGE; empty: the entity gets a CREATE
  bool has_nodes, has_schema;
};

const ScriptStyle& script_style(const std::string& name) {
  static constexpr ScriptStyle kStyles[] = {{"create", "", "", true, true},
                                            {"updateall", "SET", "SET", true, true},
                                            {"addstructure", "ON CREATE SET", "", true, false},
                                            {"updatestructure", "", "ON CREATE SET", false, false}};
  for (const ScriptStyle& style : kStyles)
    if (style.name == name) return style;
  throw_error(ErrorCode::kArgument, "cypherFormat must be create, updateAll, addStructure or updateStructure");
}

std::string script_entries(const Map& properties) {
  std::string text;
  for (const auto& [key, value] : properties)
    text += fmt::format("{}{}:{}", text.empty() ? "" : ", ", graph::cypher_name(key),
                        graph::cypher_literal(value, graph::Quotes::kDouble));
  return text;
}

class ScriptWriter {
 public:
  ScriptWriter(const ExportedGraph& part, Export& out) : part_(part), out_(out) {
    if (shell_ != "plain" && shell_ != "neo4j-shell" && shell_ != "cypher-shell")
      throw_error(ErrorCode::kArgument, "The format must be cypher-shell, neo4j-shell or plain");
  }

  ScriptParts write(bool whole_schema) {
    survey(whole_schema);
    ScriptParts parts;
    const bool merges = !style_.node_update.empty();  // MERGE needs the indexes, while CREATE is faster without them
    if (merges) parts.schema = section("schema", out_.batch_size, &ScriptWriter::write_schema);
    parts.nodes = section("nodes", out_.batch_size, &ScriptWriter::write_nodes);
    if (!merges) parts.schema = section("schema", out_.batch_size, &ScriptWriter::write_schema);
    parts.relationships = section("relationships", out_.batch_size, &ScriptWriter::write_relationships);
    // Neo4j does not change schema and data in one transaction, so each statement of the cleanup has its own.
    parts.cleanup = section("cleanup", 1, &ScriptWriter::write_cleanup);
    return parts;
  }

 private:
  void survey(bool whole_schema) {
    const graph::Catalog& catalog = view_.catalog();
    if (whole_schema)
      for (const auto& names : {catalog.labels(), catalog.types()}) tokens_.insert(names.begin(), names.end());
    for (const Value& node : part_.nodes()) {
      if (!view_.node_exists(graph::entity_id(node))) continue;
      for (const graph::LabelId label : view_.labels(node.as_node())) tokens_.insert(catalog.label_name(label));
      if (unique_pattern(node.as_node()).empty()) ++marked_nodes_;
    }
    for (const Value& relationship : part_.relationships()) {
      const graph::TypeId type = view_.relationship(graph::entity_id(relationship)).type;
      if (type != graph::kNoToken) tokens_.insert(catalog.type_name(type));
    }
  }

  Value section(const char* name, int64_t per_transaction, void (ScriptWriter::*write_statements)()) {
    const bool separate = out_.config.flag("separateFiles", false);
    if (separate && !out_.streams()) out_.begin_file(name);
    per_transaction_ = per_transaction;
    (this->*write_statements)();
    commit();
    return separate && out_.streams() ? Value::string(out_.take_text()) : Value();
  }

  void statement(const std::string& text) {
    if (uncommitted_++ == 0 && shell_ != "plain") out_.write(shell_ == "neo4j-shell" ? "BEGIN\n" : ":begin\n");
    out_.write(text + ";\n");
    if (uncommitted_ == per_transaction_) commit();
  }

  void commit() {
    if (std::exchange(uncommitted_, 0) > 0 && shell_ != "plain")
      out_.write(shell_ == "neo4j-shell" ? "COMMIT\n" : ":commit\n");
  }

  std::string counted_entries(const Value& entity) {
    const Value properties = any_properties(out_.context, entity);
    ++(entity.type() == ValueType::kNode ? out_.nodes : out_.relationships);
    out_.properties += properties.as_map().size();
    return script_entries(properties.as_map());
  }

  void write_nodes() {
    if (!style_.has_nodes) return;
    for (const Value& node : part_.nodes()) {
      const graph::NodeId id = graph::entity_id(node);
      if (!view_.node_exists(id)) continue;
      const std::string entries = counted_entries(node);
      std::string labels;
      for (const Value& label : sorted_labels_or_type(out_.context, node))
        labels += ":" + graph::cypher_name(label.as_string());
      if (!style_.node_update.empty())
        statement(fmt::format("MERGE (n{}) {} n += {{{}}}{}{}", pattern(id), style_.node_update, entries,
                              labels.empty() ? "" : ", n", labels));
      else if (!unique_pattern(id).empty()) statement(fmt::format("CREATE ({} {{{}}})", labels, entries));
      else
        statement(fmt::format("CREATE ({}:{} {{{}{}{}:{}}})", labels, kImportLabel, entries,
                              entries.empty() ? "" : ", ", kImportKey, id));
    }
  }

  void write_relationships() {
    for (const Value& relationship : part_.relationships()) {
      const graph::RelationshipRecord r = view_.relationship(graph::entity_id(relationship));
      if (r.type == graph::kNoToken) continue;
      statement(
          fmt::format("MATCH (n1{}), (n2{}) {}", pattern(r.start), pattern(r.end), link_clauses(relationship, r)));
    }
  }

  std::string link_clauses(const Value& relationship, const graph::RelationshipRecord& r) {
    const std::string type = graph::cypher_name(view_.catalog().type_name(r.type)),
                      entries = counted_entries(relationship);
    if (style_.relationship_update.empty())
      return fmt::format("CREATE (n1)-[r:{}{}]->(n2)", type, entries.empty() ? "" : " {" + entries + "}");
    std::vector<graph::RelationshipId> parallel;
    view_.relationships_between(r.start, r.end, graph::Direction::kOutgoing, {&r.type, 1}, &parallel);
    WorkMeter::steps(parallel.size());
    if (parallel.size() <= 1)
      return fmt::format("MERGE (n1)-[r:{}]->(n2) {} r += {{{}}}", type, style_.relationship_update, entries);
    // Each statement takes over one unmarked relationship, so that a second run of the script adds none.
    ++marked_relationships_;
    return fmt::format(
        "OPTIONAL MATCH (n1)-[old:{0}]->(n2) WHERE old.{1} IS NULL WITH n1, n2, old ORDER BY old LIMIT 1 "
        "SET old.{1} = {2} MERGE (n1)-[r:{0} {{{1}:{2}}}]->(n2) {3} r = {{{4}}}, r.{1} = {2}",
        type, kParallelImportKey, relationship.as_relationship(), style_.relationship_update, entries);
  }

  void write_schema() {
    if (!style_.has_schema) return;
    write_listed(
        "SHOW INDEXES YIELD labelsOrTypes, createStatement, name, owningConstraint WHERE owningConstraint IS NULL");
    write_listed(fmt::format("{} NOT {}", kListConstraints, kIsShapeRule));
    if (marked_nodes_ > 0)
      statement(fmt::format("CREATE CONSTRAINT UNIQUE_IMPORT_NAME{} FOR (node:{}) REQUIRE (node.{}) IS UNIQUE", guard(),
                            kImportLabel, kImportKey));
  }

  const char* guard() const { return out_.config.flag("ifNotExists", false) ? " IF NOT EXISTS" : ""; }

  void write_listed(const std::string& listing) {
    for (const Row& row : schema_rows(listing.c_str())) {
      const auto exported = [&](const Value& name) { return tokens_.contains(std::string(name.as_string())); };
      if (row[0].is_null() || row[1].is_null() || std::ranges::none_of(row[0].items(), exported)) continue;
      std::string text(row[1].as_string());
      statement(text.insert(text.find('`') + graph::quoted_name(row[2].as_string()).size(), guard()));
    }
  }

  // These come last: a minimum needs the relationships, and a closed label would refuse the script's own property.
  void write_shape_rules() {
    for (const Row& row : schema_rows("CYPHER 25 SHOW CURRENT GRAPH TYPE"))
      if (std::string text = graph::add_elements_statement(row[0].as_string()); !text.empty()) statement(text);
    write_listed(fmt::format("{} {}", kListConstraints, kIsShapeRule));
  }

  // A user who may not list the schema gets a script without it.
  std::vector<Row> schema_rows(const char* listing) const {
    try {
      return rows_of(out_.context, listing);
    } catch (const QueryError& error) {
      if (error.code != ErrorCode::kForbidden) throw;
      return {};
    }
  }

  void write_cleanup() {
    for (uint64_t done = 0; done < marked_relationships_; done += kCleanedAtOnce)
      statement(fmt::format("MATCH ()-[r]->() WHERE r.{0} IS NOT NULL WITH r LIMIT {1} REMOVE r.{0}",
                            kParallelImportKey, kCleanedAtOnce));
    if (!style_.has_schema) return;
    for (uint64_t done = 0; done < marked_nodes_; done += kCleanedAtOnce)
      statement(fmt::format("MATCH (n:{0})  WITH n LIMIT {1} REMOVE n:{0} REMOVE n.{2}", kImportLabel, kCleanedAtOnce,
                            kImportKey));
    if (marked_nodes_ > 0) statement("DROP CONSTRAINT UNIQUE_IMPORT_NAME");
    write_shape_rules();
  }

  // :Label{key:value}; empty if no constraint identifies the node.
  std::string unique_pattern(graph::NodeId id) const {
    const graph::Catalog& catalog = view_.catalog();
    WorkMeter::steps(catalog.constraints().size());
    for (const graph::ConstraintDefinition& c : catalog.constraints()) {
      if (c.entity != graph::EntityKind::kNode || c.backing_index == graph::kNoToken ||
          !view_.has_label(id, c.label_or_type) || !graph::is_proven(catalog, c))
        continue;
      Map values;
      for (const graph::PropertyKeyId key : c.keys) {
        if (Value value = view_.node_property(id, key); !value.is_null())
          values.emplace_back(catalog.property_key_name(key), std::move(value));
      }
      if (values.size() == c.keys.size())
        return fmt::format(":{}{{{}}}", graph::cypher_name(catalog.label_name(c.label_or_type)),
                           script_entries(values));
    }
    return {};
  }

  std::string pattern(graph::NodeId id) const {
    const std::string unique = unique_pattern(id);
    return unique.empty() ? fmt::format(":{}{{{}:{}}}", kImportLabel, kImportKey, id) : unique;
  }

  const ExportedGraph& part_;
  Export& out_;
  const graph::GraphView& view_ = out_.context.view();
  const ScriptStyle style_ = script_style(to_lower(out_.config.text("cypherFormat", "create")));
  const std::string shell_ = to_lower(out_.config.text("format", "cypher-shell"));
  std::set<std::string> tokens_;  // the labels and types that occur
  uint64_t marked_nodes_ = 0, marked_relationships_ = 0;
  int64_t per_transaction_ = 1, uncommitted_ = 0;  // statements
};

}  // namespace

ScriptParts write_cypher_script(const ExportedGraph& part, bool whole_schema, Export& out) {
  return ScriptWriter(part, out).write(whole_schema);
}

}  // namespace graft::cypher::apoc
