// CREATE and DROP of indexes and constraints. They return no rows. Errors have Neo4j's codes and texts.

#include <algorithm>
#include <set>

#include "base/error_detail.h"
#include "cypher/executor/commands/graph_type.h"
#include "cypher/executor/executor.h"
#include "cypher/executor/operators.h"
#include "cypher/functions/entities.h"
#include "cypher/functions/unicode.h"
#include "cypher/procedures/database_options.h"
#include "cypher/procedures/schema_text.h"
#include "graph/catalog/shape_rules.h"
#include "graph/search/computed_keys.h"
#include "graph/search/search_options.h"
#include "graph/write/maintenance/expiry.h"

namespace graft::cypher {

using graph::ConstraintDefinition;
using graph::ConstraintKind;
using graph::EntityKind;
using graph::IndexDefinition;
using graph::IndexKind;
using graph::Value;

namespace {

template <class T>
const T* named(const graph::Definitions<T>& definitions, const std::string& name) {
  auto at = std::find_if(definitions.begin(), definitions.end(), [&](const T& d) { return d.name == name; });
  return name.empty() || at == definitions.end() ? nullptr : &*at;
}

template <class T>
bool has_name_of(const T& existing, const T& wanted) {
  const auto is_taken = [](const std::string&) { return false; };
  return existing.name == (wanted.name.empty() ? graph::generated_name(wanted, is_taken) : wanted.name);
}

bool same_schema(const IndexDefinition& a, const IndexDefinition& b) {
  return a.entity == b.entity && a.labels_or_types == b.labels_or_types && a.keys == b.keys &&
         graph::inner_path_of(a) == graph::inner_path_of(b);
}

bool is_search(IndexKind kind) { return kind == IndexKind::kFulltext || kind == IndexKind::kVector; }
bool has_index(const ConstraintDefinition& c) { return graph::needs_index(c.kind); }

bool is_expiry_option(std::string_view key) { return to_lower(key) == to_lower(graph::kExpireAfterOption); }

// Takes expireAfter out of the options, and returns it as it is stored; null if it is not among them.
Value take_expiry(const IndexDefinition& index, Value* options) {
  constexpr uint64_t kLongestMs = uint64_t{1000} * 366 * 86'400'000;
  if (options->is_null()) return {};
  graph::Map others = options->as_map();
  const auto given = std::ranges::find_if(others, is_expiry_option, &graph::Map::value_type::first);
  if (given == others.end()) return {};
  if (index.kind != IndexKind::kRange || index.keys.size() != 1)
    throw_error(ErrorCode::kInvalidOptions, "The option expireAfter needs a range index on one property.");
  const std::optional<uint64_t> ms = duration_option_ms(given->second);
  if (!ms || *ms > kLongestMs) {
    throw_error(ErrorCode::kInvalidOptions,
                "The option expireAfter must be a duration of at most 1,000 years, such as '90s', '1h', '30d' or "
                "'PT1H', or 0 if the property is the time of expiry itself.");
  }
  others.erase(given);
  *options = Value::map(std::move(others));
  return duration_of_ms(*ms);
}

class SchemaCommand final : public Operator {
 public:
  SchemaCommand(Executor& executor, const PlanNode& plan)
      : Operator(executor, plan), command_(*plan.as<PlanSchemaCommand>().command) {}

 private:
  void start() override { done_ = false; }

  Batch* next() override {
    if (done_) return nullptr;
    done_ = true;
    switch (command_.kind) {
      case CommandKind::kCreateIndex: create_index(command_.as<CreateIndexCommand>()); break;
      case CommandKind::kDropIndex: drop_index(command_.as<DropIndexCommand>()); break;
      case CommandKind::kCreateConstraint: create_constraint(command_.as<CreateConstraintCommand>()); break;
      case CommandKind::kGraphType:
        alter_graph_type(context(), command_.as<GraphTypeCommand>(),
                         [&](const CreateConstraintCommand& constraint) { return definition_of(constraint); });
        break;
      default: drop_constraint(command_.as<DropConstraintCommand>()); break;
    }
    return nullptr;
  }

  const graph::Catalog& catalog() const { return context().view().everything().catalog(); }  // names are taken for all

