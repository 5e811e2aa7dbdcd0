// apoc.schema.assert runs ordinary schema commands, so that their privileges and checks apply.
#include <fmt/format.h>

#include <algorithm>

#include "apoc/procedures/support.h"
#include "cypher/functions/function_helpers.h"
#include "cypher/runtime/nested_statement.h"
#include "graph/catalog/shape_rules.h"
#include "graph/search/computed_keys.h"
#include "graph/value/cypher_text.h"

namespace graft::cypher {
namespace {

using graph::Value;

struct AssertedRule {
  std::string label;
  std::vector<std::string> keys;
  bool listed = false;  // the keys were given as a list, which makes a constraint a node key

  Row row(bool unique, const char* action) const {
    graph::List names;
    for (const std::string& key : keys) names.push_back(Value::string(key));
    const Value only = names.size() == 1 ? names[0] : Value();
    return {Value::string(label), only, Value::list(std::move(names)), Value::boolean(unique), Value::string(action)};
  }
};

// {Label: ['key', ['key', 'key']]}
std::vector<AssertedRule> asserted_rules(const Value& by_label) {
  std::vector<AssertedRule> rules;
  for (const auto& [label, entries] : by_label.as_map()) {
    if (entries.is_null()) continue;
    for (const Value& entry : list_argument(entries)) {
      AssertedRule& rule = rules.emplace_back(AssertedRule{label, {}, entry.type() == graph::ValueType::kList});
      for (const Value& key : rule.listed ? entry.items() : std::span(&entry, 1)) {
        WorkMeter::steps(string_argument(key).size() + 1);
        rule.keys.emplace_back(key.as_string());
      }
    }
  }
  return rules;
}

class SchemaAssertion {
 public:
  explicit SchemaAssertion(const ProcedureCall& call)
      : context_(call.query),
        drops_(call.arguments[2].as_boolean()),
        indexes_{asserted_rules(call.arguments[0]), {}},
        constraints_{asserted_rules(call.arguments[1]), {}} {}

  // Everything is dropped first: an index and a constraint on the same keys exclude each other.
  std::vector<Row> run() {
    review_existing();
    for (const AssertedRule& rule : indexes_.missing) {
      commands_.push_back(fmt::format("CREATE INDEX IF NOT EXISTS FOR (n:{}) ON ({})", graph::quoted_name(rule.label),
                                      keys_text(rule)));
      indexes_.rows.push_back(rule.row(false, "CREATED"));
    }
    for (const AssertedRule& rule : constraints_.missing) {
      commands_.push_back(fmt::format("CREATE CONSTRAINT IF NOT EXISTS FOR (n:{}) REQUIRE ({}) IS {}",
                                      graph::quoted_name(rule.label), keys_text(rule),
                                      rule.listed ? "NODE KEY" : "UNIQUE"));
      constraints_.rows.push_back(rule.row(true, "CREATED"));
    }
    for (const std::string& command : commands_) start_nested(context_, command, {}, QueryType::kSchema)->run_to_end();
    indexes_.rows.insert(indexes_.rows.end(), constraints_.rows.begin(), constraints_.rows.end());
    return std::move(indexes_.rows);
  }

 private:
  struct Part {
    std::vector<AssertedRule> missing;
    std::vector<Row> rows;
  };

  static std::string keys_text(const AssertedRule& rule) {
    std::string text;
    for (const std::string& key : rule.keys) text += (text.empty() ? "n." : ", n.") + graph::quoted_name(key);
    return text;
  }

  // The arguments cannot describe lookup indexes, vector indexes, or those of several labels, of items or of inner
  // keys. So these stay.
  void review_existing() {
    const graph::Catalog& catalog = context_.view().catalog();
    for (const graph::IndexDefinition& index : catalog.indexes()) {
      const bool owned =
          std::ranges::any_of(catalog.constraints(), [&](const auto& c) { return c.backing_index == index.id; });
      if (owned || index.kind == graph::IndexKind::kLookup || index.kind == graph::IndexKind::kVector ||
          graph::has_computed_keys(index.kind) || index.labels_or_types.size() != 1)
        continue;
      review(existing(index.entity, index.labels_or_types[0], index.keys), false,
             "INDEX " + graph::quoted_name(index.name), &indexes_);
    }
    for (const graph::ConstraintDefinition& c : catalog.constraints()) {
      if (c.dependent || graph::is_shape_rule(c.kind)) continue;  // the arguments cannot describe these either
      const bool unique = c.kind == graph::ConstraintKind::kUnique || c.kind == graph::ConstraintKind::kKey;
      if (review(existing(c.entity, c.label_or_type, c.keys), unique, "CONSTRAINT " + graph::quoted_name(c.name),
                 &constraints_))
        unwrap(context_.writer().join_build(c));
    }
  }

  AssertedRule existing(graph::EntityKind entity, uint32_t token, const std::vector<graph::PropertyKeyId>& keys) const {
    const graph::Catalog& catalog = context_.view().catalog();
    AssertedRule rule{entity == graph::EntityKind::kNode ? catalog.label_name(token) : catalog.type_name(token), {}};
    for (const graph::PropertyKeyId key : keys) rule.keys.push_back(catalog.property_key_name(key));
    return rule;
  }

  // Returns whether the rule is one of those asserted.
  bool review(const AssertedRule& rule, bool unique, const std::string& what, Part* part) {
    WorkMeter::steps(part->missing.size());
    const bool comparable = unique || part == &indexes_;  // only uniqueness can be asserted
    const bool wanted = comparable && std::erase_if(part->missing, [&](const AssertedRule& asserted) {
                                        return asserted.label == rule.label && asserted.keys == rule.keys;
                                      }) > 0;
    if (!wanted && drops_) commands_.push_back("DROP " + what);
    part->rows.push_back(rule.row(unique, wanted || !drops_ ? "KEPT" : "DROPPED"));
    return wanted;
  }

  QueryContext& context_;
  const bool drops_;
  Part indexes_, constraints_;
  std::vector<std::string> commands_;
};

}  // namespace

void add_apoc_assert_procedure(ProcedureRegistry& r) {
  r.add(
      {.name = "apoc.schema.assert",
       .inputs = {{"indexes", "MAP", {}},
                  {"constraints", "MAP", {}},
                  {"dropExisting", "BOOLEAN", Value::boolean(true)}},
       .outputs =
           {{"label", "ANY"}, {"key", "STRING"}, {"keys", "LIST<STRING>"}, {"unique", "BOOLEAN"}, {"action", "STRING"}},
       .mode = ProcedureMode::kSchema,
       .takes_long = true,
       .description = "Creates the given indexes and uniqueness constraints, and by default drops all others.",
       .call = [](const ProcedureCall& call) { return make_rows(SchemaAssertion(call).run()); }});
}

}  // namespace graft::cypher
