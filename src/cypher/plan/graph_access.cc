#include "cypher/plan/graph_access.h"

#include <algorithm>
#include <tuple>

#include "cypher/functions/registry.h"
#include "cypher/plan/expression_traits.h"
#include "cypher/plan/failure.h"
#include "cypher/plan/key_lookup.h"
#include "cypher/plan/multiway_join.h"
#include "cypher/plan/path_search.h"
#include "cypher/plan/plan_slots.h"
#include "cypher/procedures/registry.h"
#include "graph/search/computed_keys.h"

namespace graft::cypher {

void NameSet::add(const std::vector<Token>& tokens) {
  for (const Token& token : tokens) names_.insert(token.name);
}

void NameSet::add(const NameSet& other) {
  any_ |= other.any_;
  names_.insert(other.names_.begin(), other.names_.end());
}

bool NameSet::meets(const NameSet& other) const {
  if (empty() || other.empty()) return false;
  if (any_ || other.any_) return true;
  const auto& [few, many] =
      names_.size() < other.names_.size() ? std::tie(names_, other.names_) : std::tie(other.names_, names_);
  return std::any_of(few.begin(), few.end(), [&](const std::string& name) { return many.contains(name); });
}

bool asks_for_one_key(const PlanIndexSeek& seek) {
  return !graph::has_computed_keys(seek.index_kind) && seek.keys.size() == seek.properties.size() &&
         std::all_of(seek.keys.begin(), seek.keys.end(),
                     [](const SeekKey& key) { return key.kind == SeekKind::kEqual; });
}

bool are_set_together(const SetItem& item, const SetItem& next) {
  const auto is_property = [](const SetItem& i) {
    return i.kind == SetItemKind::kProperty || i.kind == SetItemKind::kDynamicProperty;
  };
  return is_property(item) && is_property(next) && item.target->kind == ExprKind::kVariable &&
         next.target->kind == ExprKind::kVariable && item.target->slot == next.target->slot;
}

bool GraphReads::empty() const {
  return !existence && !all_nodes && found.empty() && labels.empty() && types.empty() && node_properties.empty() &&
         relationship_properties.empty();
}

void GraphReads::add(const GraphReads& other) {
  existence |= other.existence;
  all_nodes |= other.all_nodes;
  found.add(other.found);
  labels.add(other.labels);
  types.add(other.types);
  node_properties.add(other.node_properties);
  relationship_properties.add(other.relationship_properties);
}

bool GraphWrites::empty() const {
  return !creates_nodes && !deletes_nodes && !deletes_relationships && labels.empty() && types.empty() &&
         node_properties.empty() && relationship_properties.empty();
}

void GraphWrites::add(const GraphWrites& other) {
  creates_nodes |= other.creates_nodes;
  deletes_nodes |= other.deletes_nodes;
  deletes_relationships |= other.deletes_relationships;
  created.add(other.created);
  labels.add(other.labels);
  types.add(other.types);
  node_properties.add(other.node_properties);
  relationship_properties.add(other.relationship_properties);
}

void GraphAccess::add(const GraphAccess& other) {
  reads.add(other.reads);
  writes.add(other.writes);
  calls_procedure |= other.calls_procedure;
}

static const GraphAccess& any_access() {
  static const GraphAccess any = [] {
    GraphReads r;
    GraphWrites w;
    r.all_nodes = w.creates_nodes = w.deletes_nodes = w.deletes_relationships = true;
    for (NameSet* names : {&r.found, &r.labels, &r.types, &r.node_properties, &r.relationship_properties, &w.created,
                           &w.labels, &w.types, &w.node_properties, &w.relationship_properties})
      names->add_any();
    return GraphAccess{r, w};
  }();
  return any;
}

const GraphAccess& GraphAccess::with_procedures() const { return calls_procedure ? any_access() : *this; }

bool is_row_procedure(const PlanNode& op) {
  return op.op == PlanOp::kProcedureCall && is_row_procedure(*op.as<PlanProcedureCall>().procedure);
}

bool is_row_procedure(const ProcedureInfo& procedure) {
  return procedure.mode == ProcedureMode::kWrite && !procedure.eager && !procedure.runs_batches;
}

bool sees(const GraphReads& reads, const GraphWrites& writes) {
  if (writes.deletes_nodes && !reads.empty()) return true;
  if (writes.deletes_relationships &&
      (reads.existence || !reads.types.empty() || !reads.relationship_properties.empty()))
    return true;
  if (writes.creates_nodes && (reads.all_nodes || reads.found.meets(writes.created))) return true;
  return reads.found.meets(writes.labels) || reads.labels.meets(writes.labels) || reads.types.meets(writes.types) ||
         reads.node_properties.meets(writes.node_properties) ||
         reads.relationship_properties.meets(writes.relationship_properties);
}

namespace {

// Whether `writes` needs entities that `deletes` may delete.
bool wants_deleted(const GraphWrites& writes, const GraphWrites& deletes) {
  if (deletes.deletes_nodes && !(writes.labels.empty() && writes.types.empty() && writes.node_properties.empty()))
    return true;
  return (deletes.deletes_nodes || deletes.deletes_relationships) && !writes.relationship_properties.empty();
}

}  // namespace

bool collide(const GraphWrites& a, const GraphWrites& b) { return wants_deleted(a, b) || wants_deleted(b, a); }

bool overwrite_each_other(const GraphWrites& a, const GraphWrites& b) {
  return a.labels.meets(b.labels) || a.node_properties.meets(b.node_properties) ||
         a.relationship_properties.meets(b.relationship_properties);
}

// ---- Expressions --------------------------------------------------------------------------------------------------

class AccessReader::Collector {
 public:
  Collector(AccessReader& reader, Slot entity, OperatorAccess* out) : reader_(reader), entity_(entity), out_(*out) {}
  void operation(const PlanNode& op);

