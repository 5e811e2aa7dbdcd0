// Finds the rules whose inputs a change has touched.

#include "graph/write/rules/rule_checker.h"

#include <algorithm>

#include <absl/cleanup/cleanup.h>

#include "base/work_meter.h"
#include "graph/catalog/shape_rules.h"
#include "graph/read/lost_pin.h"
#include "graph/write/rules/entity_rules.h"

namespace graft::graph {

const GraphView& RuleChecker::graph() {
  if (graph_ == nullptr) graph_ = std::make_unique<GraphView>(writer_.graph(), nullptr);
  return *graph_;
}

bool RuleChecker::entity_exists(EntityKind kind, uint64_t id) const {
  return kind == EntityKind::kNode ? writer_.node_exists(id) : writer_.relationship_exists(id);
}

std::span<const uint32_t> RuleChecker::read_tokens(EntityKind kind, uint64_t id) {
  if (reads_ != nullptr && kind == EntityKind::kNode) reads_->read_labels(id);
  return writer_.labels_or_type(kind, id);
}

bool RuleChecker::has_label(NodeId id, LabelId label) {
  return writer_.node_exists(id) && std::ranges::binary_search(read_tokens(EntityKind::kNode, id), label);
}

uint64_t RuleChecker::read_degree(NodeId id, Direction direction, std::span<const TypeId> types) {
  if (reads_ != nullptr)
    for (const TypeId type : types) reads_->read_adjacency(id, direction, type);
  return graph().degree(id, direction, types);
}

void RuleChecker::begin(Scope scope) {
  scope_ = scope;
  new_paths_.clear();
}

Status RuleChecker::check(const Note& note) {
  using enum Note::Kind;
  if (!entity_exists(note.entity, note.id)) return {};
  if (note.kind == kCreated) return check_created(note.entity, note.id);
  if (note.kind == kProperty) return check_property(note.entity, note.id, note.token);
  if (note.kind == kGainedLabel)
    return has_label(note.id, note.token) ? check_rules_of(EntityKind::kNode, note.id, note.token) : Status();
  if (scope_ == Scope::kOwnProperties) return {};
  // An undo has brought a deleted node back, perhaps with other labels.
  if (note.kind == kDeletedNode) return check_lost_label(note.id, std::nullopt);
  if (note.kind == kLostLabel) return check_lost_label(note.id, note.token);
  const Direction direction = note.kind == kLostOutgoing ? Direction::kOutgoing : Direction::kIncoming;
  for (const Rule* rule : catalog().lookup().constraints_over(note.token))
    if (is_minimum(*rule)) GRAFT_TRY(check_degree_at(*rule, note.id, direction));
  return {};
}

Status RuleChecker::check_created(EntityKind kind, uint64_t id) {
  if (kind == EntityKind::kNode) {
    for (const LabelId label : read_tokens(kind, id)) GRAFT_TRY(check_rules_of(kind, id, label));
    return {};
  }
  const RelationshipRecord record = writer_.relationship(id);
  GRAFT_TRY(check_rules_of(kind, id, record.type));
  if (scope_ == Scope::kOwnProperties) return {};
  for (const Rule* rule : catalog().lookup().constraints_over(record.type)) {
    if (rule->kind == ConstraintKind::kAcyclic) {
      if (scope_ == Scope::kAll) note_possible_cycle(*rule, record);
    } else if (rule->shape.max != UINT64_MAX) {
      GRAFT_TRY(check_degree_at(*rule, record.start, Direction::kOutgoing));
      GRAFT_TRY(check_degree_at(*rule, record.end, Direction::kIncoming));
    }
  }
  return {};
}

Status RuleChecker::check_rules_of(EntityKind kind, uint64_t id, uint32_t token) {
  GRAFT_TRY(check_required_keys(catalog(), kind, token,
                                [&](PropertyKeyId key) { return check_present(kind, id, token, key); }));
  for (const Rule* rule : catalog().lookup().constraints_on(kind, token)) {
    const bool is_own = rule->kind == ConstraintKind::kCondition || rule->kind == ConstraintKind::kClosed;
    if (is_own || (is_shape_rule(rule->kind) && scope_ != Scope::kOwnProperties)) GRAFT_TRY(check_rule(*rule, id));
  }
  return {};
}

// The transaction has stored or removed this property itself, so its presence depends on no other transaction.
Status RuleChecker::check_property(EntityKind kind, uint64_t id, PropertyKeyId key) {
  const bool is_present = writer_.has_property(kind, id, key);
  for (const uint32_t token : read_tokens(kind, id)) {
    if (!is_present) {
      GRAFT_TRY(check_required_keys(catalog(), kind, token, [&](PropertyKeyId required) {
        return required == key ? check_present(kind, id, token, key) : Status();
      }));
    }
    for (const Rule* rule : catalog().lookup().constraints_on(kind, token)) {
      if (rule->kind == ConstraintKind::kClosed && is_present) GRAFT_TRY(check_declared(*rule, id, key));
      if (rule->kind == ConstraintKind::kCondition && std::ranges::contains(rule->keys, key))
        GRAFT_TRY(check_condition(*rule, id));
    }
  }
  return {};
}

// Without `label`, the node may have lost any.
Status RuleChecker::check_lost_label(NodeId id, std::optional<LabelId> label) {
  const auto is_lost = [&](LabelId needed) { return needed == label.value_or(needed) && !has_label(id, needed); };
  const SchemaLookup& lookup = catalog().lookup();
  for (const LabelId own : read_tokens(EntityKind::kNode, id)) {
    for (const Rule* rule : lookup.constraints_on(EntityKind::kNode, own)) {
      if (rule->kind == ConstraintKind::kImpliedLabel && is_lost(rule->shape.tokens[0]))
        GRAFT_TRY(check_implied_label(*rule, id));
      if (label && shares_keys(catalog(), *rule, *label)) GRAFT_TRY(check_closed(*rule, id));
    }
  }
  for (const ConstraintKind kind : {ConstraintKind::kSourceLabel, ConstraintKind::kTargetLabel}) {
    const Direction direction = kind == ConstraintKind::kSourceLabel ? Direction::kOutgoing : Direction::kIncoming;
    for (const Rule* rule : lookup.constraints_of_kind(kind)) {
      const std::span<const TypeId> type(&rule->label_or_type, 1);
      if (!is_lost(rule->shape.tokens[0]) || read_degree(id, direction, type) == 0) continue;
      NeighbourCursor cursor;
      graph().expand(id, direction, type, &cursor);
      for (NeighbourRun run; cursor.next(&run);)
        if (run.count != 0) return check_end_label(*rule, run.relationship(0));
    }
  }
  return {};
}

// The node has gained or lost a relationship in this direction.
Status RuleChecker::check_degree_at(const Rule& rule, NodeId id, Direction direction) {
  if (rule.shape.direction != direction && rule.shape.direction != Direction::kBoth) return {};
  return has_label(id, rule.label_or_type) ? check_degree(rule, id) : Status();
}

// No cycle passes a relationship if nothing leaves its end, or nothing enters its start. Only the fact that decides
// counts as read.
void RuleChecker::note_possible_cycle(const Rule& rule, const RelationshipRecord& record) {
  const std::vector<TypeId>& types = rule.shape.tokens;
  for (const auto& [node, direction] :
       {std::pair(record.end, Direction::kOutgoing), std::pair(record.start, Direction::kIncoming)}) {
    if (graph().degree(node, direction, types) != 0) continue;
    read_degree(node, direction, types);
    return;
  }
  auto paths = std::ranges::find(new_paths_, &rule, &NewPaths::rule);
  if (paths == new_paths_.end()) {
    paths = new_paths_.insert(paths,
                              {&rule, std::make_unique<CycleSearch>(graph(), reads_.get(), types, Direction::kOutgoing),
                               std::make_unique<CycleSearch>(graph(), reads_.get(), types, Direction::kIncoming)});
  }
  paths->forwards->add_start(record.end);
  paths->backwards->add_start(record.start);
}

Status RuleChecker::finish() {
  const absl::Cleanup release = [this, held = memory_.bytes()] {
    new_paths_.clear();
    memory_.force(held);
  };
  for (const NewPaths& paths : new_paths_) GRAFT_TRY(search(paths));
  return {};
}

// Either search alone finds every new cycle, so taking turns costs at most twice the smaller one. No replay repeats the
// search, which therefore counts against the limit on the cost, but not towards the cost itself.
Status RuleChecker::search(const NewPaths& paths) {
  constexpr uint64_t kWorkBetweenLooks = 256;
  constexpr ReplayCost kCostOfWork = kCostOfChange / 2;
  CycleSearch &forwards = *paths.forwards, &backwards = *paths.backwards;
  const uint64_t held = memory_.bytes();
  for (uint64_t next_look = kWorkBetweenLooks; !forwards.is_over() && !backwards.is_over();) {
    (forwards.work() <= backwards.work() ? forwards : backwards).step();
    const uint64_t work = forwards.work() + backwards.work();
    if (work < next_look) continue;
    next_look = work + kWorkBetweenLooks;
    WorkMeter::steps(kWorkBetweenLooks);
    if (writer_.cost() + work * kCostOfWork > max_cost_)
      return Error{ErrorCode::kTimeout, "too much to search while others wait"};
    if (writer_.cancelled()) return lost_pin(graph());
    if (!memory_.resize(held + forwards.heap_bytes() + backwards.heap_bytes()))
      return memory_.refusal("the search for cycles");
  }
  for (const CycleSearch* side : {&forwards, &backwards})
    if (!side->cycle().empty()) return cycle_error(*paths.rule, side->cycle());
  return {};
}

}  // namespace graft::graph
