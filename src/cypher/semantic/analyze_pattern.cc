#include <algorithm>

#include "base/error_detail.h"
#include "base/work_meter.h"
#include "cypher/semantic/analyzer_impl.h"

namespace graft::cypher {

// ---- Patterns that are read ---------------------------------------------------------------------------------------

void Analyzer::read_patterns(const std::vector<PathPattern*>& patterns, Scope* scope, bool allow_new, bool repeatable) {
  out_.effects.add({Effect::kReadsGraph});
  std::set<std::string> here;
  for (PathPattern* path : patterns) {
    check_selector(*path, patterns.size() == 1, repeatable);
    declare_path(path, scope, &here, allow_new);
    if (!repeatable) check_relationships_differ(*path);
  }
  for (PathPattern* path : patterns) {
    resolve_path(path, *scope);
    resolve_mode(path, repeatable);
  }
}

// openCypher asks for this error within a path. Across paths, or inside a quantifier, the pattern just has no match.
void Analyzer::check_relationships_differ(const PathPattern& path) {
  std::set<std::string_view> seen;
  for (const PatternPart* part : path.parts) {
    const RelationshipPattern* r = part->relationship;
    if (r != nullptr && !r->bound && !r->variable.empty() && !seen.insert(r->variable).second)
      fail("Cannot use the same relationship variable '" + r->variable + "' for multiple relationships", r->position);
  }
}

// Without REPEATABLE ELEMENTS every path is a trail.
void Analyzer::resolve_mode(PathPattern* path, bool repeatable) {
  if (repeatable && path->mode != PathMode::kWalk)
    fail("REPEATABLE ELEMENTS cannot be combined with TRAIL or ACYCLIC", path->position);
  if (path->mode != PathMode::kAcyclic) return;
  if (path->slot == kNoSlot) path->slot = new_slot("", SlotKind::kPath);
  Expr* test = make(ExprKind::kFunction, path->position, {reference(path->slot, path->position)});
  test->function = &acyclic_test();
  test->name = test->function->name;
  path->where = path->where ? make(ExprKind::kAnd, path->position, {test, path->where}) : test;
}

namespace {

bool has_no_upper_bound(const PathPattern& path) {
  return std::any_of(path.parts.begin(), path.parts.end(), [](const PatternPart* part) {
    if (part->relationship) return !part->relationship->length.max;
    return part->inner != nullptr && (!part->quantifier.max || has_no_upper_bound(*part->inner));
  });
}

}  // namespace

void Analyzer::check_selector(const PathPattern& path, bool alone, bool repeatable) {
  if (path.count && path.count->kind == ExprKind::kLiteral && path.count->literal.as_integer() < 1)
    fail("The path count needs to be greater than 0", path.count->position);
  const bool selects = path.selector != PathSelector::kNone && path.selector != PathSelector::kAll;
  // A selected path is chosen without regard to the relationships of the other patterns. For a single repetition that
  // is what shortestPath() does, too.
  if (selects && !alone && path.parts.size() > 3)
    fail("Multiple path patterns cannot be used in the same clause in combination with a selective path selector",
         path.position);
  if (repeatable && !selects && has_no_upper_bound(path))
    fail("With REPEATABLE ELEMENTS this pattern may match infinitely many paths: give its quantifier an upper bound",
         path.position);
}

void Analyzer::declare_path(PathPattern* path, Scope* scope, std::set<std::string>* here, bool allow_new) {
  for (PatternPart* part : path->parts) {
    if (part->kind == PatternPartKind::kNode) {
      declare_node(part->node, scope, here, allow_new);
    } else if (part->kind == PatternPartKind::kRelationship) {
      declare_relationship(part->relationship, scope, here, allow_new);
    } else {
      declare_quantified(part, scope, here);
    }
  }
  if (!path->variable.empty()) path->slot = new_slot(path->variable, SlotKind::kPath);
  for (const std::string* name : {&path->variable, &path->inner_variable}) {
    if (name->empty()) continue;
    declare(scope, *name, path->slot, type_of(kPathMask), path->position);
    here->insert(*name);
  }
}

namespace {

std::string type_conflict(const std::string& name, const char* wanted, const Type& type) {
  return "Type mismatch: `" + name + "` defined with conflicting type " + describe(type.mask) + " (expected " + wanted +
         ")";
}

}  // namespace

void Analyzer::declare_node(NodePattern* node, Scope* scope, std::set<std::string>* here, bool allow_new) {
  if (node->variable.empty()) {
    node->slot = new_slot("", SlotKind::kNode);
    return;
  }
  auto it = scope->find(node->variable);
  if (it != scope->end()) {
    check_not_dropped(node->variable, it->second, node->position);
    if (!(it->second.type.mask & kNodeMask))
      fail(type_conflict(node->variable, "Node", it->second.type), node->position, ErrorDetail::kEntityTypeConflict);
    node->slot = it->second.slot;
    node->bound = !here->contains(node->variable);
    node->may_be_other = it->second.type.mask != kNodeMask;
    it->second.type = type_of(kNodeMask);
    return;
  }
  if (!allow_new)
    fail("PatternExpressions are not allowed to introduce new variables: '" + node->variable + "'", node->position);
  node->slot = new_slot(node->variable, SlotKind::kNode);
  declare(scope, node->variable, node->slot, type_of(kNodeMask), node->position);
  here->insert(node->variable);
}

void Analyzer::declare_relationship(RelationshipPattern* r, Scope* scope, std::set<std::string>* here, bool allow_new) {
  if (r->var_length && r->length.max && *r->length.max < r->length.min) {
    // An empty range matches nothing; it is not an error.
  }
  const SlotKind kind = r->var_length ? SlotKind::kRelationshipList : SlotKind::kRelationship;
  if (r->variable.empty()) {
    r->slot = new_slot("", kind);
    return;
  }
  const Type wanted = r->var_length ? type_of(kListMask, kRelationshipMask) : type_of(kRelationshipMask);
  auto it = scope->find(r->variable);
  if (it != scope->end()) {
    check_not_dropped(r->variable, it->second, r->position);
    const char* name = r->var_length ? "List<Relationship>" : "Relationship";
    const bool fits = (it->second.type.mask & wanted.mask) != 0 &&
                      (!r->var_length || (it->second.type.element & kRelationshipMask) != 0);
    if (!fits) fail(type_conflict(r->variable, name, it->second.type), r->position, ErrorDetail::kEntityTypeConflict);
    r->bound = !here->contains(r->variable);
    r->slot = r->bound ? it->second.slot : new_slot("", kind);
    if (!r->bound) r->same_as = it->second.slot;
    return;
  }
  if (!allow_new)
    fail("PatternExpressions are not allowed to introduce new variables: '" + r->variable + "'", r->position);
  r->slot = new_slot(r->variable, kind);
  declare(scope, r->variable, r->slot, wanted, r->position);
  here->insert(r->variable);
}

void Analyzer::declare_group(PatternPart* part, Slot inner, const std::string& name, SlotKind kind, Scope* scope,
                             std::set<std::string>* here, Position position) {
  if (here->contains(name))
    fail("The variable `" + name + "` occurs both inside and outside of a quantified path pattern", position);
  const Slot outer = new_slot(name, kind);
  declare(scope, name, outer,
          type_of(kListMask, kind == SlotKind::kNodeList           ? kNodeMask
                             : kind == SlotKind::kRelationshipList ? kRelationshipMask
                                                                   : kAnyMask),
          position);
  here->insert(name);
  part->groups.emplace_back(inner, outer);
}

// Inside a quantified path, each variable is a single entity per repetition; outside, it is the list of them.
void Analyzer::declare_quantified(PatternPart* part, Scope* scope, std::set<std::string>* here) {
  Scope inner = *scope;
  WorkMeter::steps(inner.size());
  std::set<std::string> inside;
  for (PatternPart* p : part->inner->parts) {
    const std::string* name = p->kind == PatternPartKind::kNode           ? &p->node->variable
                              : p->kind == PatternPartKind::kRelationship ? &p->relationship->variable
                                                                          : nullptr;
    if (p->kind == PatternPartKind::kQuantified)
      fail("Quantified path patterns are not allowed to be nested", part->inner->position);
    if (name && !name->empty() && scope->contains(*name)) {
      fail("The variable `" + *name +
               "` is already defined in an outer scope and cannot be used inside a quantified path pattern",
           part->inner->position);
    }
  }
  declare_path(part->inner, &inner, &inside, true);
  for (PatternPart* p : part->inner->parts) {
    if (p->kind == PatternPartKind::kNode && !p->node->variable.empty()) {
      const Slot slot = p->node->slot;
      WorkMeter::steps(part->groups.size());
      const bool known =
          std::any_of(part->groups.begin(), part->groups.end(), [&](const auto& g) { return g.first == slot; });
      if (!known) declare_group(part, slot, p->node->variable, SlotKind::kNodeList, scope, here, p->node->position);
    }
    if (p->kind == PatternPartKind::kRelationship && !p->relationship->variable.empty() &&
        p->relationship->same_as == kNoSlot) {
      declare_group(part, p->relationship->slot, p->relationship->variable,
                    p->relationship->var_length ? SlotKind::kValue : SlotKind::kRelationshipList, scope, here,
                    p->relationship->position);
    }
  }
  if (!part->inner->variable.empty())
    declare_group(part, part->inner->slot, part->inner->variable, SlotKind::kValue, scope, here, part->inner->position);
}

void Analyzer::resolve_quantified(PatternPart* part, Scope scope) {
  WorkMeter::steps(scope.size());
  for (const auto& group : part->groups) {
    const SlotInfo& element = out_.slots[static_cast<size_t>(group.first)];
    scope[element.name] = {group.first, element.kind == SlotKind::kNode           ? type_of(kNodeMask)
                                        : element.kind == SlotKind::kRelationship ? type_of(kRelationshipMask)
                                        : element.kind == SlotKind::kPath ? type_of(kPathMask)
                                                                          : type_of(kListMask, kRelationshipMask)};
  }
  resolve_path(part->inner, scope);
  if (part->where) predicate(part->where, scope, "a quantified path pattern");
}

void Analyzer::resolve_labels(LabelExpr* labels, const Scope& scope) {
  if (!labels) return;
  if (labels->dynamic) plain(labels->dynamic, scope, "a label expression");
  for (LabelExpr* child : labels->children) resolve_labels(child, scope);
}

void Analyzer::resolve_properties(Expr* properties, const Scope& scope, bool parameter_allowed) {
  if (!properties) return;
  if (properties->kind == ExprKind::kParameter && !parameter_allowed) {
    fail("Parameter maps cannot be used in MATCH or MERGE patterns (use a literal map instead, e.g. {id: $" +
             properties->name + ".id})",
         properties->position);
  }
  plain(properties, scope, "a pattern");
}

void Analyzer::resolve_path(PathPattern* path, const Scope& scope) {
  for (PatternPart* part : path->parts) {
    if (part->kind == PatternPartKind::kQuantified) resolve_quantified(part, scope);
    if (NodePattern* node = part->node) {
      resolve_labels(node->labels, scope);
      resolve_properties(node->properties, scope, false);
      if (node->where) predicate(node->where, scope, "a pattern");
    }
    if (RelationshipPattern* r = part->relationship) {
      resolve_labels(r->types, scope);
      resolve_properties(r->properties, scope, false);
      if (r->where && r->var_length)
        fail("Relationship pattern predicates are not supported for variable-length relationships", r->where->position);
      if (r->where) predicate(r->where, scope, "a pattern");
    }
  }
  if (path->where) predicate(path->where, scope, "a pattern");
}

// ---- Patterns that are written ------------------------------------------------------------------------------------

namespace {

bool plain_conjunction(const LabelExpr* labels) {
  if (!labels) return true;
  if (labels->kind == LabelExprKind::kName || labels->kind == LabelExprKind::kDynamicAll) return true;
  return labels->kind == LabelExprKind::kAnd &&
         std::all_of(labels->children.begin(), labels->children.end(), plain_conjunction);
}

// {x: 1, x: 2} is {x: 2}: MERGE looks for what it would create.
void drop_repeated_keys(Expr* map) {
  if (!map || map->kind != ExprKind::kMap) return;
  std::set<std::string_view> behind;
  std::vector<bool> keep(map->names.size());
  for (size_t i = keep.size(); i-- > 0;) keep[i] = behind.insert(map->names[i]).second;
  if (behind.size() == keep.size()) return;
  Expr all = *map;
  map->names.clear();
  map->children.clear();
  map->name_positions.clear();
  for (size_t i = 0; i < keep.size(); ++i) {
    if (!keep[i]) continue;
    map->names.push_back(all.names[i]);
    map->children.push_back(all.children[i]);
    if (i < all.name_positions.size()) map->name_positions.push_back(all.name_positions[i]);
  }
}

bool has_pattern_or_query(const Expr* e) {
  return e && (e->pattern || e->query || std::any_of(e->children.begin(), e->children.end(), has_pattern_or_query));
}

}  // namespace

// MERGE (a {k: 1})-[:T]->(b {k: a.k}) is Cypher 5's. Such properties are resolved after the whole pattern.
bool Analyzer::may_read_own_pattern(const Expr* properties) const {
  return language_ == LanguageVersion::kCypher5 && !has_pattern_or_query(properties);
}

// Resolves the parts that must not use the path's own variables: the labels of its nodes and, in MERGE, some of
// their properties. (A copy of the scope for each clause would make long statements take quadratic time.)
void Analyzer::resolve_before(PathPattern* path, const Scope& scope, bool merge) {
  for (PatternPart* part : path->parts) {
    NodePattern* node = part->node;
    if (!node || (!node->variable.empty() && scope.contains(node->variable)) || !plain_conjunction(node->labels))
      continue;
    resolve_labels(node->labels, scope);
    if (merge && !may_read_own_pattern(node->properties)) resolve_properties(node->properties, scope, false);
  }
}

void Analyzer::written_node(NodePattern* node, Scope* scope, bool alone, bool merge) {
  const char* clause = merge ? "MERGE" : "CREATE";
  if (node->where) fail(std::string("WHERE is not allowed in a pattern of ") + clause, node->where->position);
  if (!plain_conjunction(node->labels))
    fail(std::string("Label expressions in patterns are not allowed in ") + clause + ", but a conjunction of labels is",
         node->labels->position);
  auto it = node->variable.empty() ? scope->end() : scope->find(node->variable);
  if (it != scope->end()) {
    if (!(it->second.type.mask & kNodeMask))
      fail(type_conflict(node->variable, "Node", it->second.type), node->position, ErrorDetail::kEntityTypeConflict);
    if (alone || node->labels || node->properties) {
      fail("Can't create node `" + node->variable +
               "` with labels or properties here. The variable is already declared in this context",
           node->position);
    }
    node->slot = it->second.slot;
    node->bound = true;
    return;
  }
  if (!merge) resolve_properties(node->properties, *scope, true);
  node->slot = new_slot(node->variable, SlotKind::kNode);
  if (!node->variable.empty()) declare(scope, node->variable, node->slot, type_of(kNodeMask), node->position);
}

void Analyzer::written_relationship(RelationshipPattern* r, Scope* scope, bool merge) {
  const char* clause = merge ? "MERGE" : "CREATE";
  if (r->where) fail(std::string("WHERE is not allowed in a pattern of ") + clause, r->where->position);
  if (r->var_length) fail(std::string("Variable length relationships cannot be used in ") + clause, r->start);
  const bool one_type =
      r->types && (r->types->kind == LabelExprKind::kName || r->types->kind == LabelExprKind::kDynamicAll);
  if (!one_type)
    fail(std::string("Exactly one relationship type must be specified for ") + clause +
             ". Did you forget to prefix your relationship type with a ':'?",
         r->start);
  if (!merge && r->direction == graph::Direction::kBoth)
    fail("Only directed relationships are supported in CREATE", r->start);
  resolve_labels(r->types, *scope);
  if (!merge || !may_read_own_pattern(r->properties)) resolve_properties(r->properties, *scope, !merge);
  r->slot = new_slot(r->variable, SlotKind::kRelationship);
  if (!r->variable.empty()) declare(scope, r->variable, r->slot, type_of(kRelationshipMask), r->position);
}

void Analyzer::written_path(PathPattern* path, Scope* scope, bool merge) {
  const char* clause = merge ? "MERGE" : "CREATE";
  if (path->selector == PathSelector::kShortestPathFunction ||
      path->selector == PathSelector::kAllShortestPathsFunction) {
    fail(std::string("shortestPath(...) cannot be used to ") + clause, path->position);
  }
  if (path->selector != PathSelector::kNone)
    fail(std::string("Path selectors cannot be used in ") + clause, path->position);
  if (path->mode != PathMode::kWalk) fail(std::string("Path modes cannot be used in ") + clause, path->position);
  for (PatternPart* part : path->parts) {
    if (part->kind == PatternPartKind::kQuantified)
      fail(std::string("Quantified path patterns are not allowed in ") + clause, path->position);
    if (part->kind == PatternPartKind::kNode) {
      written_node(part->node, scope, path->parts.size() == 1, merge);
    } else {
      written_relationship(part->relationship, scope, merge);
    }
  }
  for (size_t i = 0; merge && i < path->parts.size(); ++i) {
    const PatternPart& part = *path->parts[i];
    Expr* properties = part.node ? part.node->properties : part.relationship->properties;
    if (may_read_own_pattern(properties)) resolve_properties(properties, *scope, false);
    drop_repeated_keys(properties);
  }
  if (!path->variable.empty()) {
    path->slot = new_slot(path->variable, SlotKind::kPath);
    declare(scope, path->variable, path->slot, type_of(kPathMask), path->position);
  }
}

}  // namespace graft::cypher