  std::string name_of(const std::string& name, const Expr* parameter) {
    if (parameter == nullptr) return name;
    Value v = compile_expression(parameter)->eval(argument_frame());
    if (v.type() != graph::ValueType::kString) throw_type("String", v);
    return std::string(v.as_string());
  }

  uint32_t token(EntityKind entity, const std::string& name) {
    return LateToken(entity == EntityKind::kNode ? LateToken::kLabel : LateToken::kType, name).make(context());
  }

  std::vector<graph::PropertyKeyId> keys_of(const std::vector<std::string>& names, EntityKind entity,
                                            const std::vector<uint32_t>& tokens, bool of_constraint) {
    std::vector<graph::PropertyKeyId> keys;
    for (const std::string& name : names) keys.push_back(LateToken(LateToken::kPropertyKey, name).make(context()));
    std::vector<graph::PropertyKeyId> sorted = keys;
    std::sort(sorted.begin(), sorted.end());
    if (std::adjacent_find(sorted.begin(), sorted.end()) != sorted.end()) {
      throw_error({ErrorCode::kRepeatedProperty,
                   (of_constraint ? "Constraint on " : "Index on ") + schema_text(catalog(), entity, tokens, keys) +
                       " includes a property more than once.",
                   of_constraint ? ErrorDetail::kOfConstraint : ErrorDetail::kNone});
    }
    return keys;
  }

  Value options_of(const Expr* options) {
    if (options == nullptr) return {};
    Value map = compile_expression(options)->eval(argument_frame());
    if (map.type() != graph::ValueType::kMap) throw_type("Map", map);
    return map;
  }

  // {indexProvider: ..., indexConfig: {...}}: has no effect here, but is checked as Neo4j checks it.
  static void check_options(const Value& map, IndexKind kind, const std::string& what) {
    if (map.is_null()) return;
    for (const auto& [key, value] : map.as_map()) {
      if (to_lower(key) == "indexconfig" && value.type() == graph::ValueType::kMap) {
        for (const auto& setting : value.as_map()) {
          if (setting.first.starts_with("spatial.")) continue;  // the bounds of Neo4j's point indexes
          throw_error(ErrorCode::kInvalidOptions,
                      "Could not create " + what + ": `indexConfig` has no setting `" + setting.first + "` for it.");
        }
        continue;
      }
      if (to_lower(key) != "indexprovider") {
        throw_error(ErrorCode::kSyntax,
                    "Failed to create " + what +
                        ": Invalid option provided, valid options are `indexProvider` and `indexConfig`." +
                        (what.starts_with("range") ? " `" + key + "` is neither, nor is it `expireAfter`." : ""));
      }
      std::string provider(index_provider_name(kind));
      if (value.type() == graph::ValueType::kString && value.as_string() == provider) continue;
      throw_error(
          ErrorCode::kInvalidOptions,
          "Could not create " + what + " with specified index provider '" +
              (value.type() == graph::ValueType::kString ? std::string(value.as_string()) : graph::to_text(value)) +
              "'.\nThe available index providers for the given type: ['" + provider + "'].");
    }
  }

  void require_name_free(const std::string& name) const {
    if (named(catalog().indexes(), name) != nullptr && !owned_by_constraint(name)) {
      throw_error(ErrorCode::kIndexNameTaken, "There already exists an index called '" + name + "'.");
    }
    if (named(catalog().constraints(), name) != nullptr) {
      throw_error(ErrorCode::kConstraintNameTaken, "There already exists a constraint called '" + name + "'.");
    }
  }
  bool owned_by_constraint(const std::string& index_name) const {
    return owner_of(*named(catalog().indexes(), index_name)) != nullptr;
  }
  const ConstraintDefinition* owner_of(const IndexDefinition& index) const {
    for (const ConstraintDefinition& c : catalog().constraints())
      if (c.backing_index == index.id) return &c;
    return nullptr;
  }

