#include "cypher/executor/executor.h"
#include "cypher/executor/operators.h"
#include "cypher/executor/parallel/morsels.h"
#include "cypher/executor/relationship_rows.h"
#include "cypher/executor/seek/entity_finder.h"
#include "cypher/functions/entities.h"

namespace graft::cypher {

namespace {

// Candidates with their ends.
class CandidateRelationships final : public graph::RelationshipCursor {
 public:
  CandidateRelationships(const graph::GraphView& view, std::span<const uint64_t> ids) : view_(view), rest_(ids) {}
  size_t next(std::span<Item> out) override {
    size_t n = 0;
    for (; n < out.size() && !rest_.empty(); rest_ = rest_.subspan(1)) {
      const graph::RelationshipRecord record = view_.relationship(rest_[0]);
      if (record.type != graph::kNoToken) out[n++] = {rest_[0], record.start, record.end};
    }
    return n;
  }

 private:
  const graph::GraphView& view_;
  std::span<const uint64_t> rest_;
};

class RelationshipScan final : public Operator {
 public:
  RelationshipScan(Executor& executor, const PlanNode& plan)
      : Operator(executor, plan),
        scan_(plan.as<PlanRelationshipScan>()),
        out_(make_batch()),
        keep_(slots_but({scan_.relationship, scan_.from, scan_.to})),
        rows_(if_available(scan_.relationship), if_available(scan_.from), if_available(scan_.to), scan_.directed),
        finder_(EntityFinder::make(context(), &executor, plan.lookup, graph::EntityKind::kRelationship)) {
    for (const Token& type : scan_.types) types_.emplace_back(LateToken::kType, type.name, type.id);
  }

 private:
  Slot if_available(Slot slot) const { return std::ranges::count(scan_.available, slot) > 0 ? slot : kNoSlot; }

  void start() override {
    growth_.reset(argument());
    position_ = 0;
    cursor_ = nullptr;
  }

  Batch* next() override {
    while (cursor_ != nullptr || open_next_cursor()) {
      items_.resize(growth_.next());
      size_t n = cursor_->next(items_);
      if (n == 0) {
        cursor_ = nullptr;
        continue;
      }
      hit(n);
      rows_.begin(&out_);
      rows_.add_all(std::span(items_).first(n));
      out_.append_repeated(*argument().batch, argument().row, rows_.rows(), keep_);
      return &out_;
    }
    return nullptr;
  }

  // False: the scan has to read its own type.
  bool open_by_key() {
    if (const std::vector<uint64_t>* found = finder_->find(argument_frame(), EntityFinder::kWholeScan)) {
      cursor_ = std::make_unique<CandidateRelationships>(context().view(), *found);
    } else if (types_.empty()) {
      cursor_ = open_cursor(finder_->rarest_name());
    }
    executor_.tally(plan_node_, finder_->tabled(), 0);
    if (cursor_ != nullptr) position_ = 1;
    return cursor_ != nullptr;
  }

  bool open_next_cursor() {
    if (finder_ != nullptr && argument().morsel == nullptr && position_ == 0 && open_by_key()) return true;
    if (types_.empty()) {
      if (position_++ > 0) return false;
      cursor_ = open_cursor(graph::kNoToken);
      return true;
    }
    while (position_ < types_.size()) {
      graph::TypeId type = types_[position_++].find(context());
      if (type == graph::kNoToken) continue;
      cursor_ = open_cursor(type);
      return true;
    }
    return false;
  }

  std::unique_ptr<graph::RelationshipCursor> open_cursor(graph::TypeId type) {
    const graph::GraphView& view = context().view();
    const graph::IdRange ids = argument().morsel == nullptr ? graph::IdRange() : argument().morsel->ids;
    return type == graph::kNoToken ? view.scan_relationships(ids) : view.scan_relationships(type, ids);
  }

  const PlanRelationshipScan& scan_;
  Batch out_;
  std::vector<Slot> keep_;
  RelationshipRows rows_;
  std::unique_ptr<EntityFinder> finder_;  // null: there is no key; else at most one type
  std::vector<LateToken> types_;
  size_t position_ = 0;
  std::unique_ptr<graph::RelationshipCursor> cursor_;
  std::vector<graph::RelationshipCursor::Item> items_;
  BatchGrowth growth_;
};

}  // namespace

OperatorPtr make_relationship_scan(Executor& executor, const PlanNode& plan) {
  return std::make_unique<RelationshipScan>(executor, plan);
}

}  // namespace graft::cypher
