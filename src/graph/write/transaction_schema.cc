// Indexes, constraints, schemas, system records, drop_all.

#include <algorithm>
#include <set>

#include "base/checksum.h"
#include "base/error_detail.h"
#include "graph/catalog/schema_check.h"
#include "graph/catalog/shape_rules.h"
#include "graph/read/pair_unique.h"
#include "graph/read/proven_rules.h"
#include "graph/read/stored_format.h"
#include "graph/search/computed_keys.h"
#include "graph/search/fulltext.h"
#include "graph/search/identifier_parts.h"
#include "graph/search/search_options.h"
#include "graph/search/search_terms.h"
#include "graph/value/nested_value.h"
#include "graph/write/counter_limits.h"
#include "graph/write/maintenance/expiry.h"
#include "graph/write/stored_progress.h"
#include "graph/write/transaction_state.h"

namespace graft::graph {

namespace {

// The hash has 32 bits, as in Neo4j, so some of many thousand names collide.
std::string made_up_name(const char* kind, const std::string& definition, NameTest is_taken) {
  static constexpr char kDigits[] = "0123456789abcdef";
  for (uint64_t seed = 0;; ++seed) {
    std::string name = std::string(kind) + "_";
    uint64_t hash = checksum64(definition, seed);
    for (int i = 0; i < 8; ++i, hash >>= 4) name.push_back(kDigits[hash & 15]);
    if (!is_taken(name)) return name;
  }
}

bool same_target(const IndexDefinition& a, const IndexDefinition& b) {
  return a.kind == b.kind && a.entity == b.entity && a.labels_or_types == b.labels_or_types && a.keys == b.keys &&
         inner_path_of(a) == inner_path_of(b);
}

Status check_shape(const IndexDefinition& definition) {
  bool several = definition.kind == IndexKind::kFulltext;
  if (definition.labels_or_types.empty() || definition.keys.empty() ||
      (!several && definition.kind != IndexKind::kVector && definition.labels_or_types.size() != 1))
    return Error{ErrorCode::kInvalidArgument, "an index needs one label or relationship type, and property keys"};
  if (search_terms_of(definition) != SearchTerms::kAbsent && definition.keys.size() != 1)
    return Error{ErrorCode::kInvalidArgument, "a text or point index has exactly one property"};
  if (has_computed_keys(definition.kind) &&
      (definition.keys.size() != 1 || definition.unique || inner_path_of(definition).size() > kMaxStoredDepth)) {
    return Error{ErrorCode::kInvalidArgument, "an index on items or an inner key has one property and at most " +
                                                  std::to_string(kMaxStoredDepth) + " inner keys, and is not unique"};
  }
  if (several && definition.keys.size() > kMaxFulltextFields)
    return Error{ErrorCode::kInvalidArgument,
                 "a full text index may have " + std::to_string(kMaxFulltextFields) + " properties"};
  if (has_search_pages(definition) && definition.unique)
    return Error{ErrorCode::kInvalidArgument, "a full text or vector index cannot be unique"};
  return {};
}

}  // namespace

std::string generated_name(const IndexDefinition& index, NameTest is_taken) {
  std::string bytes;
  ByteWriter w(&bytes);
  encode_index(index, &w);
  return made_up_name("index", bytes, is_taken);
}

std::string generated_name(const ConstraintDefinition& constraint, NameTest is_taken) {
  std::string bytes;
  ByteWriter w(&bytes);
  encode_constraint(constraint, &w);
  return made_up_name("constraint", bytes, is_taken);
}

Status GraphMutations::State::check_tokens(EntityKind entity, const std::vector<uint32_t>& labels_or_types,
                                           const std::vector<PropertyKeyId>& keys) const {
  const CatalogData& catalog = writer.catalog();
  const TokenTable& tokens = entity == EntityKind::kNode ? catalog.label_tokens() : catalog.type_tokens();
  for (uint32_t token : labels_or_types)
    if (!tokens.has(token)) return unknown_token("label or relationship type", kMaxTokens);
  for (PropertyKeyId key : keys)
    if (!catalog.key_tokens().has(key)) return unknown_token("property key", kMaxPropertyKeys);
  return {};
}

Status GraphMutations::State::apply_create_index(IndexDefinition definition, bool has_twin) {
  GRAFT_TRY(check_tokens(definition.entity, definition.labels_or_types, definition.keys));
  if (has_pages(definition)) GRAFT_TRY(check_shape(definition));
  // An older program would index the texts with the default analyzer.
  if (is_checked() && definition.kind == IndexKind::kFulltext && analyzer_of(definition).name() == kCodeAnalyzer &&
      !writer.may_write(kFormatWithCodeAnalyzer))
    return format_is_too_old("The analyzer `code`", kFormatWithCodeAnalyzer);
  if (search_terms_of(definition) != SearchTerms::kAbsent)
    set_search_terms(SearchTerms::kComplete, &definition);  // the history may bring back an unfinished backfill
  const SchemaLookup& lookup = writer.catalog().lookup();
  for (const IndexDefinition* other : {lookup.index(definition.name), writer.catalog().index(definition.id)}) {
    if (other != nullptr)
      return Error{ErrorCode::kIndexAlreadyExists, "There already exists an index called `" + other->name + "`"};
  }
  const SchemaLookup::Indexes similar = definition.labels_or_types.empty()
                                            ? lookup.indexes_of_kind(definition.kind)
                                            : lookup.indexes_on(definition.entity, definition.labels_or_types[0]);
  for (const IndexDefinition* other : similar) {
    if (same_target(*other, definition) && !(has_twin && other->unique && definition.unique))
      return Error{ErrorCode::kIndexAlreadyExists, "An equivalent index already exists: `" + other->name + "`",
                   definition.unique ? ErrorDetail::kOfConstraint : ErrorDetail::kNone};
  }
  if (definition.id >= kMaxIndexes) return numbers_used_up("index", kUsableIndexes);
  Mark mark = here();
  if (is_checked()) terms.write_indexes();
  remember({.kind = UndoRecord::Kind::kCreatedIndex, .token = definition.id});
  catalog_editor.add(definition);
  writer.edit_meta().next_index = std::max(writer.meta().next_index, definition.id + 1);
  if (definition.state == IndexState::kOnline && has_pages(definition)) {
    if (Status s = index_builder.build_whole(definition); !s.ok()) {
      if (is_checked()) back_to(mark);
      return s;
    }
  }
  record(ChangeKind::kCreateIndex, [&](ByteWriter& w) { encode_index(definition, &w); });
  ++counters.indexes_added;
  return {};
}

Status GraphMutations::State::apply_drop_index(IndexId id) {
  if (writer.catalog().index(id) == nullptr) return Error{ErrorCode::kIndexNotFound, "no index " + std::to_string(id)};
  if (is_checked()) terms.write_dropped_index(id);
  index_builder.drop_pages(*writer.catalog().index(id));
  catalog_editor.remove(*writer.catalog().index(id));
  record(ChangeKind::kDropIndex, [&](ByteWriter& w) { w.varint(id); });
  ++counters.indexes_removed;
  return {};
}

const ConstraintDefinition* GraphMutations::State::rival_of(const ConstraintDefinition& constraint) const {
  if (const ConstraintDefinition* namesake = writer.catalog().constraint(constraint.name)) return namesake;
  const SchemaLookup& lookup = writer.catalog().lookup();
  const SchemaLookup::Constraints similar = constraint.kind == ConstraintKind::kAcyclic
                                                ? lookup.constraints_of_kind(constraint.kind)
                                                : lookup.constraints_on(constraint.entity, constraint.label_or_type);
  for (const ConstraintDefinition* other : similar)
    if (same_target(*other, constraint)) return other;
  return nullptr;
}

Status GraphMutations::State::apply_create_constraint(ConstraintDefinition constraint) {
  GRAFT_TRY(check_tokens(constraint.entity, {constraint.label_or_type}, constraint.keys));
  GRAFT_TRY(check_tokens(requires_label(constraint.kind) ? EntityKind::kNode : EntityKind::kRelationship,
                         constraint.shape.tokens, {}));
  if (constraint.keys.empty() && !is_shape_rule(constraint.kind))
    return Error{ErrorCode::kInvalidArgument, "a constraint needs property keys"};
  if (is_checked() && constraint.shape.shared_keys_hash != 0 && !writer.may_write(kFormatWithSharedKeysHash))
    return format_is_too_old("This graph type", kFormatWithSharedKeysHash);
  if (const ConstraintDefinition* rival = rival_of(constraint)) {
    if (rival->name == constraint.name)
      return Error{ErrorCode::kConstraintAlreadyExists,
                   "There already exists a constraint called `" + rival->name + "`"};
    if (!awaits_shared_proof(constraint))
      return Error{ErrorCode::kConstraintAlreadyExists,
                   "An equivalent constraint already exists: `" + rival->name + "`"};
  }
  Mark mark = here();
  if (is_checked()) terms.write_rules();
  catalog_editor.add(constraint);
  bool by_index = constraint.kind == ConstraintKind::kUnique;
  if (is_checked() && !by_index && !constraint.validating) {
    Result<uint64_t> checked = check_range({SchemaTask::Kind::kCheckConstraint, kNoToken, constraint.name}, 0, kNoId);
    if (!checked.ok()) {
      back_to(mark);
      return checked.error();
    }
  }
  record(ChangeKind::kCreateConstraint, [&](ByteWriter& w) { encode_constraint(constraint, &w); });
  ++counters.constraints_added;
  return {};
}

Status GraphMutations::State::apply_drop_constraint(std::string name) {
  if (writer.catalog().constraint(name) == nullptr)
    return Error{ErrorCode::kConstraintNotFound, "No constraint called `" + name + "`"};
  if (is_checked()) terms.write_rules();
  catalog_editor.remove(*writer.catalog().constraint(name));
  record(ChangeKind::kDropConstraint, [&](ByteWriter& w) { w.bytes(name); });
  ++counters.constraints_removed;
  return {};
}

Status GraphMutations::State::check_schema(const LabelSchema& schema, bool is_new) const {
  GRAFT_TRY(check_tokens(schema.entity, {schema.label_or_type}, {}));
  const CatalogData& catalog = writer.catalog();
  if (!is_new && catalog.schema(schema.entity, schema.label_or_type) == nullptr)
    return Error{ErrorCode::kLabelNotFound, "the label or type has no schema"};
  if (is_new && catalog.schema(schema.entity, schema.label_or_type) != nullptr)
    return Error{ErrorCode::kConstraintAlreadyExists, "the label or type has a schema already"};
  bool primary_found = schema.entity == EntityKind::kRelationship || schema.primary.empty();
  std::set<std::string_view> names;
  for (const SchemaField& field : schema.fields) {
    if (!is_field_type(field.type))
      return Error{ErrorCode::kInvalidArgument, "field `" + field.name + "`: unknown type " + field.type +
                                                    "; known are BOOL, INT8, INT16, INT32, INT64, FLOAT, DOUBLE, DATE, "
                                                    "DATETIME, STRING, BLOB, POINT, LINESTRING, POLYGON, FLOAT_VECTOR"};
    if (!names.insert(field.name).second)
      return Error{ErrorCode::kInvalidArgument, "field `" + field.name + "` comes twice"};
    if (!catalog.property_key(field.name))
      return Error{ErrorCode::kInvalidArgument, "unknown property key " + field.name};
    if (field.name != schema.primary) continue;
    primary_found = true;
    if (field.optional)
      return Error{ErrorCode::kInvalidArgument, "the primary field `" + field.name + "` cannot be optional"};
  }
  if (!primary_found)
    return Error{ErrorCode::kInvalidArgument, "the primary field `" + schema.primary + "` is not among the fields"};
  return {};
}

Status GraphMutations::State::apply_create_schema(LabelSchema schema) {
  GRAFT_TRY(check_schema(schema, true));
  Mark mark = here();
  if (is_checked()) terms.write_rules();
  catalog_editor.add(schema);
  if (is_checked() && !schema.validating) {
    Result<uint64_t> checked =
        check_range({SchemaTask::Kind::kCheckSchema, kNoToken, {}, schema.entity, schema.label_or_type}, 0, kNoId);
    if (!checked.ok()) {
      back_to(mark);
      return checked.error();
    }
  }
  record(ChangeKind::kCreateSchema, [&](ByteWriter& w) { encode_schema(schema, &w); });
  return {};
}

Status GraphMutations::State::apply_alter_schema(LabelSchema schema) {
  GRAFT_TRY(check_schema(schema, false));
  if (is_checked()) terms.write_rules();
  catalog_editor.replace(*writer.catalog().schema(schema.entity, schema.label_or_type), schema);
  record(ChangeKind::kAlterSchema, [&](ByteWriter& w) { encode_schema(schema, &w); });
  return {};
}

void GraphMutations::State::apply_drop_schema(EntityKind entity, uint32_t label_or_type) {
  if (is_checked()) terms.write_rules();
  if (const LabelSchema* schema = writer.catalog().schema(entity, label_or_type)) catalog_editor.remove(*schema);
  record(ChangeKind::kDropSchema, [&](ByteWriter& w) {
    w.u8(static_cast<uint8_t>(entity));
    w.varint(label_or_type);
  });
}

Status GraphMutations::State::drop_graph(bool with_schema) {
  record_rewritten_maps();
  auto dropped = std::make_shared<DroppedGraph>();
  GRAFT_TRY_ASSIGN(dropped->graph, writer.drop_all());
  if (!with_schema) writer.restore_catalog(dropped->graph.catalog);
  dropped->window = end_window(writer.fork());
  remember(UndoRecord::Kind::kDropAll, std::move(dropped));
  if (is_checked()) terms.write_everything();
  else writer.release_dropped_graphs();  // a committed entry is never undone, and must not run out of generations
  record(with_schema ? ChangeKind::kDropAll : ChangeKind::kDropEntities, [](ByteWriter&) {});
  return {};
}

bool GraphMutations::State::write_system_record(std::string_view key, std::string_view value) {
  std::string old = writer.system_record(key);
  if (old == value) return false;
  writer.set_system_record(key, value);
  if (is_checked()) terms.write_system_records();
  remember(UndoRecord::Kind::kSystemRecord, std::make_shared<OldSystemRecord>(OldSystemRecord{std::string(key), old}));
  return true;
}

void GraphMutations::State::set_system_record(std::string_view key, std::string_view value) {
  if (!write_system_record(key, value)) return;
  record(ChangeKind::kSystemRecord, [&](ByteWriter& w) {
    w.bytes(key);
    w.bytes(value);
  });
  ++counters.system_updates;
}

Result<IndexId> GraphMutations::create_index(IndexDefinition definition) {
  if (state_->privileges.applies()) [[unlikely]]
    GRAFT_TRY(state_->privileges.may_schema(PrivilegeAction::kCreateIndex));
  if (state_->reads() != nullptr) {
    state_->reads()->read_indexes();
    state_->reads()->read_rules();
  }
  const auto is_taken = [&](const std::string& name) {
    const IndexDefinition* namesake = state_->writer.catalog().index(name);
    return namesake != nullptr && !same_target(*namesake, definition);
  };
  if (definition.name.empty()) definition.name = generated_name(definition, is_taken);
  if (state_->writer.catalog().constraint(definition.name) != nullptr)
    return Error{ErrorCode::kConstraintAlreadyExists,
                 "There already exists a constraint called `" + definition.name + "`"};
  const bool pair_unique = is_pair_unique(definition);
  const bool expires = expire_after_ms(definition).has_value();
  if (expires && state_->privileges.applies()) GRAFT_TRY(state_->privileges.may_expire(definition));
  for (const ConstraintDefinition* rule :
       state_->writer.catalog().lookup().constraints_of_kind(ConstraintKind::kDegree))
    GRAFT_TRY(state_->check_expiry_unblocked(*rule, definition));
  if (definition.kind == IndexKind::kFulltext) {
    const AnalysisVersion cluster = cluster_analysis(GraphView(state_->writer.graph(), nullptr));
    const bool is_copy = definition.id != kNoToken;
    set_analysis(is_copy ? next_analysis(definition, cluster) : cluster, &definition);
  }
  definition.id = state_->ids.index();
  if (takes_search_terms(definition)) {
    const bool allowed = may_write_format(GraphView(state_->writer.graph(), nullptr), kFormatWithSearchTerms);
    set_search_terms(allowed ? SearchTerms::kComplete : SearchTerms::kAbsent, &definition);
  }
  if (has_pages(definition) &&
      (state_->index_builder.is_large(definition.entity, definition.labels_or_types) ||
       state_->index_builder.entities_within_text(definition, 0, kNoId, kTextBuiltAtOnce) != kNoId))
    definition.state = IndexState::kPopulating;
  IndexId id = definition.id;
  const bool checks_later = pair_unique && definition.state == IndexState::kPopulating;
  const State::Mark mark = state_->here();
  GRAFT_TRY(state_->apply_create_index(std::move(definition)));
  if (Status fit = expires ? state_->check_stored_timestamps(*state_->writer.catalog().index(id)) : Status();
      !fit.ok()) {
    state_->back_to(mark);
    return fit.error();
  }
  if (checks_later) state_->counters.unfinished.push_back({SchemaTask::Kind::kBuildIndex, id});
  return id;
}

Status GraphMutations::drop_index(std::string_view name) {
  if (state_->privileges.applies()) [[unlikely]]
    GRAFT_TRY(state_->privileges.may_schema(PrivilegeAction::kDropIndex));
  const CatalogData& catalog = state_->writer.catalog();
  const IndexDefinition* index = catalog.index(name);
  if (index == nullptr) return Error{ErrorCode::kIndexNotFound, "No index called `" + std::string(name) + "`"};
  for (const ConstraintDefinition& c : catalog.constraints())
    if (c.backing_index == index->id)
      return Error{ErrorCode::kConstraintViolation,
                   "Index `" + std::string(name) + "` belongs to constraint `" + c.name + "`: drop that"};
  return state_->apply_drop_index(index->id);
}

Status GraphMutations::create_constraint(ConstraintDefinition constraint) {
  if (state_->privileges.applies()) [[unlikely]]
    GRAFT_TRY(state_->privileges.may_schema(PrivilegeAction::kCreateConstraint));
  State& s = *state_;
  if (s.reads() != nullptr) {
    s.reads()->read_indexes();
    s.reads()->read_rules();
  }
  if (is_shape_rule(constraint.kind) && s.restricted) {
    return Error{ErrorCode::kForbidden,
                 "Only a user who may read the whole graph can create this kind of constraint, because its check "
                 "would reveal hidden data."};
  }
  const auto is_taken = [&](const std::string& name) { return s.writer.catalog().constraint(name) != nullptr; };
  if (constraint.name.empty()) constraint.name = generated_name(constraint, is_taken);
  if (const ConstraintDefinition* rival = s.rival_of(constraint)) {
    const Error exists{ErrorCode::kConstraintAlreadyExists,
                       "A constraint of this name or for the same thing exists: `" + rival->name + "`"};
    // Applications take this refusal for a success, so it waits for the proof. That wait follows the commit, which must
    // not store the earlier changes of a transaction that fails.
    return !has_changes() && join_build(*rival, exists).ok() ? Status() : Status(exists);
  }
  return s.add_constraint(std::move(constraint));
}

Status GraphMutations::State::add_constraint(ConstraintDefinition constraint) {
  if (is_minimum(constraint))
    for (const IndexDefinition& index : writer.catalog().indexes())
      GRAFT_TRY(check_expiry_unblocked(constraint, index));
  const Mark mark = here();
  const bool shares_proof = awaits_shared_proof(constraint);  // then the caller waits for one task of all rules
  constraint.validating = constraint.validating || has_large_scope(constraint);
  if (needs_index(constraint.kind) && constraint.backing_index == kNoToken) {
    IndexDefinition index;
    index.name = constraint.name;
    index.entity = constraint.entity;
    index.labels_or_types = {constraint.label_or_type};
    index.keys = constraint.keys;
    index.unique = true;
    index.id = constraint.backing_index = ids.index();
    if (constraint.validating) index.state = IndexState::kPopulating;
    if (constraint.validating && !shares_proof)
      counters.unfinished.push_back({SchemaTask::Kind::kBuildIndex, index.id, constraint.name});
    if (Status made = apply_create_index(std::move(index), shares_proof); !made.ok()) {
      back_to(mark);
      if (made.error().code == ErrorCode::kConstraintViolation)
        return creation_failed(writer.catalog(), constraint, made.error().message);
      return made;
    }
    --counters.indexes_added;
  }
  if (constraint.kind == ConstraintKind::kUnique && !shares_proof) constraint.validating = false;
  if (constraint.validating && !shares_proof)
    counters.unfinished.push_back({SchemaTask::Kind::kCheckConstraint, kNoToken, constraint.name});
  Status status = apply_create_constraint(std::move(constraint));
  if (!status.ok()) back_to(mark);
  return status;
}

Status GraphMutations::State::remove_constraint(std::string name) {
  const ConstraintDefinition* found = writer.catalog().constraint(name);
  const IndexId index = found != nullptr ? found->backing_index : kNoToken;
  GRAFT_TRY(apply_drop_constraint(std::move(name)));
  if (index == kNoToken) return {};
  GRAFT_TRY(apply_drop_index(index));
  --counters.indexes_removed;
  return {};
}

Status GraphMutations::join_build(const ConstraintDefinition& constraint, const Status& answer) {
  State& s = *state_;
  const auto is_own = [&](const SchemaTask& task) {
    return task.constraint == task_name_of(constraint) && !task.joined;
  };
  if (is_proven(s.writer.catalog(), constraint) || std::ranges::any_of(s.counters.unfinished, is_own)) return answer;
  for (SchemaTask& task : schema_tasks(s.writer.catalog())) {
    if (task.constraint != task_name_of(constraint)) continue;
    task.joined = answer.ok() ? SchemaTask::Joined()
                              : SchemaTask::Joined{answer.error().code, answer.error().message, answer.error().detail};
    s.counters.unfinished.push_back(std::move(task));
  }
  // Only a transaction with a change takes the routes of a commit, which end in the wait. Every commit trims anyway.
  s.ask_history(HistoryRequest::kTrim);
  return {};
}

Status GraphMutations::drop_constraint(std::string_view name) {
  if (state_->privileges.applies()) [[unlikely]]
    GRAFT_TRY(state_->privileges.may_schema(PrivilegeAction::kDropConstraint));
  const ConstraintDefinition* found = state_->writer.catalog().constraint(name);
  if (found == nullptr)
    return Error{ErrorCode::kConstraintNotFound, "No constraint called `" + std::string(name) + "`"};
  const CatalogData& catalog = state_->writer.catalog();
  const LabelSchema* schema = catalog.schema(found->entity, found->label_or_type);
  if (schema != nullptr && !schema->primary.empty() && name == primary_constraint(catalog, found->label_or_type))
    return Error{ErrorCode::kConstraintViolation, "`" + schema->primary + "` is the primary key of `" +
                                                      catalog.label_name(found->label_or_type) +
                                                      "`: its index goes only with the label (db.deleteLabel)"};
  GRAFT_TRY(state_->check_may_drop_alone(*found));
  return state_->remove_constraint(std::string(name));
}

Status GraphMutations::create_label_schema(LabelSchema schema) {
  if (state_->privileges.applies()) [[unlikely]]
    GRAFT_TRY(state_->privileges.may_schema(PrivilegeAction::kCreateConstraint));
  State& s = *state_;
  State::Mark mark = s.here();
  for (const SchemaField& field : schema.fields)
    if (property_key(field.name) == kNoToken) return name_error();
  schema.validating = schema.validating || s.index_builder.is_large(schema.entity, {schema.label_or_type});
  auto create = [&]() -> Status {
    if (schema.validating)
      s.counters.unfinished.push_back(
          {SchemaTask::Kind::kCheckSchema, kNoToken, {}, schema.entity, schema.label_or_type});
    GRAFT_TRY(s.apply_create_schema(schema));
    if (schema.entity != EntityKind::kNode || schema.primary.empty()) return {};
    ConstraintDefinition primary;
    primary.name = primary_constraint(s.writer.catalog(), schema.label_or_type);
    primary.kind = ConstraintKind::kKey;
    primary.label_or_type = schema.label_or_type;
    primary.keys = {property_key(schema.primary)};
    primary.validating = schema.validating;
    return create_constraint(std::move(primary));
  };
  Status status = create();
  if (!status.ok()) s.back_to(mark);
  return status;
}

Status GraphMutations::drop_label_schema(EntityKind entity, uint32_t label_or_type) {
  if (state_->privileges.applies()) [[unlikely]]
    GRAFT_TRY(state_->privileges.may_schema(PrivilegeAction::kDropConstraint));
  const CatalogData& catalog = state_->writer.catalog();
  if (catalog.schema(entity, label_or_type) == nullptr)
    return Error{ErrorCode::kLabelNotFound, "the label or type has no schema"};
  const std::string primary = entity == EntityKind::kNode ? primary_constraint(catalog, label_or_type) : "";
  const bool has_primary = catalog.constraint(primary) != nullptr;
  state_->apply_drop_schema(entity, label_or_type);
  return has_primary ? drop_constraint(primary) : Status();
}

Status GraphMutations::alter_label_schema(LabelSchema schema) {
  if (state_->privileges.applies()) [[unlikely]]
    GRAFT_TRY(state_->privileges.may_schema(PrivilegeAction::kCreateConstraint));
  for (const SchemaField& field : schema.fields)
    if (property_key(field.name) == kNoToken) return name_error();
  return state_->apply_alter_schema(std::move(schema));
}

Status GraphMutations::drop_all(const Dropping* dropping) {
  if (state_->privileges.applies()) GRAFT_TRY(state_->privileges.may_delete_all(true));
  GRAFT_TRY(state_->check_drop_bypasses_no_trigger());
  GRAFT_TRY(state_->keep_before_drop(dropping));
  return state_->drop_graph(true);
}

Status GraphMutations::drop_entities(const Dropping* dropping) {
  if (state_->privileges.applies()) GRAFT_TRY(state_->privileges.may_delete_all(false));
  GRAFT_TRY(state_->check_drop_bypasses_no_trigger());
  GRAFT_TRY(state_->keep_before_drop(dropping));
  // The definitions stay, but their progress is among the receipts, which go with the graph.
  std::vector<Receipt> progress;
  for (const StoredStatementPtr& statement : state_->writer.catalog().stored_statements()) {
    if (std::optional<Receipt> kept = receipt(progress_id(*statement))) progress.push_back(*std::move(kept));
  }
  GRAFT_TRY(state_->drop_graph(false));
  for (Receipt& kept : progress) GRAFT_TRY(add_receipt(std::move(kept)));
  return {};
}

void GraphMutations::set_system_record(std::string_view key, std::string_view value) {
  state_->set_system_record(key, value);
}

}  // namespace graft::graph