  void create_index(const CreateIndexCommand& command) {
    IndexDefinition definition;
    definition.name = name_of(command.name, command.name_parameter);
    definition.kind = command.index_kind;
    definition.entity = command.entity;
    for (const std::string& name : command.labels_or_types)
      definition.labels_or_types.push_back(token(command.entity, name));
    definition.keys = keys_of(command.keys, command.entity, definition.labels_or_types, false);
    std::string kind = to_lower(index_type_name(definition.kind));
    std::string what =
        definition.kind == IndexKind::kLookup
            ? "token lookup index"
            : kind + (definition.entity == EntityKind::kNode ? " node" : " relationship") + " property index";
    Value options = options_of(command.options);
    const Value expiry = take_expiry(definition, &options);
    if (is_search(definition.kind)) options = unwrap(graph::complete_options(definition.kind, options));
    else check_options(options, definition.kind, what);
    if (!expiry.is_null()) options = Value::map({{std::string(graph::kExpireAfterOption), expiry}});
    if (!options.is_null()) graph::set_options(options, &definition);
    if (graph::has_computed_keys(definition.kind)) graph::set_inner_path(command.inner_path, &definition);

    const IndexDefinition* same = nullptr;
    for (const IndexDefinition& other : catalog().indexes())
      if (other.kind == definition.kind && same_schema(other, definition)) same = &other;
    // Also with IF NOT EXISTS: whoever asks for expiry relies on it.
    if (same != nullptr && !expiry.is_null() && graph::expire_after_ms(*same) != graph::expire_after_ms(definition)) {
      throw_error(ErrorCode::kIndexAlreadyExists, "The index '" + same->name +
                                                      "' has this property already, but not this expireAfter: drop it "
                                                      "first, or its constraint.");
    }
    if (const IndexDefinition* found = same != nullptr ? same : named(catalog().indexes(), definition.name);
        found != nullptr && command.if_not_exists) {
      if (const ConstraintDefinition* owner = owner_of(*found)) unwrap(context().writer().join_build(*owner));
      return;
    }
    std::string schema = schema_text(catalog(), definition.entity, definition.labels_or_types, definition.keys);
    if (same != nullptr && has_name_of(*same, definition) && owner_of(*same) == nullptr) {
      throw_error(ErrorCode::kEquivalentRuleExists,
                  "An equivalent index already exists, '" + index_text(catalog(), *same) + "'.");
    }
    require_name_free(definition.name);
    if (same != nullptr && owner_of(*same) != nullptr) {
      const char* rule = owner_of(*same)->kind == ConstraintKind::kUnique ? "uniqueness" : "key";
      throw_error({ErrorCode::kConstraintAlreadyExists,
                   std::string("There is a ") + rule + " constraint on " + schema +
                       ", so an index is already created that matches this.",
                   ErrorDetail::kIndexOfConstraint});
    }
    if (same != nullptr) throw_error(ErrorCode::kIndexAlreadyExists, "There already exists an index " + schema + ".");
    unwrap(context().writer().create_index(std::move(definition)));
  }

  void drop_index(const DropIndexCommand& command) {
    std::string name = name_of(command.name, command.name_parameter);
    const IndexDefinition* index = named(catalog().indexes(), name);
    if (index == nullptr && command.if_exists) return;
    if (index == nullptr)
      throw_error(ErrorCode::kIndexDropFailed, "Unable to drop index called `" + name + "`. There is no such index.");
    if (const ConstraintDefinition* owner = owner_of(*index)) {
      throw_error(ErrorCode::kIndexDropFailed,
                  "Unable to drop index: Index belongs to constraint: `" + owner->name + "`");
    }
    unwrap(context().writer().drop_index(name));
  }

  ConstraintDefinition definition_of(const CreateConstraintCommand& command) {
    ConstraintDefinition definition;
    definition.name = name_of(command.name, command.name_parameter);
    definition.kind = command.constraint_kind;
    definition.entity = command.entity;
    definition.label_or_type = token(command.entity, command.label_or_type);
    definition.keys = keys_of(command.keys, command.entity, {definition.label_or_type}, true);
    if (command.type != nullptr) definition.property_type = to_text(*command.type);
    definition.shape = command.shape;
    std::set<graph::TypeId> types;
    for (const std::string& type : command.tokens) types.insert(token(EntityKind::kRelationship, type));
    definition.shape.tokens.assign(types.begin(), types.end());
    if (definition.kind == ConstraintKind::kAcyclic) definition.label_or_type = *types.begin();
    static constexpr std::string_view kKinds[] = {"uniqueness ", "key ", "property existence ", "property type "};
    std::string what = definition.entity == EntityKind::kNode ? "node " : "relationship ";
    if (!graph::is_shape_rule(definition.kind)) what += kKinds[static_cast<size_t>(definition.kind)];
    what += "constraint";
    if (command.options != nullptr && !has_index(definition)) {
      throw_error(ErrorCode::kSyntax,
                  "Failed to create " + what + ": `OPTIONS` can only be given where the constraint has an index.");
    }
    check_options(options_of(command.options), IndexKind::kRange, what);
    return definition;
  }

