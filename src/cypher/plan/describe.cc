#include "cypher/plan/describe.h"

#include <cmath>
#include <set>

#include "base/utf8.h"
#include "cypher/plan/key_lookup.h"
#include "cypher/plan/multiway_join.h"
#include "cypher/plan/operator_traits.h"
#include "cypher/plan/path_search.h"
#include "cypher/plan/plan_slots.h"

namespace graft::cypher {
namespace {

using graph::Value;

// Names the slots of one plan.
class Describer {
 public:
  Describer(const Plan& plan, bool with_estimates,
            const std::function<void(const PlanNode&, PlanDescription*)>& add_runtime)
      : plan_(plan), with_estimates_(with_estimates), add_runtime_(add_runtime) {}

  PlanDescription describe(const PlanNode& node) {
    PlanDescription d;
    d.operator_name = operator_name(node);
    if (const std::string text = bytes_left_ > 0 ? spend(details(node) + lookup_text(node.lookup)) : "...";
        !text.empty())
      d.arguments.emplace_back("Details", Value::string(text));
    d.arguments.emplace_back("Id", Value::integer(node.id));
    if (with_estimates_) d.arguments.emplace_back("EstimatedRows", Value::floating(node.estimated_rows));
    for (size_t i = 0; i < node.available.size() && bytes_left_ > 0; ++i) {
      const SlotInfo& slot = plan_.slots[static_cast<size_t>(node.available[i])];
      if (!slot.anonymous) d.identifiers.push_back(spend(slot.name));
    }
    if (add_runtime_) add_runtime_(node, &d);
    shown_.insert(&node);
    if (node.left != nullptr) d.children.insert(d.children.begin(), describe(*node.left));  // before a part's plan
    std::vector<const PlanNode*> others = shown_subqueries(node);
    std::erase_if(others, [&](const PlanNode* plan) { return !shown_.insert(plan).second; });
    if (node.right != nullptr) others.insert(others.begin(), node.right);
    if (!others.empty()) d.children.push_back(describe_all(others));
    return d;
  }

 private:
  // Neo4j's tools draw at most two children of an operator, so several plans are shown as a binary tree.
  PlanDescription describe_all(std::span<const PlanNode* const> plans) {
    if (plans.size() == 1) return describe(*plans[0]);
    PlanDescription d;
    d.operator_name = "Subqueries";
    if (add_runtime_) add_runtime_(*plan_.root, &d);  // for the names of the counters
    for (auto& counter : d.arguments) counter.second = Value::integer(0);
    d.arguments.emplace_back("Id", Value::integer(plan_.node_count + groups_++));
    if (with_estimates_) d.arguments.emplace_back("EstimatedRows", Value::floating(0));
    d.children.push_back(describe_all(plans.first(plans.size() / 2)));
    d.children.push_back(describe_all(plans.subspan(plans.size() / 2)));
    return d;
  }

  // The io role sends a description in one go, and each of a thousand operators may have a thousand identifiers.
  static constexpr size_t kMaxBytes = 4 << 20, kBytesPerText = 32;

  std::string spend(std::string_view text) {
    std::string kept = abbreviated(text, bytes_left_);
    bytes_left_ -= std::min(bytes_left_, kept.size() + kBytesPerText);
    return kept;
  }
  std::string name(Slot s) const { return s == kNoSlot ? "_" : plan_.slots[static_cast<size_t>(s)].name; }
  std::string text_of(const Expr& e) const { return to_text(e, plan_.slots); }
  std::string lookup_text(const KeyLookup* lookup) const {
    if (lookup == nullptr) return "";
    std::string text;
    each_lookup_expression(*lookup, [&](const Expr* e) { text += (text.empty() ? " by key " : ", ") + text_of(*e); });
    return text;
  }

