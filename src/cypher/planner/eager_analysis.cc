#include "cypher/planner/eager_analysis.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/check.h"
#include "cypher/plan/operator_traits.h"
#include "cypher/plan/plan_writes.h"

namespace graft::cypher {
namespace {

// The slot in which a leaf returns each entity only once.
Slot found_once(const PlanNode& leaf) {
  switch (leaf.op) {
    case PlanOp::kAllNodesScan:
    case PlanOp::kNodeByLabelScan:
    case PlanOp::kUnionNodeByLabelsScan: return static_cast<const PlanNodeScan&>(leaf).node;
    case PlanOp::kNodeByIdSeek: return static_cast<const PlanIdSeek&>(leaf).entity;
    case PlanOp::kNodeIndexSeek:
    case PlanOp::kNodeIndexScan: return static_cast<const PlanIndexSeek&>(leaf).entity;
    case PlanOp::kRelationshipIndexSeek:
      return static_cast<const PlanIndexSeek&>(leaf).directed ? static_cast<const PlanIndexSeek&>(leaf).entity
                                                              : kNoSlot;
    case PlanOp::kRelationshipScan:
      return static_cast<const PlanRelationshipScan&>(leaf).directed
                 ? static_cast<const PlanRelationshipScan&>(leaf).relationship
                 : kNoSlot;
    default: return kNoSlot;
  }
}

bool gives_one_row(const PlanNode& leaf) {
  switch (leaf.op) {
    case PlanOp::kArgument:
    case PlanOp::kNodeCountFromCountStore:
    case PlanOp::kRelationshipCountFromCountStore: return true;
    case PlanOp::kNodeByIdSeek: return !static_cast<const PlanIdSeek&>(leaf).many;
    case PlanOp::kNodeIndexSeek:
      return static_cast<const PlanIndexSeek&>(leaf).unique &&
             asks_for_one_key(static_cast<const PlanIndexSeek&>(leaf));
    default: return false;
  }
}

// The slot in which the operator returns each entity only once, whatever its input.
Slot single_now(const PlanNode& op, bool from_one_row) {
  if (op.op == PlanOp::kMerge && from_one_row && static_cast<const PlanMerge&>(op).relationships.empty())
    return static_cast<const PlanMerge&>(op).nodes[0].node;
  if (op.op != PlanOp::kEagerAggregation || static_cast<const PlanAggregation&>(op).grouping.size() != 1)
    return kNoSlot;
  return static_cast<const PlanAggregation&>(op).grouping[0].slot;
}

bool keeps_one_row(const PlanNode& op, bool from_one_row, bool right_gives_one) {
  if (op.op == PlanOp::kEagerAggregation) return static_cast<const PlanAggregation&>(op).grouping.empty();
  return from_one_row && (has_trait(op, OperatorTraits::kNoRepeat) || (op.op == PlanOp::kApply && right_gives_one));
}

// Whether the operator has finished with the graph when it returns its first row.
bool ends_with_first_row(const PlanNode& op, bool from_one_row, bool gives_one) {
  const bool semi = op.op == PlanOp::kSemiApply || op.op == PlanOp::kAntiSemiApply;
  if (semi && static_cast<const PlanApply&>(op).once) return true;
  return from_one_row && (gives_one || op.op == PlanOp::kMerge);
}

bool commits_batches_itself(const PlanNode& op) { return op.op == PlanOp::kTransactionApply || calls_batches(op); }

bool follows_batches(const PlanNode& op) {
  for (const PlanNode* below = op.left; below != nullptr; below = below->left)
    if (commits_batches_itself(*below)) return true;
  return false;
}

constexpr const char* kUpdatesBefore = "reads must see all updates before them";

// Why the two may not run at the same time. Null: they may.
const char* why_apart(const GraphAccess& below, const GraphAccess& above) {
  if (sees(below.reads, above.writes)) return "reads must not see updates behind them";
  if (sees(above.reads, below.writes)) return kUpdatesBefore;
  return collide(below.writes, above.writes) ? "updates must follow one another" : nullptr;
}

// Inserts `op` as the new input of `above`.
void put_between(PlanNode* op, PlanNode* above) {
  op->left = above->left;
  op->available = op->left->available;
  op->estimated_rows = op->left->estimated_rows;
  op->depth = op->left->depth + 1;
  op->id = -1;  // not numbered yet
  above->left = op;
}

}  // namespace

void EagerAnalysis::run() {
  if (may_write(*plan_.root)) stream_of(plan_.root, kNoSlot);
}

std::unique_ptr<EagerAnalysis::Stream> EagerAnalysis::stream_of(PlanNode* top, Slot outer_entity) {
  std::vector<PlanNode*> chain;  // may be long: no recursion along it
  for (PlanNode* n = top; n != nullptr; n = n->left) chain.push_back(n);
  auto stream = std::make_unique<Stream>();
  start(*chain.back(), outer_entity, stream.get());
  for (size_t i = chain.size() - 1; i-- > 0;) {
    const std::unique_ptr<Stream> right = chain[i]->right ? stream_of(chain[i]->right, stream->entity) : nullptr;
    if (chain[i]->op == PlanOp::kSetProperties) put_set_on(static_cast<PlanSet*>(chain[i]), stream.get());
    else put_on(chain[i], right.get(), stream.get());
    chain[i]->depth = 1 + std::max(chain[i]->left != nullptr ? chain[i]->left->depth : 0,
                                   chain[i]->right != nullptr ? chain[i]->right->depth : 0);
  }
  return stream;
}

void EagerAnalysis::Stream::add_to_all(const OperatorAccess& access) {
  all.add(access.other);
  (entity_is_outer ? all_on_outer_entity : all).add(access.own);
}

void EagerAnalysis::start(const PlanNode& leaf, Slot outer_entity, Stream* s) {
  s->entity_is_outer = leaf.op == PlanOp::kArgument;
  s->entity = s->entity_is_outer ? outer_entity : found_once(leaf);
  s->entity_once = s->entity != kNoSlot;
  s->one_row = gives_one_row(leaf);
  const OperatorAccess access = access_.of(leaf, s->entity);
  s->add_to_all(access);
  if (has_trait(leaf, OperatorTraits::kDrains)) return;
  s->running.add(access.other);
  s->running_on_entity.add(access.own);
}

void EagerAnalysis::put_on(PlanNode* op, const Stream* right, Stream* s) {
  GRAFT_CHECK(op->left != nullptr && (op->right == nullptr) == (right == nullptr));
  if (has_trait(*op, OperatorTraits::kIndependent)) return put_join_on(op, *right, s);
  OperatorAccess access = access_.of(*op, s->entity);
  if (right != nullptr) {  // runs again for each row
    access.other.add(right->all);
    access.own.add(right->all_on_outer_entity);
  }
  keep_apart(op, access, s);
  s->add_to_all(access);
  note_running(*op, access, right, s);
}

// Records which operators are still running after this one has returned its first row.
void EagerAnalysis::note_running(const PlanNode& op, const OperatorAccess& access, const Stream* right, Stream* s) {
  const bool from_one_row = s->one_row;
  s->one_row = keeps_one_row(op, from_one_row, right != nullptr && right->one_row);
  s->in_batches |= commits_batches_itself(op);
  if (has_trait(op, OperatorTraits::kDrains)) {
    s->running = s->running_on_entity = {};
    s->in_batches = false;
  } else if (from_one_row && op.op == PlanOp::kApply) {  // the right side runs once
    s->running.add(right->running);
    s->running.add(right->running_on_entity);
  } else if (!ends_with_first_row(op, from_one_row, s->one_row)) {
    s->running.add(access.other);
    (s->entity_once ? s->running_on_entity : s->running).add(access.own);
  }
  s->entity_once &= has_trait(op, OperatorTraits::kNoRepeat);
  if (const Slot made_single = single_now(op, from_one_row); made_single != kNoSlot) {
    s->running.add(s->running_on_entity);
    s->running_on_entity = {};
    s->entity = made_single;
    s->entity_is_outer = false;
    s->entity_once = true;
  }
}

// The items of a SET take effect one after another, like clauses, unless their values are computed together. They share
// an operator as long as no value depends on what an earlier item changes for other rows.
void EagerAnalysis::put_set_on(PlanSet* set, Stream* s) {
  put_on(set, nullptr, s);
  if (s->one_row || set->items.size() < 2) return;
  OperatorAccess since_barrier;
  bool divided = false;
  std::vector<SetItem> items = std::move(set->items), ready;
  for (size_t i = 0; i < items.size();) {
    set->items.clear();
    set->items.push_back(std::move(items[i++]));
    while (i < items.size() && are_set_together(set->items[0], items[i])) set->items.push_back(std::move(items[i++]));
    const OperatorAccess access = access_.of(*set, s->entity);
    const GraphWrites &written = since_barrier.other.writes, &written_on_entity = since_barrier.own.writes;
    if (sees(access.other.reads, written) || sees(access.own.reads, written) ||
        sees(access.other.reads, written_on_entity)) {
      PlanSet* before = plan_.arena->make<PlanSet>(set->op);
      before->items = std::exchange(ready, {});
      put_between(before, set);
      add_barrier(set, kUpdatesBefore, s);
      since_barrier = {};
      divided = true;
    }
    since_barrier.other.add(access.other);
    since_barrier.own.add(access.own);
    ready.insert(ready.end(), std::make_move_iterator(set->items.begin()), std::make_move_iterator(set->items.end()));
  }
  set->items = std::move(ready);
  if (divided) note_running(*set, since_barrier, nullptr, s);
}

// Both sides start from the same argument.
void EagerAnalysis::put_join_on(PlanNode* op, const Stream& right, Stream* s) {
  const OperatorAccess access = access_.of(*op, kNoSlot);
  s->all.add(right.all);
  s->all.add(right.all_on_outer_entity);
  s->all.add(access.other);
  s->entity_once = s->one_row = false;
  if (op->op == PlanOp::kCartesianProduct) {  // the right side has ended when the left one begins
    if (may_write(*op->left)) s->running = s->running_on_entity = {};  // then left ends first, and both have ended
    return;
  }
  if (op->op == PlanOp::kUnion) {  // the right side has not begun when the left one returns its rows
    s->running.add(right.all);
    s->running.add(right.all_on_outer_entity);
    return;
  }
  keep_apart(op, access, s);
  s->running = right.running;
  s->running.add(right.running_on_entity);
  s->running.add(access.other);
  s->running_on_entity = {};
}

// Lets everything below the operator finish first if one could see the other's changes.
void EagerAnalysis::keep_apart(PlanNode* op, const OperatorAccess& access, Stream* s) {
  // What runs after earlier batches reads the version that they left, and the next batch lets that go.
  const bool still_reads = !s->running.reads.empty() || !s->running_on_entity.reads.empty();
  if (commits_batches_itself(*op) && (s->in_batches || (still_reads && follows_batches(*op))))
    return add_barrier(op, "batches must follow one another", s);
  if (op->op == PlanOp::kTransactionApply) {  // its input reads a version of its own
    if (sees(access.other.reads, s->running.writes) || sees(access.other.reads, s->running_on_entity.writes))
      add_barrier(op, kUpdatesBefore, s);
    return;
  }
  const char* reason = why_apart(s->running, access.other);
  if (reason == nullptr) reason = why_apart(s->running, access.own);
  if (reason == nullptr) reason = why_apart(s->running_on_entity, access.other);
  if (reason != nullptr) add_barrier(op, reason, s);
}

void EagerAnalysis::add_barrier(PlanNode* op, const char* reason, Stream* s) {
  PlanEager* barrier = plan_.arena->make<PlanEager>();
  barrier->reason = reason;
  put_between(barrier, op);
  s->running = s->running_on_entity = {};
  s->in_batches = false;
}

}  // namespace graft::cypher
