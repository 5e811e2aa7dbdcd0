#include "tools/import/tugraph_schema.h"

#include <absl/strings/str_split.h>
#include <fmt/core.h>

#include <algorithm>
#include <map>

#include "tables/answer_parts.h"
#include "tables/json_text.h"
#include "tools/formats/cypher_text.h"

namespace graft::tools {

using graph::EntityKind;
using graph::Value;

namespace {

std::string text_part(const Value& map, std::string_view key) { return std::string(text_of(part_of(map, key))); }
bool flag_part(const Value& map, std::string_view key) { return identical(part_of(map, key), Value::boolean(true)); }

// `form` is a statement with places for the pattern and the keys. TuGraph separates several fields by commas.
SchemaRule tugraph_index(const char* form, bool vertex, const std::string& label, const std::string& fields) {
  std::string keys;
  for (const auto field : absl::StrSplit(fields, ','))
    keys.append(keys.empty() ? "e." : ", e.").append(graph::quoted_name(std::string(field)));
  const std::string name = graph::quoted_name(label);
  const std::string pattern = vertex ? fmt::format("(e:{})", name) : fmt::format("()-[e:{}]-()", name);
  const std::string statement = fmt::format(fmt::runtime(form), pattern, keys);
  return {.title = fmt::format("the index on {}({})", label, fields), .definition = statement, .statement = statement};
}

Status add_field_indexes(Client& client, const std::vector<TuGraphLabel>& labels, std::vector<SchemaRule>* rules) {
  GRAFT_TRY_ASSIGN(const graph::List rows, client.named_rows("CALL db.indexes()"));
  for (const Value& row : rows) {
    const std::string label = text_part(row, "label"), field = text_part(row, "field");
    const bool vertex = text_part(row, "label_type") == "vertex";
    const auto is_primary = [&](const TuGraphLabel& of) { return of.name == label && of.schema.primary == field; };
    if (vertex && std::ranges::any_of(labels, is_primary)) continue;
    const char* form = flag_part(row, "unique") ? "CREATE CONSTRAINT FOR {} REQUIRE ({}) IS UNIQUE"
                                                : "CREATE RANGE INDEX FOR {} ON ({})";
    SchemaRule& rule = rules->emplace_back(tugraph_index(form, vertex, label, field));
    if (flag_part(row, "pair_unique"))
      rule.statement = fmt::format("CALL db.addEdgeIndex({}, {}, false, true)", to_text(Value::string(label)),
                                   to_text(Value::string(field)));
  }
  return {};
}

// TuGraph searches all indexed fields of a label together, so each label gets one index.
Status add_fulltext_indexes(Client& client, std::vector<SchemaRule>* rules) {
  GRAFT_TRY_ASSIGN(const graph::List rows, client.named_rows("CALL db.fullTextIndexes()"));
  std::map<std::pair<bool, std::string>, std::string> fields_by_label;
  for (const Value& row : rows) {
    std::string& fields = fields_by_label[{flag_part(row, "is_vertex"), text_part(row, "label")}];
    fields.append(fields.empty() ? "" : ",").append(text_part(row, "field"));
  }
  for (const auto& [owner, fields] : fields_by_label) {
    const auto& [vertex, label] = owner;
    SchemaRule& rule =
        rules->emplace_back(tugraph_index("CREATE FULLTEXT INDEX FOR {} ON EACH [{}]", vertex, label, fields));
    rule.name = graph::quoted_name(fmt::format("{}_{}_fulltext", vertex ? "vertex" : "edge", label));
    rule.statement.insert(rule.statement.find("FOR "), rule.name + ' ');
  }
  return {};
}

Status add_vector_indexes(Client& client, std::vector<SchemaRule>* rules) {
  GRAFT_TRY_ASSIGN(const graph::List rows, client.named_rows("CALL db.showVertexVectorIndex()"));
  for (const Value& row : rows) {
    SchemaRule& rule = rules->emplace_back(tugraph_index("CREATE VECTOR INDEX FOR {} ON ({})", true,
                                                         text_part(row, "label_name"), text_part(row, "field_name")));
    const char* similarity = text_part(row, "distance_type") == "ip" ? "inner_product" : "euclidean";
    rule.settings = {{"vector.dimensions", part_of(row, "dimension")},
                     {"vector.similarity_function", Value::string(similarity)}};
    GRAFT_TRY_ASSIGN(const Value parameters, parse_json_text(text_part(row, "parameter")));
    for (const std::string key : {"hnsw.m", "hnsw.ef_construction"})
      if (const Value& value = part_of(parameters, key); !value.is_null())
        rule.settings.emplace_back("vector." + key, value);
    rule.statement +=
        fmt::format(" OPTIONS {{indexConfig: {}}}", cypher_literal(Value::map(rule.settings), graph::Quotes::kSingle));
  }
  return {};
}

}  // namespace

Result<std::vector<TuGraphLabel>> read_tugraph_labels(Client& client) {
  GRAFT_TRY_ASSIGN(const auto rows, client.rows("CALL dbms.graph.getGraphSchema()"));
  if (rows.size() != 1 || rows[0].size() != 1) return malformed_answer();
  GRAFT_TRY_ASSIGN(const Value json, parse_json_text(text_of(rows[0][0])));
  std::vector<TuGraphLabel> labels;
  for (const Value& label : items_of(part_of(json, "schema"))) {
    graph::LabelSchema& schema = labels.emplace_back(TuGraphLabel{text_part(label, "label")}).schema;
    schema.entity = text_part(label, "type") == "VERTEX" ? EntityKind::kNode : EntityKind::kRelationship;
    schema.primary = text_part(label, "primary");
    for (const Value& field : items_of(part_of(label, "properties")))
      schema.fields.push_back({text_part(field, "name"), text_part(field, "type"), flag_part(field, "optional")});
    for (const Value& pair : items_of(part_of(label, "constraints"))) {
      if (items_of(pair).size() != 2) return malformed_answer();
      schema.end_labels.emplace_back(text_of(pair.items()[0]), text_of(pair.items()[1]));
    }
  }
  return labels;
}

Result<std::vector<SchemaRule>> read_tugraph_rules(Client& client, const std::vector<TuGraphLabel>& labels) {
  std::vector<SchemaRule> rules;
  bool has_vectors = false;  // a TuGraph from before vectors lacks the procedure that lists their indexes
  for (const auto& [name, schema] : labels) {
    rules.push_back(typed_schema_rule(name, schema));
    has_vectors = has_vectors || std::ranges::count(schema.fields, "FLOAT_VECTOR", &graph::SchemaField::type) != 0;
  }
  GRAFT_TRY(add_field_indexes(client, labels, &rules));
  GRAFT_TRY(add_fulltext_indexes(client, &rules));
  if (has_vectors) GRAFT_TRY(add_vector_indexes(client, &rules));
  return rules;
}

}  // namespace graft::tools