  static std::string operator_name(const PlanNode& node);
  static std::string index_operator(const PlanIndexSeek& n);
  static std::string set_operator(const PlanSet& n);
  static std::string path_operator(const PlanPathSearch& n);
  std::string details(const PlanNode& node) const;
  std::string path_details(const PlanPathSearch& n) const;
  std::string index_details(const PlanIndexSeek& n) const;
  std::string step(Slot from, Slot relationship, const std::vector<Token>& types, graph::Direction direction, Slot to,
                   const std::string& range) const;
  std::string items(const std::vector<SlotExpr>& list) const;
  std::string limit_text(const Expr& limit, const Expr* skip) const;
  std::string count_details(const PlanCountStore& n) const;
  std::string step_text(const MultiwayStep& n) const;
  std::string branch_text(const CountedBranch& branch) const;
  std::string multiway_details(const PlanMultiwayJoin& n) const;
  static std::string names(const std::vector<Token>& tokens) {
    std::string text;
    for (const Token& t : tokens) text += (text.empty() ? "" : "|") + t.name;
    return text;
  }
  std::string texts(const std::vector<Expr*>& list, std::string_view separator) const {
    std::string text;
    for (const Expr* e : list) text += (text.empty() ? "" : std::string(separator)) + text_of(*e);
    return text;
  }