  void create_constraint(const CreateConstraintCommand& command) {
    ConstraintDefinition definition = definition_of(command);
    const ConstraintDefinition* same = nullptr;   // of the same kind
    const ConstraintDefinition* alike = nullptr;  // key and uniqueness constraints exclude each other
    for (const ConstraintDefinition& other : catalog().constraints()) {
      if (other.entity != definition.entity || other.label_or_type != definition.label_or_type ||
          other.keys != definition.keys || other.shape != definition.shape)
        continue;
      if (other.kind == definition.kind) same = &other;
      else if (has_index(other) && has_index(definition)) alike = &other;
    }
    const ConstraintDefinition* found = same != nullptr ? same : named(catalog().constraints(), definition.name);
    if (found != nullptr && command.if_not_exists) return unwrap(context().writer().join_build(*found));
    check_independent(catalog(), definition, element_types(catalog()));
    try {
      refuse_conflicts(definition, same, alike);
    } catch (const QueryError& refusal) {
      // Applications take "already exists" for a success, so that answer has to wait for the proof too.
      if (found == nullptr) found = alike;
      if (found == nullptr || !context().writer().join_build(*found, refusal.error()).ok()) throw;
      return;
    }
    unwrap(context().writer().create_constraint(std::move(definition)));
  }

  void refuse_conflicts(const ConstraintDefinition& definition, const ConstraintDefinition* same,
                        const ConstraintDefinition* alike) const {
    const bool is_equivalent =
        same != nullptr && graph::same_property_type(same->property_type, definition.property_type);
    if (is_equivalent && has_name_of(*same, definition)) {
      throw_error({ErrorCode::kEquivalentRuleExists,
                   "An equivalent constraint already exists, '" + constraint_text(catalog(), *same) + "'.",
                   ErrorDetail::kOfConstraint});
    }
    require_name_free(definition.name);
    if (same == nullptr) same = alike;
    if (same != nullptr)
      throw_error({ErrorCode::kConstraintAlreadyExists,
                   "Constraint already exists: " + constraint_text(catalog(), *same),
                   is_equivalent ? ErrorDetail::kEquivalentConstraint : ErrorDetail::kNone});
    if (!has_index(definition)) return;
    for (const IndexDefinition& index : catalog().indexes()) {
      if (index.kind != IndexKind::kRange || index.entity != definition.entity || index.keys != definition.keys ||
          index.labels_or_types != std::vector<uint32_t>{definition.label_or_type}) {
        continue;
      }
      throw_error({ErrorCode::kIndexAlreadyExists,
                   "There already exists an index " +
                       schema_text(catalog(), index.entity, index.labels_or_types, index.keys) +
                       ". A constraint cannot be created until the index has been dropped.",
                   ErrorDetail::kOfConstraint});
    }
  }

  void drop_constraint(const DropConstraintCommand& command) {
    std::string name = name_of(command.name, command.name_parameter);
    const ConstraintDefinition* constraint = named(catalog().constraints(), name);
    if (constraint == nullptr && command.if_exists) return;
    if (constraint == nullptr)
      throw_error(ErrorCode::kConstraintDropFailed,
                  "Unable to drop constraint `" + name + "`: No such constraint " + name + ".");
    unwrap(context().writer().drop_constraint(name));
  }

  const Command& command_;
  bool done_ = true;
};

}  // namespace

OperatorPtr make_schema_command(Executor& executor, const PlanNode& plan) {
  return std::make_unique<SchemaCommand>(executor, plan);
}

}  // namespace graft::cypher
