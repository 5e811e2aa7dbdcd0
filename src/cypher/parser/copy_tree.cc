#include "cypher/parser/copy_tree.h"

#include <absl/container/flat_hash_map.h>

namespace graft::cypher {
namespace {

// Copies a node with its copy constructor, and then redirects the copy's pointers to copies of their targets.
class TreeCopier {
 public:
  explicit TreeCopier(Arena* arena) : arena_(arena) { copies_.reserve(kUsualNodes); }

  template <class Node>
  Node* copy(const Node* original) {
    if (original == nullptr) return nullptr;
    const auto [entry, is_new] = copies_.try_emplace(original);
    if (!is_new) return static_cast<Node*>(entry->second);
    Node* const node = arena_->make<Node>(*original);
    entry->second = node;
    redirect(*node);
    return node;
  }

  Clause* copy(const Clause* clause) {
    switch (clause->kind) {
      case ClauseKind::kUse: return copy_as<UseClause>(clause);
      case ClauseKind::kMatch: return copy_as<MatchClause>(clause);
      case ClauseKind::kUnwind: return copy_as<UnwindClause>(clause);
      case ClauseKind::kWith:
      case ClauseKind::kReturn: return copy_as<ProjectionClause>(clause);
      case ClauseKind::kCreate:
      case ClauseKind::kInsert: return copy_as<CreateClause>(clause);
      case ClauseKind::kMerge: return copy_as<MergeClause>(clause);
      case ClauseKind::kSet: return copy_as<SetClause>(clause);
      case ClauseKind::kRemove: return copy_as<RemoveClause>(clause);
      case ClauseKind::kDelete: return copy_as<DeleteClause>(clause);
      case ClauseKind::kForeach: return copy_as<ForeachClause>(clause);
      case ClauseKind::kCallProcedure: return copy_as<CallProcedureClause>(clause);
      case ClauseKind::kCallSubquery: return copy_as<CallSubqueryClause>(clause);
      case ClauseKind::kLoadCsv: return copy_as<LoadCsvClause>(clause);
      case ClauseKind::kShow: return copy_as<ShowClause>(clause);
      case ClauseKind::kPart: return copy_as<PartClause>(clause);
      case ClauseKind::kFinish: break;
    }
    return copy_as<FinishClause>(clause);
  }

  template <class Derived, class Base>
  Derived* copy_as(const Base* original) {
    return copy(&original->template as<Derived>());
  }

 private:
  static constexpr size_t kUsualNodes = 100;

  void all(auto&... fields) { (redirect(fields), ...); }

  template <class Node>
  void redirect(Node*& pointer) {
    pointer = copy(static_cast<const Node*>(pointer));
  }
  template <class Item>
  void redirect(std::vector<Item>& items) {
    for (Item& item : items) redirect(item);
  }

  void redirect(Expr& e) {
    GRAFT_CHECK(e.plan == nullptr);  // only the planner sets it, in its own copy
    e.shared_with = nullptr;
    e.keeps_results = false;
    for (Expr*& child : e.children) {
      if (child != nullptr && !is_immutable(*child, e)) redirect(child);
    }
    all(e.labels, e.type, e.pattern, e.query);
  }
  // Literals are most of a huge statement, and no pass changes these.
  static bool is_immutable(const Expr& e, const Expr& parent) {
    return e.kind == ExprKind::kLiteral && (parent.kind == ExprKind::kList || parent.kind == ExprKind::kMap ||
                                            e.literal.type() == graph::ValueType::kBoolean);
  }
  void redirect(LabelExpr& labels) { all(labels.children, labels.dynamic); }
  void redirect(TypeExpr& type) { all(type.members); }
  void redirect(NodePattern& node) { all(node.labels, node.properties, node.where); }
  void redirect(RelationshipPattern& r) { all(r.types, r.properties, r.where); }
  void redirect(PatternPart& part) { all(part.node, part.relationship, part.inner, part.where); }
  void redirect(PathPattern& path) { all(path.count, path.where, path.parts); }
  void redirect(Hint& hint) { all(hint.variables); }
  void redirect(SearchSubclause& s) { all(s.index_parameter, s.query, s.where, s.analyzer, s.skip, s.limit); }
  void redirect(ProjectionItem& item) { all(item.expression); }
  void redirect(SortItem& item) { all(item.expression); }
  void redirect(SetItem& item) { all(item.target, item.key_expression, item.value, item.dynamic_labels); }
  void redirect(InTransactions& t) { all(t.batch_size, t.concurrency, t.retry_seconds, t.disjoint_by); }
  void redirect(UseClause& c) { all(c.name); }
  void redirect(MatchClause& c) { all(c.patterns, c.where, c.hints, c.search); }
  void redirect(UnwindClause& c) { all(c.list); }
  void redirect(ProjectionClause& c) { all(c.items, c.keys, c.order, c.skip, c.limit, c.where); }
  void redirect(CreateClause& c) { all(c.patterns); }
  void redirect(MergeClause& c) { all(c.pattern, c.on_create, c.on_match); }
  void redirect(SetClause& c) { all(c.items); }
  void redirect(RemoveClause& c) { all(c.items); }
  void redirect(DeleteClause& c) { all(c.expressions); }
  void redirect(ForeachClause& c) { all(c.list, c.body); }
  void redirect(CallProcedureClause& c) { all(c.arguments, c.where, c.search); }
  void redirect(CallSubqueryClause& c) { all(c.imports, c.query, c.in_transactions); }
  void redirect(LoadCsvClause& c) { all(c.url); }
  void redirect(ShowClause& c) { all(c.command); }
  void redirect(PartClause& c) { all(c.arguments); }
  void redirect(FinishClause&) {}
  void redirect(ShowCommand& c) { all(c.names, c.yield_projection, c.where); }
  void redirect(ConditionalBranch& branch) { all(branch.condition, branch.body); }
  void redirect(SingleQuery& query) { all(query.clauses, query.steps, query.branches); }
  void redirect(Query& query) { all(query.parts); }

  Arena* const arena_;
  absl::flat_hash_map<const void*, void*> copies_;  // by the original
};

}  // namespace

Statement copy_tree(const Statement& statement, Arena* arena) {
  TreeCopier copier(arena);
  Statement copy = statement;
  copy.query = copier.copy(statement.query);
  if (statement.command != nullptr && statement.command->kind == CommandKind::kShow)
    copy.command = copier.copy_as<ShowCommand>(statement.command);
  return copy;
}

SingleQuery* copy_tree(const SingleQuery& query, Arena* arena) { return TreeCopier(arena).copy(&query); }

Expr* copy_tree(const Expr& expression, Arena* arena) { return TreeCopier(arena).copy(&expression); }

}  // namespace graft::cypher
