#include <algorithm>

#include <absl/container/btree_set.h>

#include "cypher/executor/executor.h"
#include "cypher/executor/operators.h"
#include "cypher/functions/foreign_entities.h"
#include "cypher/search/neighbours.h"
#include "graph/write/change_prefetcher.h"

namespace graft::cypher {

using graph::Value;
using graph::ValueType;

namespace {

class Delete final : public Operator {
 public:
  Delete(Executor& executor, const PlanNode& plan)
      : Operator(executor, plan), delete_(plan.as<PlanDelete>()), all_types_({}) {
    for (const Expr* e : delete_.expressions) expressions_.push_back(compile_expression(e));
  }

 private:
  void start() override {
    left().open(argument());
    relationships_.clear();  // the last run may have failed
    nodes_.clear();
  }

  Batch* next() override {
    Batch* batch = left().pull();
    if (batch == nullptr) return nullptr;
    for (uint32_t row : batch->rows()) {
      for (const EvaluatorPtr& expression : expressions_) {
        context().tick();
        if (expression->plain_slot() == kNoSlot) remove_gathered();  // it may read the graph
        gather(expression->eval(frame(*batch, row)));
        if (relationships_.size() >= kMaxGathered) remove_gathered();
      }
    }
    remove_gathered();
    return batch;
  }

  void gather(const Value& v) {
    switch (v.type()) {
      case ValueType::kNull: return;
      case ValueType::kNode: return gather_node(graph::entity_id(v));
      case ValueType::kRelationship: return relationships_.push_back(graph::entity_id(v));
      case ValueType::kPath:
        for (graph::RelationshipId id : v.as_path().relationships) relationships_.push_back(id);
        for (graph::NodeId id : v.as_path().nodes) gather_node(id);
        return;
      default: throw_type("Node, Relationship or Path", v);
    }
  }

  void gather_node(graph::NodeId id) {
    require_own(id);
    if (!context().view().node_exists(id)) return;
    if (!nodes_.insert(id).second || !delete_.detach) return;
    neighbours_.open(id, all_types_);
    for (ends_.clear(); neighbours_.next(4096, &ends_, &relationships_) > 0; ends_.clear()) context().check();
  }

  // Relationships first: deleting a node reads its lists, which would have their changes written one node at a time.
  // One by one, so that the statement can be ended in the middle of a node with a million relationships.
  void remove_gathered() {
    std::ranges::sort(relationships_);
    for_each_fetched(graph::EntityKind::kRelationship, relationships_, [&](uint64_t id) { remove_relationship(id); });
    for_each_fetched(graph::EntityKind::kNode, nodes_, [&](uint64_t id) {
      unwrap(context().writer().delete_node(id));
      context().mark_deleted_node(id);
    });
    relationships_.clear();
    nodes_.clear();
  }

  template <class Ids, class Remove>
  void for_each_fetched(graph::EntityKind kind, const Ids& ids, const Remove& remove) {
    auto fetched = context().view().reader().is_cold() ? ids.begin() : ids.end();
    for (auto id = ids.begin(); id != ids.end(); ++id) {
      if (id == fetched) {
        graph::ChangePrefetcher prefetcher(context().view());
        for (size_t n = 0; n < graph::ChangePrefetcher::kEntitiesAtOnce && fetched != ids.end(); ++n)
          prefetcher.add(graph::change::Delete{{kind, *fetched++}});
        prefetcher.finish();
      }
      context().tick();
      remove(*id);
    }
  }

  void remove_relationship(graph::RelationshipId id) {
    require_own(id);
    graph::TypeId type = context().view().relationship(id).type;
    if (type == graph::kNoToken) return;  // deleted already
    unwrap(context().writer().delete_relationship(id));
    context().mark_deleted_relationship(id, type);
  }

  static constexpr size_t kMaxGathered = 1 << 16;

  const PlanDelete& delete_;
  TypeList all_types_;
  Neighbours neighbours_{context(), graph::Direction::kBoth};
  std::vector<EvaluatorPtr> expressions_;
  absl::btree_set<graph::NodeId> nodes_;
  std::vector<uint64_t> relationships_, ends_;
};

}  // namespace

OperatorPtr make_delete(Executor& executor, const PlanNode& plan) { return std::make_unique<Delete>(executor, plan); }

}  // namespace graft::cypher
