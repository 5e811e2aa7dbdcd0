#include "tools/import/row_check.h"

#include <absl/container/inlined_vector.h>
#include <absl/strings/str_join.h>

#include "cypher/semantic/condition.h"
#include "graph/read/pair_unique.h"
#include "graph/value/cypher_text.h"
#include "graph/value/nested_value.h"
#include "graph/write/rules/condition.h"
#include "graph/write/rules/entity_rules.h"
#include "tables/answer_parts.h"
#include "tables/bad_input.h"
#include "tools/export/nesting_option.h"

namespace graft::tools {

using graph::EntityKind;
using graph::Value;

namespace {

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

// `parts` may go on with the ids of a relationship's ends.
Error repeated_unique_key(const std::string& owner, const std::vector<std::string>& properties, graph::List parts) {
  const char* const scope = parts.size() > properties.size() ? " between the same two nodes" : "";
  parts.resize(properties.size());
  return bad_input("another {} has the value {} in '{}', which must be unique{}", owner,
                   excerpt(text_of_unique_key(parts)), absl::StrJoin(properties, "', '"), scope);
}

Status check_size_of_unique_key(const std::vector<std::string>& properties, const graph::List& parts) {
  std::string key;
  for (const Value& part : parts) graph::encode_index_key(part, &key);
  if (key.size() <= graph::kMaxIndexKeyBytes) return {};
  return bad_input("the value in '{}' is too large for a unique index: a key may have {} bytes",
                   absl::StrJoin(properties, "', '"), graph::kMaxIndexKeyBytes);
}

// Whether the row updates a stored entity, and neither sets nor removes that property.
bool keeps_value(const ImportBatch& batch, const ImportBatch::Row& row, const std::string& property) {
  return row.stored != graph::kNoId && batch.property(row, property).is_null() &&
         !(batch.has_true_nulls && std::ranges::contains(*batch.keys, property));
}

}  // namespace

void RowCheck::enforce(std::shared_ptr<const graph::CatalogData> catalog) {
  catalog_ = std::move(catalog);
  const auto rules_of = [&](EntityKind entity, uint32_t token) -> Rules& {
    return rules_[{entity, entity == EntityKind::kNode ? catalog_->label_name(token) : catalog_->type_name(token)}];
  };
  for (const graph::IndexDefinition& index : catalog_->indexes()) {
    if (!index.unique && !graph::is_pair_unique(index)) continue;
    std::vector<std::string> properties;
    properties.reserve(index.keys.size());
    for (const graph::PropertyKeyId key : index.keys) properties.push_back(catalog_->property_key_name(key));
    rules_of(index.entity, index.labels_or_types.front()).unique[properties].is_per_pair = !index.unique;
  }
  for (const graph::ConstraintDefinition& constraint : catalog_->constraints()) {
    if (constraint.kind != graph::ConstraintKind::kUnique)
      rules_of(constraint.entity, constraint.label_or_type).restricts_properties = true;
    needs_labels_ |= graph::requires_label(constraint.kind) && constraint.entity == EntityKind::kRelationship;
  }
  cypher::enable_conditions();
  for (const graph::LabelSchema& schema : catalog_->schemas()) {
    Rules& rules = rules_of(schema.entity, schema.label_or_type);
    rules.restricts_properties = true;
    if (schema.end_labels.empty()) continue;
    rules.schema_of_ends = &schema;
    needs_labels_ = true;
  }
}

void RowCheck::enforce(const PlannedKey& key) {
  rules_[{EntityKind::kNode, key.label}].unique.try_emplace(key.properties);
}

Result<bool> RowCheck::has_stored_entities(const Owner& owner, Rules* rules) {
  if (rules->has_stored_entities) return *rules->has_stored_entities;
  GRAFT_TRY_ASSIGN(const auto rows,
                   database_.rows_with_retries(
                       fmt::format("MATCH {} RETURN 1 LIMIT 1", pattern_of_owner(owner.first, owner.second)), {}));
  return rules->has_stored_entities.emplace(!rows.empty());
}

Status RowCheck::check_unique(const Owner& owner, Rules* rules, const ImportBatch& batch, const ImportBatch::Row& row) {
  for (auto& [properties, values] : rules->unique) {
    if (!values.is_covered)
      values.is_covered = owner.first == EntityKind::kNode && properties.size() == 1 &&
                          linker_.has_index_of({owner.second, properties.front()});
    graph::List parts;
    for (const std::string& property : properties) parts.push_back(batch.property(row, property));
    if (std::ranges::any_of(parts, &Value::is_null)) continue;
    if (std::ranges::any_of(parts, graph::is_nested))
      return bad_input("'{}' must be unique, and therefore cannot hold a map or a nested list",
                       absl::StrJoin(properties, "', '"));
    if (!values.is_per_pair) GRAFT_TRY(check_size_of_unique_key(properties, parts));
    if (values.is_covered.value_or(false)) continue;
    if (values.is_per_pair)
      for (const graph::NodeId end : {row.start, row.end}) parts.push_back(Value::integer(static_cast<int64_t>(end)));
    const bool is_number = parts.size() == 1 && parts.front().type() == graph::ValueType::kInteger;
    const Value key = is_number ? parts.front() : Value::string(text_of_unique_key(parts));
    if (values.seen.find(key) != graph::kNoId) return repeated_unique_key(owner.second, properties, parts);
    values.seen.set(key, 0);
    if (!rules->has_stored_entities.value_or(true)) continue;
    values.unasked.emplace(text_of_unique_key(parts), &row);
    values.first_parts.push_back(parts.front());
  }
  return {};
}

Status RowCheck::check_properties(EntityKind entity, const ImportBatch& batch, const ImportBatch::Row& row) const {
  const std::vector<std::string>& names = batch.names[row.names];
  absl::InlinedVector<uint32_t, 4> tokens;
  for (const std::string& name : names)
    tokens.push_back(
        (entity == EntityKind::kNode ? catalog_->label(name) : catalog_->type(name)).value_or(graph::kNoToken));
  for (size_t at = row.first_value; at < row.first_value + row.value_count; ++at) {
    const std::string& name = (*batch.keys)[batch.value_keys[at]];
    Value value = batch.values[at];
    GRAFT_TRY(graph::check_property_rules(*catalog_, entity, tokens,
                                          catalog_->property_key(name).value_or(graph::kNoToken), name, &value));
  }
  for (size_t i = 0; i < tokens.size(); ++i) {
    GRAFT_TRY(graph::check_required_keys(*catalog_, entity, tokens[i], [&](graph::PropertyKeyId key) -> Status {
      const std::string& name = catalog_->property_key_name(key);
      if (keeps_value(batch, row, name) || !batch.property(row, name).is_null()) return {};
      return bad_input("the schema of {} requires the property '{}'", names[i], name);
    }));
    for (const graph::ConstraintDefinition* rule : catalog_->lookup().constraints_on(entity, tokens[i]))
      GRAFT_TRY(check_shape(*rule, tokens, batch, row));
  }
  return {};
}

// The rules that one row decides. The server checks all others when their batch arrives.
Status RowCheck::check_shape(const graph::ConstraintDefinition& rule, std::span<const uint32_t> tokens,
                             const ImportBatch& batch, const ImportBatch::Row& row) const {
  using enum graph::ConstraintKind;
  const auto stays = [&](graph::PropertyKeyId id) { return keeps_value(batch, row, catalog_->property_key_name(id)); };
  if (row.stored != graph::kNoId && (rule.kind != kCondition || std::ranges::any_of(rule.keys, stays))) return {};
  if (graph::is_minimum(rule))
    return bad_input(
        "the constraint {} requires relationships, but an import stores the nodes first. Drop the "
        "constraint, and create it again after the import",
        rule.name);
  if (graph::requires_label(rule.kind)) {
    const std::string& label = catalog_->label_name(rule.shape.tokens[0]);
    if (rule.kind == kImpliedLabel && !std::ranges::contains(tokens, rule.shape.tokens[0]))
      return bad_input("the graph type requires the label {} too", label);
    if (rule.kind != kImpliedLabel && !has_label(rule.kind == kSourceLabel ? row.start : row.end, label))
      return bad_input("the graph type requires the label {} of the {} node", label,
                       rule.kind == kSourceLabel ? "start" : "end");
  }
  for (size_t at = row.first_value; rule.kind == kClosed && at < row.first_value + row.value_count; ++at) {
    const std::string& name = (*batch.keys)[batch.value_keys[at]];
    if (!batch.values[at].is_null() &&
        !graph::is_declared(*catalog_, rule, tokens, catalog_->property_key(name).value_or(graph::kNoToken)))
      return bad_input("the graph type does not declare the property '{}'", name);
  }
  if (rule.kind != kCondition) return {};
  graph::List values;
  for (const graph::PropertyKeyId key : rule.keys)
    values.push_back(batch.property(row, catalog_->property_key_name(key)));
  if (graph::test_condition(rule.shape, values).holds) return {};
  return bad_input("the constraint {} requires {}, but the row has {}", rule.name, rule.shape.condition,
                   excerpt(text_of_unique_key(values)));
}

Status RowCheck::check_row(EntityKind entity, const ImportBatch& batch, const ImportBatch::Row& row) {
  const std::vector<std::string>& names = batch.names[row.names];
  for (auto name = names.begin(); name != names.end(); ++name) {
    const auto found = rules_.find({entity, *name});
    if (found == rules_.end() || std::find(names.begin(), name, *name) != name) continue;
    Rules& rules = found->second;
    if (rules.restricts_properties) GRAFT_TRY(check_properties(entity, batch, row));
    if (rules.schema_of_ends != nullptr)
      GRAFT_TRY(graph::check_end_labels(*catalog_, *rules.schema_of_ends,
                                        std::bind_front(&RowCheck::has_label, this, row.start),
                                        std::bind_front(&RowCheck::has_label, this, row.end)));
    GRAFT_TRY(check_unique(found->first, &rules, batch, row));
  }
  return {};
}

const std::vector<std::string>* RowCheck::shared_labels(const std::vector<std::string>& labels) {
  return &*label_sets_.insert(labels).first;
}

bool RowCheck::has_label(graph::NodeId node, const std::string& label) const {
  const std::vector<std::string>* labels =
      node < kFirstProvisionalNode ? stored_labels_.at(node) : std::prev(provisional_labels_.upper_bound(node))->second;
  return labels == nullptr || std::ranges::count(*labels, label) != 0;
}

Status RowCheck::read_labels_of_ends(const ImportBatch& batch) {
  graph::List ids;
  for (const ImportBatch::Row& row : batch.rows)
    for (const graph::NodeId end : {row.start, row.end})
      if (end < kFirstProvisionalNode && stored_labels_.try_emplace(end, nullptr).second)
        ids.push_back(Value::integer(static_cast<int64_t>(end)));
  if (ids.empty()) return {};
  GRAFT_TRY_ASSIGN(const auto rows,
                   database_.rows_with_retries("UNWIND $ids AS id MATCH (n) WHERE id(n) = id RETURN id, labels(n)",
                                               {{"ids", Value::list(std::move(ids))}}));
  for (const graph::List& row : rows) {
    std::vector<std::string> labels;
    for (const Value& label : items_of(row[1])) labels.emplace_back(text_of(label));
    stored_labels_[static_cast<graph::NodeId>(row[0].as_integer())] = shared_labels(labels);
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
    if (values.is_per_pair) terms.insert(terms.end(), {"id(startNode(n))", "id(endNode(n))"});
    const std::string statement =
        fmt::format("MATCH {} WHERE {} IN $values RETURN {}, id(n)", pattern_of_owner(owner.first, owner.second),
                    terms.front(), absl::StrJoin(terms, ", "));
    GRAFT_TRY_ASSIGN(auto stored, database_.rows_with_retries(statement, {{"values", first_parts}}));
    for (graph::List& parts : stored) {
      const auto id = static_cast<uint64_t>(parts.back().as_integer());
      parts.pop_back();
      if (const auto found = unasked.find(text_of_unique_key(parts));
          found != unasked.end() && found->second->stored != id)
        batch->reject(*found->second, repeated_unique_key(owner.second, properties, parts).message);
    }
  }
  return {};
}

// A user who may not see the option learns of it from the server, at the first nested value.
Status RowCheck::check_nesting_allowed() {
  has_checked_nesting_ = true;
  const std::optional<NestingOption> option = read_nesting_option(database_);
  if (!option || option->is_on) return {};
  return bad_input(
      "the rows have maps or nested lists, which the database does not accept yet. Run ALTER DATABASE {} SET OPTION "
      "nestedProperties 'ON', and repeat the command",
      option->database);
}

Status RowCheck::add(EntityKind entity, ImportBatch* batch) {
  if (!has_checked_nesting_ && std::ranges::any_of(batch->values, graph::is_nested)) GRAFT_TRY(check_nesting_allowed());
  if (entity == EntityKind::kNode) {
    for (ImportBatch::Row& row : batch->rows) {
      row.node = row.stored != graph::kNoId ? row.stored : next_node_++;
      if (needs_labels_ && row.stored == graph::kNoId &&
          (provisional_labels_.empty() || *provisional_labels_.rbegin()->second != batch->names[row.names]))
        provisional_labels_[row.node] = shared_labels(batch->names[row.names]);
    }
  }
  const auto has_rules = [&](const std::vector<std::string>& names) {
    return std::ranges::any_of(names, [&](const std::string& name) { return rules_.contains({entity, name}); });
  };
  if (std::ranges::none_of(batch->names, has_rules)) return {};
  if (needs_labels_ && entity == EntityKind::kRelationship) GRAFT_TRY(read_labels_of_ends(*batch));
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
