// Neo4j's own createStatement names its index providers and, in 4.4, has an older syntax. So statements are made from
// the other columns of SHOW.

#include "tools/export/schema_rules.h"

#include <absl/strings/ascii.h>
#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <set>
#include <span>

#include "graph/catalog/shape_rules.h"
#include "tables/answer_parts.h"
#include "tools/formats/cypher_text.h"

namespace graft::tools {
namespace {

// Uses JSON, since db.createEdgeLabel requires a field.
std::string label_schema_statement(const std::string& name, const graph::LabelSchema& schema) {
  using graph::Value;
  const bool node = schema.entity == graph::EntityKind::kNode;
  graph::List fields, pairs;
  for (const auto& [name, type, optional] : schema.fields)
    fields.push_back(Value::map(
        {{"name", Value::string(name)}, {"type", Value::string(type)}, {"optional", Value::boolean(optional)}}));
  for (const auto& [start, end] : schema.end_labels)
    pairs.push_back(Value::list({Value::string(start), Value::string(end)}));
  graph::Map label{{"label", Value::string(name)},
                   {"type", Value::string(node ? "VERTEX" : "EDGE")},
                   {"properties", Value::list(fields)}};
  if (node) label.emplace_back("primary", Value::string(schema.primary));
  else label.emplace_back("constraints", Value::list(pairs));
  return create_label_statement(schema.entity, Value::map(label));
}

// A row of SHOW INDEXES or SHOW CONSTRAINTS.
class ShownRule {
 public:
  explicit ShownRule(const graph::Value& row) : row_(row) {}

  std::string text(std::string_view column) const { return std::string(text_of(part_of(row_, column))); }
  std::string name() const { return graph::quoted_name(text("name")); }
  std::string type() const { return text("type") == "BTREE" ? "RANGE" : text("type"); }
  std::string subject() const { return pattern() + listed(keys()); }
  bool belongs_to_constraint() const { return !text("owningConstraint").empty() || text("uniqueness") == "UNIQUE"; }
  // In Cypher 25, that is a part of an element type. Cypher 5 also cannot express the constraints on vectors.
  bool has_no_statement() const {
    const graph::Value* statement = row_.find("createStatement");
    return statement != nullptr && statement->is_null();
  }
  bool is_unique() const { return type().ends_with("UNIQUENESS") || type().ends_with("_KEY"); }

  SchemaRule constraint() const {
    const std::string kind = type();
    std::string predicate;
    if (kind.ends_with("UNIQUENESS")) predicate = "UNIQUE";
    if (kind.ends_with("_KEY")) predicate = text("entityType") + " KEY";
    if (kind.ends_with("_PROPERTY_EXISTENCE")) predicate = "NOT NULL";
    if (kind.ends_with("_PROPERTY_TYPE")) predicate = ":: " + text("propertyType");
    SchemaRule rule = named("constraint ", "CONSTRAINT",
                            fmt::format("FOR {} REQUIRE ({}) IS {}", pattern(), listed(keys()), predicate));
    if (predicate.empty()) rule.definition = rule.statement = text("createStatement");
    return rule;
  }

  SchemaRule index() const {
    if (type() == "ITEM" || type() == "INNER_KEY") {  // only the statement tells a path from a key with a dot
      const std::string statement = text("createStatement"), head = fmt::format("CREATE INDEX {} ", name());
      return named("index ", "INDEX", statement.substr(std::min(head.size(), statement.size())));
    }
    const bool fulltext = type() == "FULLTEXT", vector = type() == "VECTOR";
    std::string on = fulltext ? fmt::format("EACH [{}]", listed(keys())) : fmt::format("({})", listed(keys()));
    if (vector && keys().size() > 1)
      on = fmt::format("({}) WITH [{}]", listed(keys().first(1)), listed(keys().subspan(1)));
    SchemaRule rule = named("index ", type() + " INDEX", fmt::format("FOR {} ON {}", pattern(), on));
    const graph::Value settings = part_of(part_of(row_, "options"), "indexConfig");
    if ((fulltext || vector) && settings.type() == graph::ValueType::kMap) {
      rule.settings = settings.as_map();
      rule.statement += fmt::format(" OPTIONS {{indexConfig: {}}}", cypher_literal(settings, graph::Quotes::kSingle));
    }
    return rule;
  }