  const Plan& plan_;
  std::set<const PlanNode*> shown_;  // expressions may share a plan
  int groups_ = 0;
  const bool with_estimates_;
  const std::function<void(const PlanNode&, PlanDescription*)>& add_runtime_;
  size_t bytes_left_ = kMaxBytes;  // for details and identifiers
};

std::string Describer::set_operator(const PlanSet& n) {
  const bool remove = n.op == PlanOp::kRemove;
  if (n.items.size() > 1) return remove ? "RemoveProperties" : "SetProperties";
  switch (n.items[0].kind) {
    case SetItemKind::kLabels: return remove ? "RemoveLabels" : "SetLabels";
    case SetItemKind::kReplace:
    case SetItemKind::kMerge: return "SetPropertiesFromMap";
    case SetItemKind::kDynamicProperty:
    case SetItemKind::kRemoveDynamicProperty: return "SetDynamicProperty";
    case SetItemKind::kProperty:
    case SetItemKind::kRemoveProperty: break;
  }
  return "SetProperty";
}

// NodeUniqueIndexSeek, DirectedRelationshipIndexContainsScan ...
std::string Describer::index_operator(const PlanIndexSeek& n) {
  std::string head =
      n.op == PlanOp::kRelationshipIndexSeek ? n.directed ? "DirectedRelationship" : "UndirectedRelationship" : "Node";
  if (n.unique) head += "Unique";
  if (n.keys.empty()) return head + "IndexScan";
  switch (n.keys.back().kind) {
    case SeekKind::kRange:
    case SeekKind::kPrefix:
    case SeekKind::kBox:
    case SeekKind::kDistance: return head + "IndexSeekByRange";
    case SeekKind::kExists: return head + (n.keys.size() == 1 ? "IndexScan" : "IndexSeek");
    case SeekKind::kContains: return head + "IndexContainsScan";
    case SeekKind::kEndsWith: return head + "IndexEndsWithScan";
    case SeekKind::kEqual:
    case SeekKind::kIn: break;
  }
  return head + "IndexSeek";
}

std::string Describer::operator_name(const PlanNode& node) {
  switch (node.op) {
    case PlanOp::kNodeByIdSeek: return node.as<PlanIdSeek>().element_id ? "NodeByElementIdSeek" : "NodeByIdSeek";
    case PlanOp::kNodeIndexSeek:
    case PlanOp::kNodeIndexScan:
    case PlanOp::kRelationshipIndexSeek: return index_operator(node.as<PlanIndexSeek>());
    case PlanOp::kRelationshipScan: {
      const auto& scan = node.as<PlanRelationshipScan>();
      return std::string(scan.directed ? "Directed" : "Undirected") +
             (scan.types.empty() ? "AllRelationshipsScan" : "RelationshipTypeScan");
    }
    case PlanOp::kRelationshipByIdSeek:
      return node.as<PlanIdSeek>().directed ? "DirectedRelationshipByIdSeek" : "UndirectedRelationshipByIdSeek";
    case PlanOp::kSchemaCommand:
      return node.as<PlanSchemaCommand>().command->kind >= CommandKind::kAccess ? "AdministrationCommand"
                                                                                : "SchemaCommand";
    case PlanOp::kProcedureCall:
      return node.as<PlanProcedureCall>().search != nullptr ? "FilteredSearch" : "ProcedureCall";
    case PlanOp::kMemoize: return node.right == nullptr ? "Memoize" : "SubqueryJoin";
    case PlanOp::kPathSearch: return path_operator(node.as<PlanPathSearch>());
    case PlanOp::kSetProperties:
    case PlanOp::kRemove: return set_operator(node.as<PlanSet>());
    case PlanOp::kDelete: return node.as<PlanDelete>().detach ? "DetachDelete" : "Delete";
    case PlanOp::kSemiApply: return node.as<PlanApply>().joined ? "SemiJoin" : "SemiApply";
    case PlanOp::kAntiSemiApply: return node.as<PlanApply>().joined ? "AntiSemiJoin" : "AntiSemiApply";
    case PlanOp::kForeach: return node.as<PlanForeach>().list == nullptr ? "SubqueryForeach" : "Foreach";
    case PlanOp::kTransactionApply:
      return node.as<PlanTransactionApply>().unit ? "TransactionForeach" : "TransactionApply";
    default: return std::string(traits_of(node.op).name);
  }
}

std::string Describer::step(Slot from, Slot relationship, const std::vector<Token>& types, graph::Direction direction,
                            Slot to, const std::string& range) const {
  std::string inner =
      relationship == kNoSlot || plan_.slots[static_cast<size_t>(relationship)].anonymous ? "" : name(relationship);
  if (!types.empty()) inner += ":" + names(types);
  return "(" + name(from) + ")" + (direction == graph::Direction::kIncoming ? "<-[" : "-[") + inner + range +
         (direction == graph::Direction::kOutgoing ? "]->(" : "]-(") + name(to) + ")";
}

std::string Describer::limit_text(const Expr& limit, const Expr* skip) const {
  return (skip != nullptr ? text_of(*skip) + " + " : "") + text_of(limit);
}

std::string Describer::items(const std::vector<SlotExpr>& list) const {
  std::string text;
  for (const SlotExpr& item : list) {
    std::string expression = text_of(*item.expression);
    if (!text.empty()) text += ", ";
    text += expression == name(item.slot) ? expression : expression + " AS " + name(item.slot);
  }
  return text;
}

std::string Describer::index_details(const PlanIndexSeek& n) const {
  const char* kind = n.unique                                      ? "UNIQUE "
                     : n.index_kind == graph::IndexKind::kText     ? "TEXT INDEX "
                     : n.index_kind == graph::IndexKind::kPoint    ? "POINT INDEX "
                     : n.index_kind == graph::IndexKind::kInnerKey ? "INNER KEY INDEX "
                     : n.index_kind == graph::IndexKind::kItems    ? "ITEM INDEX "
                                                                   : "RANGE INDEX ";
  std::string text = n.op == PlanOp::kRelationshipIndexSeek
                         ? kind +
                               step(n.from, n.entity, {n.label_or_type},
                                    n.directed ? graph::Direction::kOutgoing : graph::Direction::kBoth, n.to, "") +
                               "("
                         : kind + name(n.entity) + ":" + n.label_or_type.name + "(";
  for (size_t i = 0; i < n.properties.size(); ++i) text += (i == 0 ? "" : ", ") + n.properties[i].name;
  std::string inner;
  for (const std::string& key : n.inner_path) inner += "." + key;
  text += inner + ")";
  for (size_t i = 0; i < n.keys.size(); ++i) {
    const SeekKey& key = n.keys[i];
    text += i == 0 ? " WHERE " : " AND ";
    text += n.index_kind == graph::IndexKind::kItems ? "item" : n.properties[i].name + inner;
    switch (key.kind) {
      case SeekKind::kEqual: text += " = " + text_of(*key.lower); break;
      case SeekKind::kIn: text += (key.needs_all_values ? " = rarest of " : " IN ") + text_of(*key.lower); break;
      case SeekKind::kPrefix: text += " STARTS WITH " + text_of(*key.lower); break;
      case SeekKind::kContains: text += " CONTAINS " + text_of(*key.lower); break;
      case SeekKind::kEndsWith: text += " ENDS WITH " + text_of(*key.lower); break;
      case SeekKind::kBox: text += " in " + text_of(*key.lower) + ", " + text_of(*key.upper); break;
      case SeekKind::kDistance: text += " around " + text_of(*key.lower) + " within " + text_of(*key.upper); break;
      case SeekKind::kExists: text += " IS NOT NULL"; break;
      case SeekKind::kRange:
        if (key.lower != nullptr) text += (key.lower_inclusive ? " >= " : " > ") + text_of(*key.lower);
        if (key.upper != nullptr) text += (key.upper_inclusive ? " <= " : " < ") + text_of(*key.upper);
        break;
    }
    if (key.cursor.empty()) continue;
    std::string keys, values;
    for (size_t k = 0; k < key.cursor.size(); ++k) {
      keys += (k == 0 ? "" : ", ") + n.properties[i + k].name;
      values += (k == 0 ? "" : ", ") + text_of(*key.cursor[k]);
    }
    text.append(" AND [").append(keys).append(key.cursor_is_upper ? "] <= [" : "] >= [").append(values).append("]");
  }
  return text;
}

std::string Describer::count_details(const PlanCountStore& n) const {
  const std::string label = n.label ? ":" + n.label->name : "", as = ") AS " + name(n.count);
  if (n.op == PlanOp::kNodeCountFromCountStore) return "count( (" + label + ") " + as;
  const std::string types = n.types.empty() ? "" : ":" + names(n.types);
  return "count( (" + (n.incoming ? "" : label) + ")-[" + types + "]->(" + (n.incoming ? label : "") + ") " + as;
}

std::string Describer::step_text(const MultiwayStep& n) const {
  std::string text;
  for (const MultiwayEdge& e : n.edges)
    text += (text.empty() ? "" : " & ") + step(e.from, e.relationship, e.types, e.direction, n.node, "");
  for (const MultiwayEdge& e : n.tests)
    text += std::string(e.negated ? " & NOT " : " & ") + step(e.from, kNoSlot, e.types, e.direction, n.node, "");
  for (const Token& label : n.labels) text += " & " + name(n.node) + ":" + label.name;
  for (Slot other : n.differs) text += " & " + name(n.node) + " <> " + name(other);
  if (!n.predicates.empty()) text += " & " + texts(n.predicates, " & ");
  return text;
}

std::string Describer::branch_text(const CountedBranch& branch) const {
  std::string text = step_text(branch.step);
  if (!branch.correlated.empty()) text += " & " + texts(branch.correlated, " & ");
  for (const CountedBranch& child : branch.children) text += ", " + branch_text(child);
  return text;
}

// The matched pattern, with the parts that are only counted inside count().
std::string Describer::multiway_details(const PlanMultiwayJoin& n) const {
  std::string text, counted;
  for (const MultiwayStep& s : n.steps) text += (text.empty() ? "" : ", ") + step_text(s);
  for (const auto& list : n.branches) {
    for (const CountedBranch& branch : list) counted += (counted.empty() ? "" : ", ") + branch_text(branch);
  }
  if (counted.empty()) return text;
  return text + (text.empty() ? "" : ", ") + "count(" + counted + ")";
}

std::string Describer::path_operator(const PlanPathSearch& n) {
  const std::string ends = n.to_is_bound ? "(Into)" : "(All)";
  if (n.spelling == PlanPathSearch::kFunction) return "ShortestPath";
  if (n.spelling == PlanPathSearch::kSelector) return "StatefulShortestPath" + ends;
  if (n.selection.kind != PathSelection::kAll) return "VarLengthExpand(Pruning)";
  if (n.spelling == PlanPathSearch::kVariableLength) return "VarLengthExpand" + ends;
  return n.pattern.trail ? "Repeat(Trail)" : "Repeat(Walk)";
}

// The pattern in the direction of the search, and the conditions that are tested on the way.
std::string Describer::path_details(const PlanPathSearch& n) const {
  const auto range = [](const Quantifier& q, const char* between) {
    return std::to_string(q.min) + between + (q.max ? std::to_string(*q.max) : "");
  };
  std::string text;
  for (size_t i = 0; i < n.pattern.segments.size(); ++i) {
    const PathSegment& segment = n.pattern.segments[i];
    const Slot from = i == 0 ? n.from : n.pattern.junctions[i].node;
    const Slot to = i + 1 == n.pattern.segments.size() ? n.to : n.pattern.junctions[i + 1].node;
    if (i > 0) text += ", ";
    if (segment.steps.size() == 1 && !segment.nested) {
      text += step(from, segment.relationships, segment.steps[0].types, segment.steps[0].direction, to,
                   segment.single ? "" : "*" + range(segment.rounds, ".."));
      continue;
    }
    text += "(" + name(from) + ") (";
    for (const PathStep& s : segment.steps) {
      text +=
          (&s == segment.steps.data() ? "" : ", ") + step(s.from[0], s.relationship[0], s.types, s.direction, s.to[0],
                                                          s.list == kNoSlot ? "" : "*" + range(s.hops, ".."));
    }
    text += "){" + range(segment.rounds, ", ") + "} (" + name(to) + ")";
  }
  const std::vector<Expr*> conditions = n.pattern.conditions();
  if (!conditions.empty()) text += " WHERE " + texts(conditions, " AND ");
  std::string mechanisms;
  const auto name_if = [&](bool is_planned, const char* mechanism) {
    if (is_planned) mechanisms += (mechanisms.empty() ? "; tries " : ", ") + std::string(mechanism);
  };
  name_if(!n.pattern.folds.empty() || !n.backward.folds.empty(), "pruning");
  name_if(n.shares_cycles, "components");
  name_if(n.summary != nullptr && n.summary->tries_best_first, "best first");
  name_if(n.summary != nullptr && n.summary->tries_state_graph, "state graph");
  return text + mechanisms;
}

std::string Describer::details(const PlanNode& node) const {
  switch (node.op) {
    case PlanOp::kAllNodesScan:
    case PlanOp::kNodeByLabelScan:
    case PlanOp::kUnionNodeByLabelsScan: {
      const auto& n = node.as<PlanNodeScan>();
      return n.labels.empty() ? name(n.node) : name(n.node) + ":" + names(n.labels);
    }
    case PlanOp::kNodeIndexSeek:
    case PlanOp::kNodeIndexScan:
    case PlanOp::kRelationshipIndexSeek: return index_details(node.as<PlanIndexSeek>());
    case PlanOp::kRelationshipScan: {
      const auto& n = node.as<PlanRelationshipScan>();
      return step(n.from, n.relationship, n.types, n.directed ? graph::Direction::kOutgoing : graph::Direction::kBoth,
                  n.to, "");
    }
    case PlanOp::kExpandAll:
    case PlanOp::kExpandInto:
    case PlanOp::kOptionalExpandAll:
    case PlanOp::kOptionalExpandInto: {
      const auto& n = node.as<PlanExpand>();
      return step(n.from, n.relationship, n.types, n.direction, n.to, "") + (n.distinct ? " distinct" : "");
    }
    case PlanOp::kPathSearch: return path_details(node.as<PlanPathSearch>());
    case PlanOp::kFilter: return texts(node.as<PlanFilter>().predicates, " AND ");
    case PlanOp::kProjection: return items(node.as<PlanProjection>().items);
    case PlanOp::kEagerAggregation: {
      const auto& n = node.as<PlanAggregation>();
      std::string keys = items(n.grouping), values = items(n.aggregations);
      return keys.empty() || values.empty() ? keys + values : keys + ", " + values;
    }
    case PlanOp::kDistinct: return items(node.as<PlanDistinct>().grouping);
    case PlanOp::kSort:
    case PlanOp::kPartialSort:
    case PlanOp::kTop: {
      const auto& n = node.as<PlanSort>();
      std::string text;
      for (const SortKey& k : n.keys)
        text += (text.empty() ? "" : ", ") + name(k.slot) + (k.descending ? " DESC" : " ASC");
      return n.limit != nullptr ? text + " LIMIT " + limit_text(*n.limit, n.skip) : text;
    }
    case PlanOp::kTopBound: return text_of(*node.as<PlanTopBound>().key);
    case PlanOp::kFallback: {
      const std::optional<Turns>& turns = node.as<PlanFallback>().turns;
      return !turns ? "" : turns->first == 0 ? "in turns, left first" : "in turns, right first";
    }
    case PlanOp::kMemoize: {
      const auto& n = node.as<PlanMemoize>();
      std::string text = n.right == nullptr ? "once" : "on " + name(n.join_node) + ", once";
      for (const Slot key : n.keys) text += (key == n.keys[0] ? " for each " : ", ") + name(key);
      return text;
    }
    case PlanOp::kSkip: return text_of(*node.as<PlanLimit>().count);
    case PlanOp::kLimit:
    case PlanOp::kLimitWithTies: return limit_text(*node.as<PlanLimit>().count, node.as<PlanLimit>().skip);
    case PlanOp::kUnwind: return text_of(*node.as<PlanUnwind>().list) + " AS " + name(node.as<PlanUnwind>().slot);
    case PlanOp::kEager: return node.as<PlanEager>().reason;
    case PlanOp::kNodeCountFromCountStore:
    case PlanOp::kRelationshipCountFromCountStore: return count_details(node.as<PlanCountStore>());
    case PlanOp::kNodeByIdSeek: {
      const auto& n = node.as<PlanIdSeek>();
      if (n.entities) return name(n.entity) + (n.many ? " IN " : " = ") + text_of(*n.ids);
      return name(n.entity) + " WHERE " + (n.element_id ? "elementId(" : "id(") + name(n.entity) +
             (n.many ? ") IN " : ") = ") + text_of(*n.ids);
    }
    case PlanOp::kUse: return node.as<PlanGraphPart>().part->reference;
    case PlanOp::kProcedureCall:
      return node.as<PlanProcedureCall>().name + "(" + texts(node.as<PlanProcedureCall>().arguments, ", ") + ")";
    case PlanOp::kProduceResults: {
      std::string text;
      for (const auto& column : node.as<PlanResults>().columns) text += (text.empty() ? "" : ", ") + column.first;
      return text;
    }
    case PlanOp::kSemiApply:
    case PlanOp::kAntiSemiApply: return node.as<PlanApply>().joined ? name(node.as<PlanApply>().key) : "";
    case PlanOp::kMultiwayJoin: return multiway_details(node.as<PlanMultiwayJoin>());
    case PlanOp::kValueHashJoin: {
      const auto& n = node.as<PlanHashJoin>();
      const char* const counted = n.weight == kNoSlot ? "" : n.keeps_left_order ? ", count(right)" : ", count(left)";
      return text_of(*n.left_key) + " = " + text_of(*n.right_key) + counted;
    }
    case PlanOp::kNodeHashJoin: {
      std::string text;
      for (Slot s : node.as<PlanHashJoin>().nodes) text += (text.empty() ? "" : ", ") + name(s);
      return text;
    }
    default: return "";
  }
}

}  // namespace

std::vector<const PlanNode*> shown_subqueries(const PlanNode& node) {
  std::vector<const PlanNode*> plans;
  std::set<const Expr*> seen;
  const std::function<void(const Expr*)> visit = [&](const Expr* e) {
    if (e == nullptr || e->kind == ExprKind::kRecheck) return;
    if (e->plan != nullptr) {
      if (plain_degree(*e) == nullptr) plans.push_back(e->plan);
    } else if (!e->children.empty() && seen.insert(e).second) {
      for (const Expr* child : e->children) visit(child);
    }
  };
  each_expression(node, visit);
  return plans;
}

PlanDescription describe_plan(const Plan& plan, bool with_estimates,
                              const std::function<void(const PlanNode&, PlanDescription*)>& add_runtime) {
  PlanDescription root = Describer(plan, with_estimates, add_runtime).describe(*plan.root);
  // Shells print these above the plan
  for (const auto& [key, value] :
       {std::pair("planner", "COST"), std::pair("planner-impl", "GREEDY"), std::pair("runtime", "BATCHED"),
        std::pair("runtime-impl", "BATCHED"), std::pair("version", "5")}) {
    root.arguments.emplace_back(key, Value::string(value));
  }
  return root;
}

}  // namespace graft::cypher
