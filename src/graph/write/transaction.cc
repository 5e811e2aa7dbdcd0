#include "graph/write/transaction.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/check.h"
#include "base/dcheck.h"
#include "base/utf8.h"
#include "graph/history/deleted_entities.h"
#include "graph/write/maintenance/expiry.h"
#include "graph/write/transaction_state.h"

namespace graft::graph {

namespace {

constexpr uint64_t WriteCounters::* kCounts[] = {
    &WriteCounters::nodes_created,         &WriteCounters::nodes_deleted,       &WriteCounters::relationships_created,
    &WriteCounters::relationships_deleted, &WriteCounters::properties_set,      &WriteCounters::labels_added,
    &WriteCounters::labels_removed,        &WriteCounters::indexes_added,       &WriteCounters::indexes_removed,
    &WriteCounters::constraints_added,     &WriteCounters::constraints_removed, &WriteCounters::system_updates,
};

Status check_name_length(std::string_view what, std::string_view name) {
  if (name.empty()) return Error{ErrorCode::kArgument, fmt::format("The name of a {} cannot be empty.", what)};
  constexpr size_t kMost = GraphTransaction::kMaxNameCharacters;
  const auto starts_character = [](char c) { return !is_utf8_continuation(c); };
  // A character has at most 4 bytes.
  if (name.size() <= 4 * kMost && static_cast<size_t>(std::ranges::count_if(name, starts_character)) <= kMost)
    return {};
  return Error{ErrorCode::kInvalidArgument,
               fmt::format("The name of a {} is too long: it may have {} characters.", what, kMost)};
}

}  // namespace

WriteCounters& WriteCounters::operator+=(const WriteCounters& more) {
  for (auto count : kCounts) this->*count += more.*count;
  return *this;
}

WriteCounters operator-(const WriteCounters& now, const WriteCounters& before) {
  WriteCounters out;
  for (auto count : kCounts) out.*count = now.*count - before.*count;
  return out;
}

bool WriteCounters::contains_updates() const {
  WriteCounters none;
  none.system_updates = system_updates;
  none.properties_removed = properties_removed;
  none.catalog_bytes = catalog_bytes;
  none.receipts_added = receipts_added;
  none.graphs_replaced = graphs_replaced;
  none.before_triggers = before_triggers;
  return !(*this == none);
}

GraphTransaction::GraphTransaction(std::unique_ptr<storage::Fork> fork, IdAllocator& ids,
                                   std::shared_ptr<ReadSet> read_set)
    : GraphMutations(std::make_unique<State>(std::move(fork), ids, std::move(read_set))) {}

GraphMutations::GraphMutations(std::unique_ptr<State> state) : state_(std::move(state)) {}
GraphMutations::~GraphMutations() = default;

const GraphView& GraphMutations::view() const { return state_->seen(); }

void GraphMutations::restrict(std::shared_ptr<const ReadAccess> access) {
  if (access == state_->seen().access()) return;
  state_->restricted.reset();
  if (access != nullptr) state_->restricted.emplace(state_->view.restricted(std::move(access)));
}

void GraphTransaction::act_for(std::shared_ptr<const AccessRights> rights) {
  restrict(rights == nullptr ? nullptr : rights->read_access());
  state_->privileges.act_for(std::move(rights));
}

Error GraphMutations::name_error() const {
  if (const std::optional<Error>& refusal = state_->privileges.refused_name()) return *refusal;
  return {ErrorCode::kInvalidArgument, "The graph has as many labels, relationship types or property keys as it can."};
}

bool GraphMutations::State::add_token(ChangeKind kind, uint32_t id, std::string_view name) {
  CatalogData& catalog = writer.edit_catalog();
  Meta& meta = writer.edit_meta();
  bool label = kind == ChangeKind::kLabelToken, type = kind == ChangeKind::kTypeToken;
  TokenTable& tokens = label ? catalog.edit_labels() : type ? catalog.edit_types() : catalog.edit_keys();
  if (id >= (label || type ? kMaxTokens : kMaxPropertyKeys) || !tokens.add(id, name)) return false;
  uint32_t& next = label ? meta.next_label : type ? meta.next_type : meta.next_key;
  next = std::max(next, id + 1);
  record(kind, [&](ByteWriter& w) {
    w.varint(id);
    w.bytes(name);
  });
  using Kind = UndoRecord::Kind;
  remember({.kind = label ? Kind::kLabelToken : type ? Kind::kTypeToken : Kind::kKeyToken, .token = id});
  if (is_checked()) terms.write_name(label ? NameKind::kLabel : type ? NameKind::kType : NameKind::kPropertyKey, name);
  return true;
}

// Not recorded in the read set: concurrent transactions that create the same name get the same number.
uint32_t GraphMutations::State::token(ChangeKind kind, std::string_view name) {
  const CatalogData& catalog = writer.catalog();
  bool label = kind == ChangeKind::kLabelToken, type = kind == ChangeKind::kTypeToken;
  const TokenTable& tokens = label ? catalog.label_tokens() : type ? catalog.type_tokens() : catalog.key_tokens();
  if (auto found = tokens.find(name)) return *found;
  if (privileges.applies()) [[unlikely]] {
    const PrivilegeAction action = label  ? PrivilegeAction::kCreateLabel
                                   : type ? PrivilegeAction::kCreateType
                                          : PrivilegeAction::kCreatePropertyKey;
    if (!privileges.may_name(action)) return kNoToken;
  }
  const char* what = label ? "label" : type ? "relationship type" : "property key";
  if (const Status fits = check_name_length(what, name); !fits.ok()) {
    privileges.refuse_name(fits.error());
    return kNoToken;
  }
  uint32_t id = label ? ids.label(name, &tokens) : type ? ids.type(name, &tokens) : ids.property_key(name, &tokens);
  if (id == kNoToken) return kNoToken;
  GRAFT_CHECK(add_token(kind, id, name));
  return id;
}

LabelId GraphMutations::label(std::string_view name) { return state_->token(ChangeKind::kLabelToken, name); }
TypeId GraphMutations::type(std::string_view name) { return state_->token(ChangeKind::kTypeToken, name); }
PropertyKeyId GraphMutations::property_key(std::string_view name) { return state_->token(ChangeKind::kKeyToken, name); }

// The key of an id in GivenIds. It does not depend on the order of the tokens.
static uint64_t key_of_names(const TokenTable& table, std::span<const uint32_t> tokens) {
  uint64_t key = 0;
  for (const uint32_t token : tokens) key += table.has(token) ? checksum64(table.name(token)) : 0;
  return key;
}

NodeId GraphMutations::State::node_id(const std::vector<LabelId>& labels) {
  if (given == nullptr && repeated == nullptr) return ids.allocate_node(labels);
  const uint64_t key = key_of_names(writer.catalog().label_tokens(), labels);
  const std::optional<NodeId> again = repeated != nullptr ? repeated->nodes.take(key, &next_node) : std::nullopt;
  const NodeId id = again ? *again : ids.allocate_node(labels);
  if (given != nullptr) given->nodes.add(key, id);
  return id;
}

RelationshipId GraphMutations::State::relationship_id(TypeId type) {
  if (given == nullptr && repeated == nullptr) return ids.allocate_relationship(type);
  const uint64_t key = key_of_names(writer.catalog().type_tokens(), {&type, 1});
  const std::optional<RelationshipId> again =
      repeated != nullptr ? repeated->relationships.take(key, &next_relationship) : std::nullopt;
  const RelationshipId id = again ? *again : ids.allocate_relationship(type);
  if (given != nullptr) given->relationships.add(key, id);
  return id;
}

std::shared_ptr<const GivenIds> GraphTransaction::given_ids() const { return state_->given; }

void GraphTransaction::repeat_ids(std::shared_ptr<const GivenIds> ids) {
  state_->repeated = std::move(ids);
  state_->next_node = state_->next_relationship = {};
}

GraphTransaction::Progress GraphTransaction::progress() const {
  state_->record_rewritten_maps();
  const GivenIds* const ids = state_->given.get();
  return {change_bytes(), change_position(),           counters(),
          state_->given,  ids ? ids->nodes.size() : 0, ids ? ids->relationships.size() : 0};
}

// Unlike replay(), this leaves the deferred checks to the commit, since a later statement may complete the data.
bool GraphTransaction::redo(GraphTransaction& old, const Progress& until) {
  GRAFT_CHECK(has_own_fork() && !has_changes() && until.change_bytes <= old.change_bytes());
  if (until.ids == nullptr) return false;
  State &s = *state_, &before = *old.state_;
  const State::Mark start = s.here();
  bool fits = true;
  restrict(old.view().access());  // so that the rules' guard learns which entities are the transaction's own
  if (until.change_bytes != 0) {
    const ChangeSetBytes changes = old.change_set(until.change_bytes);
    ChangeReader reader(changes);
    fits = s.replay_changes(&reader, before.additions).ok() && reader.status().ok();
  }
  for (size_t i = 0; i < before.undos.size() && before.undone_ranges[i].second <= until.change_position; ++i) {
    s.undone_ranges.push_back(before.undone_ranges[i]);
    s.undos.push_back(before.undos[i]);
  }
  if (!fits || (has_undo() && change_position() != until.change_position)) {
    s.back_to(start);
    return false;
  }
  s.counters = until.counters;
  *s.given = *until.ids;
  s.given->nodes.truncate(until.node_ids);
  s.given->relationships.truncate(until.relationship_ids);
  // The next statement reuses the ids of its abandoned run, which would otherwise leave gaps in the pages.
  s.repeated = until.ids;
  s.next_node = until.ids->nodes.position_after(until.node_ids);
  s.next_relationship = until.ids->relationships.position_after(until.relationship_ids);
  act_for(old.rights());
  if (!old.is_huge() && before.memory.pool() != nullptr) {
    std::swap(s.memory, before.memory);
    s.max_held_bytes = before.max_held_bytes;
    s.scratch_source = before.scratch_source;
    s.next_charge = 0;
  }
  return true;
}

bool GraphTransaction::try_or_roll_back(absl::FunctionRef<bool()> attempt) {
  const std::shared_ptr<GivenIds> given = state_->given;
  const uint64_t nodes = given ? given->nodes.size() : 0, relationships = given ? given->relationships.size() : 0;
  const Savepoint before = savepoint();
  const bool succeeded = attempt();
  if (!succeeded) rollback_to(before);
  state_->marks.resize(std::min(before, state_->marks.size()));
  if (!succeeded && given != nullptr) {
    given->nodes.truncate(nodes);
    given->relationships.truncate(relationships);
  }
  return succeeded;
}

Result<NodeId> GraphMutations::create_node(std::span<const LabelId> labels, const PropertyList& properties) {
  std::vector<LabelId> sorted(labels.begin(), labels.end());
  std::sort(sorted.begin(), sorted.end());
  sorted.erase(std::unique(sorted.begin(), sorted.end()), sorted.end());
  if (state_->privileges.applies()) [[unlikely]]
    GRAFT_TRY(state_->privileges.may_create(EntityKind::kNode, sorted, properties));
  GRAFT_TRY(state_->check_new_values(EntityKind::kNode, sorted, properties));
  NodeId id = state_->node_id(sorted);
  GRAFT_TRY(state_->create_node(id, std::move(sorted), properties));
  return id;
}

Result<RelationshipId> GraphMutations::create_relationship(TypeId type, NodeId start, NodeId end,
                                                           const PropertyList& properties) {
  if (state_->privileges.applies()) [[unlikely]]
    GRAFT_TRY(state_->privileges.may_create(EntityKind::kRelationship, {&type, 1}, properties));
  if (!state_->writer.catalog().type_tokens().has(type)) return state_->unknown_token("relationship type", kMaxTokens);
  if (state_->restricted) GRAFT_TRY(state_->rule_guard.may_create({type, start, end}));
  GRAFT_TRY(state_->check_new_values(EntityKind::kRelationship, {&type, 1}, properties));
  RelationshipId id = state_->relationship_id(type);
  if (state_->is_left_out(EntityKind::kNode, start) || state_->is_left_out(EntityKind::kNode, end)) [[unlikely]] {
    DeletedEntity& unstored = state_->left_out->by_id[EntityRef::relationship(id)];
    unstored = {.properties = properties, .relationship = {type, start, end}};
    std::ranges::sort(unstored.properties, {}, &PropertyList::value_type::first);
    return id;
  }
  GRAFT_TRY(state_->create_relationship(id, type, start, end, properties));
  return id;
}

Status GraphMutations::restore_node(NodeId id, std::vector<LabelId> sorted_labels, const PropertyList& properties) {
  if (state_->privileges.applies())
    GRAFT_TRY(state_->privileges.may_create(EntityKind::kNode, sorted_labels, properties));
  return state_->create_node(id, std::move(sorted_labels), properties);
}

Status GraphMutations::restore_relationship(RelationshipId id, const RelationshipRecord& record,
                                            const PropertyList& properties) {
  if (state_->privileges.applies())
    GRAFT_TRY(state_->privileges.may_create(EntityKind::kRelationship, {&record.type, 1}, properties));
  if (state_->restricted) GRAFT_TRY(state_->rule_guard.may_create(record));
  return state_->create_relationship(id, record.type, record.start, record.end, properties);
}

Status GraphMutations::restore_property(EntityKind kind, uint64_t id, PropertyKeyId key, const Value& value) {
  if (state_->privileges.applies()) GRAFT_TRY(state_->privileges.may_set(kind, id, key));
  if (state_->restricted) GRAFT_TRY(state_->rule_guard.may_set(kind, id, key));
  return state_->set_property(kind, id, key, value, true);
}

void GraphMutations::restore_name(NameKind kind, uint32_t id, std::string_view name) {
  const ChangeKind change = kind == NameKind::kLabel  ? ChangeKind::kLabelToken
                            : kind == NameKind::kType ? ChangeKind::kTypeToken
                                                      : ChangeKind::kKeyToken;
  state_->add_token(change, id, name);
}

void GraphMutations::reserve_ids() { state_->ids.advance_past(GraphView(state_->writer.graph(), nullptr)); }

void GraphMutations::leave_out_writes_to(DeletedEntities* deleted) { state_->left_out = deleted; }

bool GraphMutations::State::is_left_out(EntityKind kind, uint64_t id) const {
  return left_out != nullptr && left_out->by_id.contains({kind, id});
}

Status GraphMutations::State::set_new_value(EntityKind kind, uint64_t id, PropertyKeyId key, const Value& value) {
  if (is_left_out(kind, id)) return {};
  if (restricted) GRAFT_TRY(rule_guard.may_set(kind, id, key));
  GRAFT_TRY(check_nesting_allowed(key, value));
  if (writer.catalog().lookup().is_indexed(kind, key) && is_mistaken_timestamp(value) &&
      exists(view.unrecorded(), {kind, id}))
    GRAFT_TRY(check_timestamp(kind, writer.labels_or_type(kind, id), key, value));
  return overwrite_property(kind, id, key, value);
}

Status GraphMutations::set_node_property(NodeId id, PropertyKeyId key, const Value& value) {
  if (state_->privileges.applies()) [[unlikely]]
    GRAFT_TRY(state_->privileges.may_set(EntityKind::kNode, id, key));
  return state_->set_new_value(EntityKind::kNode, id, key, value);
}

Status GraphMutations::set_relationship_property(RelationshipId id, PropertyKeyId key, const Value& value) {
  if (state_->privileges.applies()) [[unlikely]]
    GRAFT_TRY(state_->privileges.may_set(EntityKind::kRelationship, id, key));
  return state_->set_new_value(EntityKind::kRelationship, id, key, value);
}

Status GraphMutations::change_labels(NodeId id, std::vector<LabelId> labels, bool add) {
  if (state_->privileges.applies()) [[unlikely]] {
    for (const LabelId label : labels) GRAFT_TRY(state_->privileges.may_label(label, add));
  }
  if (state_->is_left_out(EntityKind::kNode, id)) return {};
  if (state_->restricted) {
    const RuleGuard& guard = state_->rule_guard;
    for (const LabelId label : labels)
      GRAFT_TRY(add ? guard.may_add_label(id, label) : guard.may_remove_label(id, label));
  }
  const CatalogData& catalog = state_->writer.catalog();
  for (const LabelId label : add ? std::span(labels) : std::span<LabelId>()) {
    for (const IndexDefinition* index : catalog.lookup().indexes_on(EntityKind::kNode, label)) {
      if (expire_after_ms(*index) && is_mistaken_timestamp(state_->view.node_property(id, index->keys[0])))
        return mistaken_timestamp_error(catalog, *index, "a node");
    }
  }
  return state_->change_labels(id, std::move(labels), add);
}

Status GraphMutations::delete_node(NodeId id) {
  if (state_->privileges.applies()) [[unlikely]]
    GRAFT_TRY(state_->privileges.may_delete(EntityKind::kNode, id));
  if (state_->is_left_out(EntityKind::kNode, id)) return {};
  return state_->delete_node(id);
}

Status GraphMutations::delete_relationship(RelationshipId id) {
  if (state_->privileges.applies()) [[unlikely]]
    GRAFT_TRY(state_->privileges.may_delete(EntityKind::kRelationship, id));
  if (state_->is_left_out(EntityKind::kRelationship, id)) return {};
  if (state_->restricted) GRAFT_TRY(state_->rule_guard.may_delete(id));
  return state_->delete_relationship(id);
}

Status GraphMutations::detach_delete_node(NodeId id) {
  if (state_->is_left_out(EntityKind::kNode, id)) return {};
  if (!state_->writer.node_exists(id)) return state_->missing(EntityKind::kNode, id);
  if (state_->restricted) GRAFT_TRY(state_->rule_guard.may_detach(id));
  constexpr size_t kListedAtOnce = 1 << 16;
  std::vector<RelationshipId> relationships;
  do {
    relationships.clear();
    NeighbourCursor cursor;
    NeighbourRun run;
    state_->view.expand(id, Direction::kBoth, {}, &cursor);
    while (relationships.size() < kListedAtOnce && cursor.next(&run)) {
      for (uint32_t i = 0; i < run.count; ++i)
        if (run.direction == Direction::kOutgoing || run.neighbour(i) != id)
          relationships.push_back(run.relationship(i));
    }
    for (RelationshipId r : relationships) GRAFT_TRY(delete_relationship(r));
    GRAFT_TRY(memory_status());
  } while (relationships.size() >= kListedAtOnce);
  return delete_node(id);
}

Status GraphMutations::check_constraints() {
  state_->record_rewritten_maps();
  GRAFT_TRY(state_->privileges.check_names());
  return state_->check_pending();
}

GraphTransaction::Savepoint GraphMutations::savepoint() {
  state_->record_rewritten_maps();
  state_->marks.push_back(state_->here());
  return state_->marks.size() - 1;
}

void GraphMutations::rollback_to(Savepoint savepoint) {
  GRAFT_CHECK(savepoint < state_->marks.size());
  State::Mark mark = state_->marks[savepoint];
  state_->marks.resize(savepoint + 1);
  state_->privileges.forget_refused_name();
  state_->known_keys.clear();
  state_->stored_maps.clear();  // all are younger than the last savepoint
  state_->back_to(mark);
}

const WriteCounters& GraphMutations::counters() const { return state_->counters; }
bool GraphMutations::has_changes() const { return state_->change_bytes() != 0; }
ReplayCost GraphTransaction::replay_cost() const { return state_->writer.cost() + change_bytes() * kCostOfByte; }

void GraphTransaction::limit_cost(std::optional<ReplayCost> more) {
  state_->max_cost = more ? state_->writer.cost() + *more : ReplayCost::max();
}

size_t GraphMutations::change_bytes() const { return state_->change_bytes(); }

const WriteSet& GraphMutations::write_set() const { return state_->terms; }
ReadSet* GraphMutations::read_set() const { return state_->reads(); }

WriteSet GraphTransaction::take_news_of_write_set() { return state_->terms.take_news(); }

WriteSet GraphTransaction::take_write_set() {
  GRAFT_DCHECK(state_->terms.is_consistent());
  WriteSet out = std::move(state_->terms);
  state_->terms = WriteSet();
  return out;
}

std::unique_ptr<storage::Fork> GraphTransaction::release_fork() {
  state_->flush_staged();
  return state_->writer.release_fork();
}

}  // namespace graft::graph
