// The ends of a bound relationship, or of a bound list of relationships: set, or compared with bound nodes.

#include "cypher/executor/executor.h"
#include "cypher/executor/operators.h"
#include "cypher/functions/foreign_entities.h"
#include "cypher/search/neighbours.h"

namespace graft::cypher {

using graph::Direction;
using graph::NodeId;
using graph::Value;
using graph::ValueType;

namespace {

class ProjectEndpoints final : public Operator {
 public:
  ProjectEndpoints(Executor& executor, const PlanNode& plan)
      : Operator(executor, plan),
        project_(plan.as<PlanProjectEndpoints>()),
        to_bound_(project_.from == project_.to ? project_.from_bound : project_.to_bound),
        out_(make_batch()),
        types_(project_.types) {
    std::vector<Slot> own;
    if (!project_.from_bound) own.push_back(project_.from);
    if (!to_bound_) own.push_back(project_.to);
    keep_ = slots_but(own);
  }

 private:
  void start() override {
    left().open(argument());
    in_ = nullptr;
    all_nodes_ = nullptr;
  }

  Batch* next() override {
    while (true) {
      if (in_ == nullptr) {
        in_ = left().pull();
        if (in_ == nullptr) return nullptr;
        has_types_ = types_.resolve(context());
        position_ = 0;
      }
      fill();
      if (out_.size > 0) return &out_;
    }
  }

  void fill() {
    out_.clear_all();
    sources_.clear();
    const auto rows = in_->rows();
    while (position_ < rows.size() && sources_.size() < kBatchRows) {
      context().tick();
      project_.var_length ? add_list(*in_, rows[position_]) : add_single(*in_, rows[position_]);
      if (all_nodes_ == nullptr) ++position_;
    }
    out_.append(*in_, sources_, keep_);
    if (position_ == rows.size()) in_ = nullptr;
  }

  bool has_type(graph::TypeId type) const {
    if (!has_types_) return false;
    return types_.ids().empty() || std::find(types_.ids().begin(), types_.ids().end(), type) != types_.ids().end();
  }

  void add_single(const Batch& batch, uint32_t row) {
    graph::RelationshipId id = batch.column(project_.relationship).relationship(row);
    if (id == graph::kNoId) return;
    graph::RelationshipRecord record = context().view().relationship(id);
    if (record.type == graph::kNoToken || !has_type(record.type)) return;
    if (project_.direction != Direction::kIncoming) emit(batch, row, record.start, record.end);
    if (project_.direction == Direction::kIncoming ||
        (project_.direction == Direction::kBoth && record.start != record.end)) {
      emit(batch, row, record.end, record.start);
    }
  }

  void add_list(const Batch& batch, uint32_t row) {
    Value list = batch.column(project_.relationship).get(row);
    if (list.is_null()) return;
    if (list.type() != ValueType::kList) throw_type("List<Relationship>", list);
    const graph::List& items = list.as_list();
    if (items.size() < project_.min || (project_.max.has_value() && items.size() > *project_.max)) return;
    if (items.empty()) return add_empty(batch, row);
    std::vector<graph::RelationshipRecord> records;
    for (const Value& item : items) {
      if (item.is_null()) return;
      if (item.type() != ValueType::kRelationship) throw_type("Relationship", item);
      require_own(item.word());
      records.push_back(context().view().relationship(item.as_relationship()));
      if (records.back().type == graph::kNoToken || !has_type(records.back().type)) return;
    }
    NodeId first_end = walk(records, records[0].start), second_end = walk(records, records[0].end);
    if (first_end != graph::kNoId) emit(batch, row, records[0].start, first_end);
    if (second_end != graph::kNoId && records[0].start != records[0].end) emit(batch, row, records[0].end, second_end);
  }

  // An empty list leads from any node to itself. Unless an end is bound, each call adds the next few of them.
  void add_empty(const Batch& batch, uint32_t row) {
    if (project_.from_bound || to_bound_) {
      const NodeId node = batch.column(project_.from_bound ? project_.from : project_.to).node(row);
      if (node != graph::kNoId) emit(batch, row, node, node);
      return;
    }
    if (all_nodes_ == nullptr) all_nodes_ = context().view().scan_nodes(graph::IdRange());
    std::vector<uint64_t> nodes(kBatchRows - sources_.size());
    nodes.resize(all_nodes_->next(nodes));
    hit(nodes.size());
    for (NodeId node : nodes) emit(batch, row, node, node);
    if (nodes.empty()) all_nodes_ = nullptr;
  }

  // The node to which the relationships lead from `at` in the pattern's direction. kNoId: they are not connected that
  // way.
  NodeId walk(const std::vector<graph::RelationshipRecord>& records, NodeId at) const {
    for (const graph::RelationshipRecord& r : records) {
      bool forwards = project_.direction != Direction::kIncoming && r.start == at;
      bool backwards = project_.direction != Direction::kOutgoing && r.end == at;
      if (!forwards && !backwards) return graph::kNoId;
      at = forwards ? r.end : r.start;
    }
    return at;
  }

  void emit(const Batch& batch, uint32_t row, NodeId from, NodeId to) {
    if (project_.from_bound && batch.column(project_.from).node(row) != from) return;
    if (to_bound_ && batch.column(project_.to).node(row) != to) return;
    if (!project_.from_bound && project_.from == project_.to && from != to) return;
    auto at = static_cast<uint32_t>(sources_.size());
    if (!project_.from_bound) out_.column(project_.from).set(at, Value::node(from));
    if (!to_bound_) out_.column(project_.to).set(at, Value::node(to));
    sources_.push_back(row);
  }

  const PlanProjectEndpoints& project_;
  const bool to_bound_;
  Batch out_;
  std::vector<Slot> keep_;
  TypeList types_;
  bool has_types_ = false;
  Batch* in_ = nullptr;
  uint32_t position_ = 0;
  std::unique_ptr<graph::NodeCursor> all_nodes_;  // not null: the row at position_ has more to give
  std::vector<uint32_t> sources_;
};

}  // namespace

OperatorPtr make_project_endpoints(Executor& executor, const PlanNode& plan) {
  return std::make_unique<ProjectEndpoints>(executor, plan);
}

}  // namespace graft::cypher
