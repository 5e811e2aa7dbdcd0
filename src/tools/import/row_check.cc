#include "tools/import/row_check.h"

#include <absl/strings/str_join.h>

#include "graph/catalog/schema_check.h"
#include "graph/value/cypher_text.h"
#include "tables/bad_input.h"

namespace graft::tools {

using graph::EntityKind;
using graph::Value;

namespace {

Value property_of_row(const ImportBatch& batch, const ImportBatch::Row& row, const std::string& key) {
  for (size_t at = row.first_value; at < row.first_value + row.value_count; ++at)
    if ((*batch.keys)[batch.value_keys[at]] == key) return batch.values[at];
  return {};
}

// To a constraint, 7 equals 7.0 but not '7'.
std::string text_of_unique_key(const graph::List& parts) {
  return absl::StrJoin(parts, ", ", [](std::string* out, const Value& part) {
    const bool is_whole = part.type() == graph::ValueType::kFloat && id_key(part).type() == graph::ValueType::kInteger;
    out->append(to_text(is_whole ? id_key(part) : part));
  });
}

std::string pattern_of_owner(EntityKind entity, const std::string& name) {
  if (entity == EntityKind::kNode) return fmt::format("(n:{})", graph::quoted_name(name));
  return fmt::format("()-[n:{}]->()", graph::quoted_name(name));
}

Error repeated_unique_key(const std::string& owner, const std::vector<std::string>& properties,
                          const std::string& key) {
  return bad_input("another {} has the value {} in '{}', which must be unique", owner, excerpt(key),
                   absl::StrJoin(properties, "', '"));
}

Status check_typed_fields(const graph::LabelSchema& schema, const ImportBatch& batch, const ImportBatch::Row& row) {
  for (const graph::SchemaField& field : schema.fields) {
    Value value = property_of_row(batch, row, field.name);
    if (value.is_null() && !field.optional) return bad_input("the property '{}' is not optional", field.name);
    GRAFT_TRY(graph::fit_field(field, &value));
  }
  if (batch.names[row.names].size() > 1) return {};  // another label may allow further properties
  for (size_t at = row.first_value; at < row.first_value + row.value_count; ++at)
    if (const std::string& key = (*batch.keys)[batch.value_keys[at]];
        std::ranges::count(schema.fields, key, &graph::SchemaField::name) == 0)
      return bad_input("the schema of {} has no field '{}'", batch.names[row.names].front(), key);
  return {};
}

}  // namespace

void RowCheck::enforce(std::shared_ptr<const graph::CatalogData> catalog) {
  catalog_ = std::move(catalog);
  const auto rules_of = [&](EntityKind entity, uint32_t token) -> Rules& {
    return rules_[{entity, entity == EntityKind::kNode ? catalog_->label_name(token) : catalog_->type_name(token)}];
  };
  const auto names_of = [&](const std::vector<graph::PropertyKeyId>& keys) {
    std::vector<std::string> names;
    names.reserve(keys.size());
    for (const graph::PropertyKeyId key : keys) names.push_back(catalog_->property_key_name(key));
    return names;
  };
  for (const graph::ConstraintDefinition& constraint : catalog_->constraints()) {
    using enum graph::ConstraintKind;
    Rules& rules = rules_of(constraint.entity, constraint.label_or_type);
    const std::vector<std::string> keys = names_of(constraint.keys);
    if (constraint.kind == kUnique || constraint.kind == kKey) rules.unique.try_emplace(keys);
    if (constraint.kind == kExists || constraint.kind == kKey)
      rules.required.insert(rules.required.end(), keys.begin(), keys.end());
    if (constraint.kind == kPropertyType) rules.types.emplace_back(keys.front(), constraint.property_type);
  }
  for (const graph::LabelSchema& schema : catalog_->schemas())
    rules_of(schema.entity, schema.label_or_type).schema = &schema;
}

void RowCheck::enforce(const PlannedKey& key) {
  rules_[{EntityKind::kNode, key.label}].unique.try_emplace(key.properties);
}

Result<bool> RowCheck::has_stored_entities(const Owner& owner, Rules* rules) {
  if (rules->has_stored_entities) return *rules->has_stored_entities;
  GRAFT_TRY_ASSIGN(const auto rows, database_.rows(fmt::format("MATCH {} RETURN 1 LIMIT 1",
                                                               pattern_of_owner(owner.first, owner.second))));
  return rules->has_stored_entities.emplace(!rows.empty());
}

Status RowCheck::check_unique(const Owner& owner, Rules* rules, const ImportBatch& batch, const ImportBatch::Row& row) {
  for (auto& [properties, values] : rules->unique) {
    if (!values.is_covered)
      values.is_covered = owner.first == EntityKind::kNode && properties.size() == 1 &&
                          linker_.has_index_of({owner.second, properties.front()});
    if (values.is_covered.value_or(false)) continue;
    graph::List parts;
    for (const std::string& property : properties) parts.push_back(property_of_row(batch, row, property));
    if (std::ranges::any_of(parts, &Value::is_null)) continue;
    const bool is_number = parts.size() == 1 && parts.front().type() == graph::ValueType::kInteger;
    const Value key = is_number ? parts.front() : Value::string(text_of_unique_key(parts));
    if (values.seen.find(key) != graph::kNoId)
      return repeated_unique_key(owner.second, properties, text_of_unique_key(parts));
    values.seen.set(key, 0);
    if (!rules->has_stored_entities.value_or(true)) continue;
    values.unasked.emplace(text_of_unique_key(parts), &row);
    values.first_parts.push_back(parts.front());
  }
  return {};
}

Status RowCheck::check_row(EntityKind entity, const ImportBatch& batch, const ImportBatch::Row& row) {
  const std::vector<std::string>& names = batch.names[row.names];
  for (auto name = names.begin(); name != names.end(); ++name) {
    const auto found = rules_.find({entity, *name});
    if (found == rules_.end() || std::find(names.begin(), name, *name) != name) continue;
    Rules& rules = found->second;
    for (const std::string& key : rules.required)
      if (property_of_row(batch, row, key).is_null())
        return bad_input("a constraint of {} requires the property '{}'", *name, key);
    if (rules.schema != nullptr) GRAFT_TRY(check_typed_fields(*rules.schema, batch, row));
    for (const auto& [key, type] : rules.types)
      if (const Value value = property_of_row(batch, row, key);
          rules.schema == nullptr && !value.is_null() && !graph::conforms(type, value))  // a schema converts the value
        return bad_input("a constraint of {} requires '{}' to be {}, not {}", *name, key, type,
                         excerpt(to_text(value)));
    GRAFT_TRY(check_unique(found->first, &rules, batch, row));
  }
  return {};
}

Status RowCheck::reject_stored_keys(const Owner& owner, Rules* rules, ImportBatch* batch) {
  for (auto& [properties, values] : rules->unique) {
    const auto unasked = std::exchange(values.unasked, {});
    const Value first_parts = Value::list(std::exchange(values.first_parts, {}));
    if (unasked.empty()) continue;
    GRAFT_TRY_ASSIGN(const bool has_stored, has_stored_entities(owner, rules));
    if (!has_stored) continue;
    std::vector<std::string> terms;
    for (const std::string& property : properties) terms.push_back("n." + graph::quoted_name(property));
    const std::string statement =
        fmt::format("MATCH {} WHERE {} IN $values RETURN {}", pattern_of_owner(owner.first, owner.second),
                    terms.front(), absl::StrJoin(terms, ", "));
    GRAFT_TRY(database_.run(statement, {{"values", first_parts}}, [&, &names = properties](const graph::List& parts) {
      if (const auto found = unasked.find(text_of_unique_key(parts)); found != unasked.end())
        batch->reject(*found->second, repeated_unique_key(owner.second, names, found->first).message);
      return Status();
    }));
  }
  return {};
}

Status RowCheck::add(EntityKind entity, ImportBatch* batch) {
  if (entity == EntityKind::kNode)
    for (ImportBatch::Row& row : batch->rows) row.node = next_node_++;
  const auto has_rules = [&](const std::vector<std::string>& names) {
    return std::ranges::any_of(names, [&](const std::string& name) { return rules_.contains({entity, name}); });
  };
  if (std::ranges::none_of(batch->names, has_rules)) return {};
  for (const ImportBatch::Row& row : batch->rows) {
    const Status checked = check_row(entity, *batch, row);
    if (checked.ok()) continue;
    batch->reject(row, checked.error().message);
    break;
  }
  for (auto& [owner, rules] : rules_) GRAFT_TRY(reject_stored_keys(owner, &rules, batch));
  return {};
}

}  // namespace graft::tools