 private:
  // The entity that is read or written.
  struct Subject {
    Slot slot = kNoSlot;  // kNoSlot: not a variable
    bool may_be_node = true, may_be_relationship = true;
  };
  Subject subject(Slot slot) const {
    const SlotKind kind = reader_.slots_[static_cast<size_t>(slot)].kind;
    const bool entity = !reader_.values_.contains(slot);
    return {slot, entity && kind != SlotKind::kRelationship, entity && kind != SlotKind::kNode};
  }
  Subject subject(const Expr* e) const {
    if (e->kind == ExprKind::kVariable) return subject(e->slot);
    const bool entity = !reader_.is_value(e);
    return {kNoSlot, entity, entity};
  }
  // The x of x.key or x[key].
  Subject keyed_subject(const Expr* e) const {
    const Subject of = subject(e);
    const bool assumed = reader_.assumes_entities_ && !of.may_be_node && !of.may_be_relationship &&
                         e->kind != ExprKind::kMap && e->kind != ExprKind::kList &&
                         !reader_.evident_maps_.contains(of.slot);
    return assumed ? Subject{} : of;
  }
  bool is_own(Slot slot) const { return slot != kNoSlot && slot == entity_; }
  GraphReads& reads(Slot slot) { return is_own(slot) ? out_.own.reads : out_.other.reads; }
  GraphWrites& writes(Slot slot) { return is_own(slot) ? out_.own.writes : out_.other.writes; }

  // visit(names) for the property keys of nodes, of relationships or of both.
  template <class Access, class Visit>
  static void properties(const Subject& of, Access& access, Visit&& visit) {
    if (of.may_be_node) visit(access.node_properties);
    if (of.may_be_relationship) visit(access.relationship_properties);
  }
  void read_all(const Subject& of) {
    properties(of, reads(of.slot), [](NameSet& names) { names.add_any(); });
  }

  void expression(const Expr* e);
  void write_inside(const Expr* target);
  void index(const Expr* e);
  void function(const Expr* e);
  void label_test(const LabelExpr* labels, NameSet* out);
  void dynamic_labels(const LabelExpr* labels);
  void tree(const PlanNode* plan);