 private:
  SchemaRule named(const char* noun, const std::string& kind, const std::string& body) const {
    return {.title = noun + name(),
            .name = name(),
            .definition = fmt::format("CREATE {} {}", kind, body),
            .statement = fmt::format("CREATE {} {} {}", kind, name(), body)};
  }
  static std::string listed(std::span<const graph::Value> names, const char* before = "e.",
                            const char* between = ", ") {
    std::string list;
    for (const graph::Value& name : names)
      list.append(list.empty() ? "" : between).append(before).append(graph::quoted_name(text_of(name)));
    return list;
  }
  std::span<const graph::Value> keys() const { return items_of(part_of(row_, "properties")); }
  std::string pattern() const {
    const std::string names = listed(items_of(part_of(row_, "labelsOrTypes")), "", "|");
    return text("entityType") == "NODE" ? fmt::format("(e:{})", names) : fmt::format("()-[e:{}]-()", names);
  }

  const graph::Value& row_;
};

// Adds to *implied the names of the constraints that the typed schemas create.
std::vector<SchemaRule> typed_schema_rules(const graph::CatalogData& catalog, std::set<std::string>* implied) {
  std::vector<SchemaRule> rules;
  for (const graph::LabelSchema& schema : catalog.schemas()) {
    const bool node = schema.entity == graph::EntityKind::kNode;
    const std::string& name = node ? catalog.label_name(schema.label_or_type) : catalog.type_name(schema.label_or_type);
    rules.push_back(typed_schema_rule(name, schema));
    if (node) implied->insert("primary_key_" + name);
  }
  return rules;
}

}  // namespace

SchemaRule typed_schema_rule(const std::string& name, const graph::LabelSchema& schema) {
  const std::string statement = label_schema_statement(name, schema);
  return {.title = "typed schema " + graph::quoted_name(name), .definition = statement, .statement = statement};
}

bool SchemaRule::is_met_by(const SchemaRule& copy) const {
  const auto spelling = [](const graph::Value& value) { return absl::AsciiStrToLower(to_text(value)); };  // 'cosine'
  if (definition != copy.definition || (!name.empty() && name != copy.name)) return false;
  const graph::Value copied = graph::Value::map(copy.settings);
  return std::ranges::all_of(settings, [&](const auto& setting) {
    return spelling(setting.second) == spelling(part_of(copied, setting.first));
  });
}

Result<std::vector<SchemaRule>> read_schema_rules(const AskNamedRows& ask, const graph::CatalogData* catalog) {
  std::set<std::string> implied;
  std::vector<SchemaRule> rules;
  if (catalog != nullptr) rules = typed_schema_rules(*catalog, &implied);
  std::map<std::string, std::string> titles;  // by type and subject: 4.4 may have a rule both as BTREE and as RANGE
  const auto add = [&](const ShownRule& shown, SchemaRule rule) {
    if (catalog != nullptr) rule.statement = shown.text("createStatement");
    if (shown.text("state") == "FAILED") {
      rule.needless = "it has failed in the source";
    } else if (catalog == nullptr && (shown.is_unique() || shown.type() == "RANGE")) {
      const auto [first, is_new] = titles.emplace(shown.type() + shown.subject(), rule.title);
      if (!is_new) rule.needless = first->second + " does the same";
      titles.emplace("RANGE" + shown.subject(), rule.title);
    }
    rules.push_back(std::move(rule));
  };
  GRAFT_TRY_ASSIGN(graph::List constraints, ask("SHOW ALL CONSTRAINTS YIELD *"));
  if (std::ranges::any_of(constraints, [](const graph::Value& row) { return ShownRule(row).has_no_statement(); })) {
    GRAFT_TRY_ASSIGN(constraints, ask("CYPHER 25 SHOW ALL CONSTRAINTS YIELD *"));
  }
  bool has_element_types = false;
  for (const graph::Value& row : constraints) {
    const ShownRule shown(row);
    if (shown.has_no_statement()) has_element_types = true;
    else if (!implied.contains(shown.text("name"))) add(shown, shown.constraint());
  }
  if (has_element_types) {
    GRAFT_TRY_ASSIGN(const graph::List shown, ask("CYPHER 25 SHOW CURRENT GRAPH TYPE"));
    for (const graph::Value& row : shown) {
      const std::string statement = graph::add_elements_statement(ShownRule(row).text("specification"));
      rules.push_back({.title = "the graph type", .definition = statement, .statement = statement});
    }
  }
  GRAFT_TRY_ASSIGN(const graph::List indexes, ask("SHOW INDEXES YIELD *"));
  for (const graph::Value& row : indexes) {
    const ShownRule shown(row);
    if (!shown.belongs_to_constraint() && (catalog != nullptr || shown.type() != "LOOKUP")) add(shown, shown.index());
  }
  return rules;
}

}  // namespace graft::tools