  static void types(const std::vector<Token>& types, GraphReads* reads) {
    if (types.empty()) return reads->types.add_any();
    reads->types.add(types);
  }
  void lookup(const KeyLookup& lookup);
  void index_seek(const PlanIndexSeek& seek);
  void counts(const PlanCountStore& count);
  void step(const MultiwayStep& step);
  void branch(const CountedBranch& branch);
  void read_anything();
  void procedure(const PlanProcedureCall& call);
  void results(const PlanResults& results);
  void created(const std::vector<CreateNodeItem>& nodes, const std::vector<CreateRelationshipItem>& relationships);
  void set(const std::vector<SetItem>& items, const SlotSet& made = {});
  void copied(const Expr* map);
  void deleted(const Expr* e, bool detach);

  AccessReader& reader_;
  const Slot entity_;
  OperatorAccess& out_;
};

void AccessReader::Collector::expression(const Expr* e) {
  if (e->plan != nullptr) return tree(e->plan);
  switch (e->kind) {
    case ExprKind::kProperty: {
      const Subject of = keyed_subject(e->children[0]);
      properties(of, reads(of.slot), [&](NameSet& names) { names.add(e->name); });
      break;
    }
    case ExprKind::kIndex: index(e); break;
    case ExprKind::kMapProjection:
      if (e->all_properties) read_all(subject(e->children[0]));
      break;
    case ExprKind::kHasLabels: label_test(e->labels, &reads(subject(e->children[0]).slot).labels); break;
    case ExprKind::kFunction: function(e); break;
    default: break;
  }
  for (const Expr* child : e->children) {
    if (child != nullptr) expression(child);
  }
  dynamic_labels(e->labels);
}

void AccessReader::Collector::index(const Expr* e) {
  const Subject of = keyed_subject(e->children[0]);
  const Expr* key = e->children[1];
  if (key->kind != ExprKind::kLiteral) return read_all(of);
  if (key->literal.type() != graph::ValueType::kString) return;  // of a list
  properties(of, reads(of.slot), [&](NameSet& names) { names.add(key->literal.as_string()); });
}

void AccessReader::Collector::function(const Expr* e) {
  if (e->function == nullptr) return;
  const GraphReach reach = e->function->effects.reads;
  if (reach == GraphReach::kAnything) return read_anything();
  if (reach <= GraphReach::kIdentity || reader_.are_values(e->children)) return;
  if (reach == GraphReach::kLabels) return reads(subject(e->children[0]).slot).labels.add_any();
  if (reach == GraphReach::kProperties) return read_all(subject(e->children[0]));
  GraphReads& all = reads(kNoSlot);
  read_all({});
  all.labels.add_any();
  if (reach == GraphReach::kRelationships) all.types.add_any();
}

void AccessReader::Collector::label_test(const LabelExpr* labels, NameSet* out) {
  if (labels->kind == LabelExprKind::kName) out->add(labels->name);
  if (labels->kind == LabelExprKind::kWildcard || labels->dynamic != nullptr) out->add_any();
  for (const LabelExpr* child : labels->children) label_test(child, out);
}

void AccessReader::Collector::dynamic_labels(const LabelExpr* labels) {
  if (labels == nullptr) return;
  if (labels->dynamic != nullptr) expression(labels->dynamic);
  for (const LabelExpr* child : labels->children) dynamic_labels(child);
}

// Accesses of a subquery, which runs for each row.
void AccessReader::Collector::tree(const PlanNode* plan) {
  for (const PlanNode* n = plan; n != nullptr; n = n->left) {
    if (recheck_of(*n) != nullptr) continue;  // reads nothing new, and would double the work at each level of nesting
    Collector(reader_, kNoSlot, &out_).operation(*n);
    if (n->right != nullptr) tree(n->right);
  }
}

// ---- Operators ----------------------------------------------------------------------------------------------------

namespace {}  // namespace

void AccessReader::Collector::operation(const PlanNode& op) {
  each_expression(op, [&](const Expr* e) { expression(e); });
  if (op.lookup != nullptr) lookup(*op.lookup);
  switch (op.op) {
    case PlanOp::kAllNodesScan: reads(op.as<PlanNodeScan>().node).all_nodes = true; return;
    case PlanOp::kNodeByLabelScan:
    case PlanOp::kUnionNodeByLabelsScan:
      return reads(op.as<PlanNodeScan>().node).found.add(op.as<PlanNodeScan>().labels);
    case PlanOp::kNodeByIdSeek:
    case PlanOp::kRelationshipByIdSeek: reads(op.as<PlanIdSeek>().entity).existence = true; return;
    case PlanOp::kNodeIndexSeek:
    case PlanOp::kNodeIndexScan:
    case PlanOp::kRelationshipIndexSeek: return index_seek(op.as<PlanIndexSeek>());
    case PlanOp::kRelationshipScan:
      return types(op.as<PlanRelationshipScan>().types, &reads(op.as<PlanRelationshipScan>().relationship));
    case PlanOp::kNodeCountFromCountStore:
    case PlanOp::kRelationshipCountFromCountStore: return counts(op.as<PlanCountStore>());
    case PlanOp::kExpandAll:
    case PlanOp::kExpandInto:
    case PlanOp::kOptionalExpandAll:
    case PlanOp::kOptionalExpandInto: return types(op.as<PlanExpand>().types, &out_.other.reads);
    case PlanOp::kPathSearch:
      for (const PathSegment& segment : op.as<PlanPathSearch>().pattern.segments) {
        for (const PathStep& each : segment.steps) types(each.types, &out_.other.reads);
      }
      return;
    case PlanOp::kProjectEndpoints: {
      const auto& ends = op.as<PlanProjectEndpoints>();
      out_.other.reads.existence = true;
      out_.other.reads.all_nodes |= ends.min == 0 && !ends.from_bound;  // an empty list fits any node
      return;
    }
    case PlanOp::kMultiwayJoin:
      for (const MultiwayStep& each : op.as<PlanMultiwayJoin>().steps) step(each);
      for (const auto& branches : op.as<PlanMultiwayJoin>().branches) {
        for (const CountedBranch& each : branches) branch(each);
      }
      return;
    case PlanOp::kProduceResults: return results(op.as<PlanResults>());
    case PlanOp::kProcedureCall: return procedure(op.as<PlanProcedureCall>());
    case PlanOp::kUse:
      if (op.as<PlanGraphPart>().part->graph.moment.empty()) read_anything();  // no write changes the past
      return;
    case PlanOp::kCreate: return created(op.as<PlanCreate>().nodes, op.as<PlanCreate>().relationships);
    case PlanOp::kMerge:
      created(op.as<PlanMerge>().nodes, op.as<PlanMerge>().relationships);
      set(op.as<PlanMerge>().on_create, created_slots(op.as<PlanMerge>()));
      return set(op.as<PlanMerge>().on_match);
    case PlanOp::kSetProperties:
    case PlanOp::kRemove: return set(op.as<PlanSet>().items);
    case PlanOp::kDelete:
      for (const Expr* e : op.as<PlanDelete>().expressions) deleted(e, op.as<PlanDelete>().detach);
      return;
    default: return;
  }
}

// The operator reads what the filter above it is going to read.
void AccessReader::Collector::lookup(const KeyLookup& lookup) {
  if (lookup.node) {
    GraphReads& node = reads(lookup.node->entity);
    for (const std::string& name : lookup.node->names) node.labels.add(name);
    if (!lookup.node->dynamic_names.empty()) node.labels.add_any();
    for (const auto& property : lookup.node->properties) node.node_properties.add(property.first);
  }
  if (!lookup.relationship) return;
  for (const auto& property : lookup.relationship->properties)
    reads(lookup.relationship->entity).relationship_properties.add(property.first);
}

void AccessReader::Collector::index_seek(const PlanIndexSeek& seek) {
  const bool nodes = seek.op != PlanOp::kRelationshipIndexSeek;
  GraphReads& entity = reads(seek.entity);
  (nodes ? entity.found : entity.types).add(seek.label_or_type.name);
  GraphReads& keys = asks_for_one_key(seek) ? entity : out_.other.reads;
  (nodes ? keys.node_properties : keys.relationship_properties).add(seek.properties);
}

void AccessReader::Collector::counts(const PlanCountStore& count) {
  GraphReads& reads = out_.other.reads;
  if (count.op == PlanOp::kNodeCountFromCountStore) {
    count.label ? reads.found.add(count.label->name) : void(reads.all_nodes = true);
    return;
  }
  types(count.types, &reads);
  if (count.label) reads.labels.add(count.label->name);
}

void AccessReader::Collector::step(const MultiwayStep& step) {
  for (const MultiwayEdge& edge : step.edges) types(edge.types, &out_.other.reads);
  for (const MultiwayEdge& edge : step.tests) types(edge.types, &out_.other.reads);
  out_.other.reads.labels.add(step.labels);
}

void AccessReader::Collector::branch(const CountedBranch& branch) {
  step(branch.step);
  for (const CountedBranch& child : branch.children) this->branch(child);
}

void AccessReader::Collector::read_anything() { out_.other.reads.add(any_access().reads); }

// A procedure may touch any labels and keys.
void AccessReader::Collector::procedure(const PlanProcedureCall& call) {
  if (is_row_procedure(call)) out_.other.calls_procedure = true;
  else if (call.procedure->mode == ProcedureMode::kRead || call.procedure->mode == ProcedureMode::kDbms)
    read_anything();
  else out_.other.add(any_access());
}

// The consumer of the rows reads the entities in them.
void AccessReader::Collector::results(const PlanResults& results) {
  for (const auto& column : results.columns) {
    const Subject of = subject(column.second);
    read_all(of);
    if (of.may_be_node) reads(of.slot).labels.add_any();
  }
}

void AccessReader::Collector::created(const std::vector<CreateNodeItem>& nodes,
                                      const std::vector<CreateRelationshipItem>& relationships) {
  GraphWrites& writes = out_.other.writes;
  for (const CreateNodeItem& item : nodes) {
    writes.creates_nodes = true;
    for (const std::string& label : item.labels) writes.created.add(label);
    if (!item.dynamic_labels.empty()) writes.created.add_any();
    copied(item.properties);
  }
  for (const CreateRelationshipItem& item : relationships) {
    item.dynamic_type != nullptr ? writes.types.add_any() : writes.types.add(item.type);
    copied(item.properties);
  }
}

// In a target such as row.user.address, each key may name a property that the item reads and changes as a whole.
void AccessReader::Collector::write_inside(const Expr* target) {
  for (const Expr* e = target; e->kind == ExprKind::kProperty || e->kind == ExprKind::kIndex; e = e->children[0]) {
    const bool is_position = e->kind == ExprKind::kIndex && e->children[1]->literal.is_number();
    if (is_position) continue;
    const Subject holder = subject(e->children[0]);
    properties(holder, writes(holder.slot), [&](NameSet& names) {
      if (e->kind == ExprKind::kProperty) names.add(e->name);
      else names.add_any();
    });
  }
}

// made: the entity has just been created by this operator, so no other operator has seen it.
void AccessReader::Collector::set(const std::vector<SetItem>& items, const SlotSet& made) {
  for (const SetItem& item : items) {
    write_inside(item.target);
    const Subject target = subject(item.target);
    GraphWrites& writes = this->writes(target.slot);
    if (made.contains(target.slot)) {
      if (item.kind == SetItemKind::kMerge || item.kind == SetItemKind::kReplace) copied(item.value);
      for (const std::string& label : item.labels) writes.created.add(label);
      if (!item.dynamic_labels.empty()) writes.created.add_any();
      continue;
    }
    switch (item.kind) {
      case SetItemKind::kProperty:
      case SetItemKind::kRemoveProperty:
        properties(target, writes, [&](NameSet& names) { names.add(item.key); });
        break;
      case SetItemKind::kMerge:
      case SetItemKind::kReplace:
        copied(item.value);
        properties(target, writes, [&](NameSet& names) {
          if (item.kind == SetItemKind::kReplace || item.value->kind != ExprKind::kMap) return names.add_any();
          for (const std::string& name : item.value->names) names.add(name);
        });
        break;
      case SetItemKind::kDynamicProperty:
      case SetItemKind::kRemoveDynamicProperty:
        properties(target, writes, [](NameSet& names) { names.add_any(); });
        break;
      case SetItemKind::kLabels:
        for (const std::string& label : item.labels) writes.labels.add(label);
        if (!item.dynamic_labels.empty()) writes.labels.add_any();
        break;
    }
  }
}

// Properties given as a map or copied from an entity.
void AccessReader::Collector::copied(const Expr* map) {
  if (map != nullptr && map->kind != ExprKind::kMap) read_all(subject(map));
}

void AccessReader::Collector::deleted(const Expr* e, bool detach) {
  const Subject of = subject(e);
  if (of.may_be_node) writes(of.slot).deletes_nodes = true;
  if (of.may_be_relationship) writes(of.slot).deletes_relationships = true;
  if (of.may_be_node && detach) out_.other.writes.deletes_relationships = true;
}

// ---- Rows ---------------------------------------------------------------------------------------------------------

OperatorAccess AccessReader::of(const PlanNode& op, Slot entity) {
  OperatorAccess out;
  Collector(*this, entity, &out).operation(op);
  note_values(op);
  return out;
}

void AccessReader::note_values(const PlanNode& op) {
  const auto note = [&](const std::vector<SlotExpr>& items) {
    for (const SlotExpr& item : items) {
      if (is_value(item.expression)) values_.insert(item.slot);
      if (item.expression->kind == ExprKind::kMap) evident_maps_.insert(item.slot);
    }
  };
  switch (op.op) {
    case PlanOp::kLoadCsv: {
      const auto& load = op.as<PlanLoadCsv>();
      evident_maps_.insert(load.slot);
      values_.insert({load.slot, load.line_slot, load.file_slot});
      return;
    }
    case PlanOp::kTransactionApply: values_.insert(op.as<PlanTransactionApply>().options->report_slot); return;
    case PlanOp::kUnwind: return note({{op.as<PlanUnwind>().slot, op.as<PlanUnwind>().list}});
    case PlanOp::kProjection: return note(op.as<PlanProjection>().items);
    case PlanOp::kEagerAggregation:
      note(op.as<PlanAggregation>().grouping);
      return note(op.as<PlanAggregation>().aggregations);
    default: return;
  }
}

// Whether the expression's value can contain no entity.
bool AccessReader::is_value(const Expr* e) const {
  if (e->plan != nullptr) return e->kind == ExprKind::kCountSubquery || e->kind == ExprKind::kExists;
  if (e->kind == ExprKind::kVariable) return values_.contains(e->slot);
  if (e->kind == ExprKind::kParameter) return !entity_parameters_;
  if (e->kind == ExprKind::kFunction && e->function != nullptr) {
    constexpr TypeMask kMayHoldEntities = kNodeMask | kRelationshipMask | kPathMask | kListMask | kMapMask;
    if ((e->function->result_type & kMayHoldEntities) == 0) return true;
    if (e->function->effects.finds_entities) return false;
  }
  if (e->kind == ExprKind::kProperty && e->children[0]->kind == ExprKind::kVariable) {
    const SlotKind kind = slots_[static_cast<size_t>(e->children[0]->slot)].kind;
    if (kind == SlotKind::kNode || kind == SlotKind::kRelationship) return true;  // stored values contain no entities
  }
  return are_values(e->children);
}

bool AccessReader::are_values(const std::vector<Expr*>& expressions) const {
  return std::ranges::all_of(expressions, [&](const Expr* e) { return e == nullptr || is_value(e); });
}

bool ignores_labels(const Expr* e) {
  using enum ExprKind;
  const bool is_plain = e->function != nullptr
                            ? e->function->effects.reads == GraphReach::kNothing
                            : is_arithmetic(e) || is_one_of(e, {kLiteral, kParameter, kVariable, kProperty, kIndex});
  return is_plain && std::ranges::all_of(e->children, ignores_labels);
}

}  // namespace graft::cypher
