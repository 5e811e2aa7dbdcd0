#include "cypher/planner/eager_analysis.h"

#include <absl/container/flat_hash_map.h>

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
    case PlanOp::kUnionNodeByLabelsScan: return leaf.as<PlanNodeScan>().node;
    case PlanOp::kNodeByIdSeek: return leaf.as<PlanIdSeek>().entity;
    case PlanOp::kNodeIndexSeek:
    case PlanOp::kNodeIndexScan: return leaf.as<PlanIndexSeek>().entity;
    case PlanOp::kRelationshipIndexSeek:
      return leaf.as<PlanIndexSeek>().directed ? leaf.as<PlanIndexSeek>().entity : kNoSlot;
    case PlanOp::kRelationshipScan:
      return leaf.as<PlanRelationshipScan>().directed ? leaf.as<PlanRelationshipScan>().relationship : kNoSlot;
    default: return kNoSlot;
  }
}

bool gives_one_row(const PlanNode& leaf) {
  switch (leaf.op) {
    case PlanOp::kArgument:
    case PlanOp::kNodeCountFromCountStore:
    case PlanOp::kRelationshipCountFromCountStore: return true;
    case PlanOp::kNodeByIdSeek: return !leaf.as<PlanIdSeek>().many;
    case PlanOp::kNodeIndexSeek: return leaf.as<PlanIndexSeek>().unique && asks_for_one_key(leaf.as<PlanIndexSeek>());
    default: return false;
  }
}

// The slot in which the operator returns each entity only once, whatever its input.
Slot single_now(const PlanNode& op, bool from_one_row) {
  if (op.op == PlanOp::kMerge && from_one_row && op.as<PlanMerge>().relationships.empty())
    return op.as<PlanMerge>().nodes[0].node;
  if (op.op != PlanOp::kEagerAggregation || op.as<PlanAggregation>().grouping.size() != 1) return kNoSlot;
  return op.as<PlanAggregation>().grouping[0].slot;
}

bool keeps_one_row(const PlanNode& op, bool from_one_row, bool right_gives_one) {
  if (op.op == PlanOp::kEagerAggregation) return op.as<PlanAggregation>().grouping.empty();
  return from_one_row && (has_trait(op, OperatorTraits::kNoRepeat) || (op.op == PlanOp::kApply && right_gives_one));
}

// Whether the operator has finished with the graph when it returns its first row.
bool ends_with_first_row(const PlanNode& op, bool from_one_row, bool gives_one) {
  const bool semi = op.op == PlanOp::kSemiApply || op.op == PlanOp::kAntiSemiApply;
  if (semi && op.as<PlanApply>().once) return true;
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

// Whether every batch of the operator has one row.
bool returns_single_rows(const PlanNode* op) {
  while (has_trait(*op, OperatorTraits::kNoRepeat) && has_trait(*op, OperatorTraits::kPerRow)) op = op->left;
  return op->op == PlanOp::kRowByRow || op->op == PlanOp::kArgument;
}

bool overwrites(const OperatorAccess& above, const GraphAccess& below, const GraphAccess& below_on_entity) {
  return overwrite_each_other(below.writes, above.other.writes) ||
         overwrite_each_other(below.writes, above.own.writes) ||
         overwrite_each_other(below_on_entity.writes, above.other.writes);
}

bool may_be_overwritten(const GraphAccess& access) { return overwrite_each_other(access.writes, access.writes); }

// Divides the items of a SET into those that take effect together.
std::vector<std::vector<SetItem>> steps_of_set(const std::vector<SetItem>& items) {
  std::vector<std::vector<SetItem>> steps;
  for (const SetItem& item : items) {
    if (steps.empty() || !are_set_together(steps.back()[0], item)) steps.emplace_back();
    steps.back().push_back(item);
  }
  return steps;
}

// Whether an update of the plan may overwrite another one, or one in *seen. Adds the updates to *seen.
bool has_competing_updates(const PlanNode* plan, AccessReader* reader, GraphWrites* seen) {
  const auto competes = [&](const PlanNode& update) {
    const GraphWrites writes = reader->of(update, kNoSlot).other.with_procedures().writes;
    const bool overwritten = overwrite_each_other(writes, *seen);
    seen->add(writes);
    return overwritten;
  };
  for (const PlanNode* op = plan; op != nullptr; op = op->left) {
    if (has_competing_updates(op->right, reader, seen)) return true;
    if ((op->op == PlanOp::kRemove || op->op == PlanOp::kMerge || is_row_procedure(*op)) && competes(*op)) return true;
    if (op->op != PlanOp::kSetProperties) continue;
    PlanSet step(op->op);
    for (std::vector<SetItem>& items : steps_of_set(op->as<PlanSet>().items)) {
      step.items = std::move(items);
      if (competes(step)) return true;
    }
  }
  return false;
}

bool calls_row_procedure(const PlanNode& op) {
  for (const PlanNode* inner = op.right; inner != nullptr; inner = inner->left)
    if (calls_row_procedure(*inner)) return true;
  return is_row_procedure(op);
}

bool is_update(const PlanNode& op) {
  return has_own_side_effects(op) || (op.right != nullptr && has_side_effects(*op.right));
}

// Whether the operator can finish with the graph for one input row before it returns the first result of that row.
bool fits_in_sequence(const PlanNode& op) {
  return is_row_procedure(op) || op.op == PlanOp::kApply || op.op == PlanOp::kUnwind ||
         (op.before_procedure && (op.op == PlanOp::kSemiApply || op.op == PlanOp::kAntiSemiApply)) ||
         (has_trait(op, OperatorTraits::kPerRow) &&
          has_trait(op, OperatorTraits::kSideEffects | OperatorTraits::kRowsOnly));
}

// Maps the first operator of each sequence to its last update. `chain` lists the operators from the top down.
absl::flat_hash_map<const PlanNode*, const PlanNode*> find_sequences(const std::vector<PlanNode*>& chain) {
  absl::flat_hash_map<const PlanNode*, const PlanNode*> sequences;
  const PlanNode *first = nullptr, *last = nullptr;
  bool has_procedure = false;
  for (const PlanNode* op : chain) {
    if (!fits_in_sequence(*op)) {  // always true of the leaf
      if (std::exchange(has_procedure, false) && first != last) sequences[first] = last;
      first = last = nullptr;
    } else if (is_update(*op)) {
      first = op;
      if (last == nullptr) last = op;
      has_procedure = has_procedure || calls_row_procedure(*op);
    } else if (has_procedure && op->before_procedure && op->op != PlanOp::kUnwind) {
      first = op;
    }
  }
  return sequences;
}

// Inserts `op` as the new input of `above`.
void put_between(PlanNode* op, PlanNode* above, PlanLink PlanNode::* side = &PlanNode::left) {
  op->left = above->*side;
  op->available = op->left->available;
  op->estimated_rows = op->left->estimated_rows;
  op->depth = op->left->depth + 1;
  op->id = -1;  // not numbered yet
  above->*side = op;
}

}  // namespace

void EagerAnalysis::run() {
  // Barriers decide which of two competing updates wins, so such a plan also needs Neo4j's unnecessary barriers.
  if (GraphWrites seen; has_competing_updates(plan_.root, &access_, &seen)) access_.assume_entities_in_values();
  stream_of(plan_.root, kNoSlot);
}

std::unique_ptr<EagerAnalysis::Stream> EagerAnalysis::stream_of(PlanNode* top, Slot outer_entity) {
  std::vector<PlanNode*> chain;  // may be long: no recursion along it
  for (PlanNode* n = top; n != nullptr; n = n->left) chain.push_back(n);
  auto stream = std::make_unique<Stream>();
  start(*chain.back(), outer_entity, stream.get());
  const auto sequences = find_sequences(chain);
  const PlanNode *sequence_input = nullptr, *sequence_end = nullptr;
  for (size_t i = chain.size() - 1; i-- > 0;) {
    if (const auto found = sequences.find(chain[i]); found != sequences.end()) {
      sequence_input = chain[i]->left;
      sequence_end = found->second;
      begin_sequence(chain[i], stream.get());
    }
    const std::unique_ptr<Stream> right = chain[i]->right ? stream_of(chain[i]->right, stream->entity) : nullptr;
    if (chain[i]->op == PlanOp::kSetProperties) put_set_on(&chain[i]->as<PlanSet>(), stream.get());
    else put_on(chain[i], right.get(), stream.get());
    if (chain[i] == sequence_end) end_sequence(chain[i], sequence_input, stream.get());
    if (!may_be_overwritten(stream->running) && !may_be_overwritten(stream->running_on_entity))
      stream->batched_update = nullptr;
    else if (stream->batched_update == nullptr) stream->batched_update = chain[i];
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
  if (has_trait(*op, OperatorTraits::kIndependent)) {
    GRAFT_CHECK(right != nullptr);
    return put_join_on(op, *right, s);
  }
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
// an operator, which applies them row by row, as long as they need no barrier between them.
void EagerAnalysis::put_set_on(PlanSet* set, Stream* s) {
  std::vector<SetItem> ready;
  for (std::vector<SetItem>& step : steps_of_set(set->items)) {
    set->items = std::move(step);
    if (!ready.empty() && barrier_reason(access_.of(*set, s->entity), *s) != nullptr) {
      PlanSet* before = plan_.arena->make<PlanSet>(set->op);
      before->items = std::exchange(ready, {});
      put_between(before, set);
    }
    put_on(set, nullptr, s);
    ready.insert(ready.end(), std::make_move_iterator(set->items.begin()), std::make_move_iterator(set->items.end()));
  }
  set->items = std::move(ready);
}

// Both sides start from the same argument.
void EagerAnalysis::put_join_on(PlanNode* op, const Stream& right, Stream* s) {
  const OperatorAccess access = access_.of(*op, kNoSlot);
  s->all.add(right.all);
  s->all.add(right.all_on_outer_entity);
  s->all.add(access.other);
  s->entity_once = s->one_row = false;
  if (op->op == PlanOp::kCartesianProduct) {  // the right side has ended when the left one begins
    if (has_side_effects(*op->left))
      s->running = s->running_on_entity = {};  // then left ends first, and both have ended
    return;
  }
  if (op->op == PlanOp::kUnion ||
      op->op == PlanOp::kFallback) {  // the right side has not ended when the left one returns its rows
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
  const bool still_reads = !s->running.with_procedures().reads.empty() || !s->running_on_entity.reads.empty();
  if (commits_batches_itself(*op) && (s->in_batches || (still_reads && follows_batches(*op))))
    return add_barrier(op, "batches must follow one another", s);
  if (op->op == PlanOp::kTransactionApply) {  // its input reads a version of its own
    const GraphReads& reads = access.other.with_procedures().reads;
    if (sees(reads, s->running.with_procedures().writes) || sees(reads, s->running_on_entity.writes))
      add_barrier(op, kUpdatesBefore, s);
    return;
  }
  if (const char* reason = barrier_reason(access, *s)) return add_barrier(op, reason, s);
  if (s->batched_update != nullptr && overwrites(access, s->running, s->running_on_entity))
    run_row_by_row(op->left, std::exchange(s->batched_update, nullptr));
}

const char* EagerAnalysis::barrier_reason(const OperatorAccess& access, const Stream& s) {
  const GraphAccess& running = s.in_sequence ? s.running : s.running.with_procedures();
  const GraphAccess& other = s.in_sequence ? access.other : access.other.with_procedures();
  const char* reason = why_apart(running, other);
  if (reason == nullptr) reason = why_apart(running, access.own);
  if (reason == nullptr) reason = why_apart(s.running_on_entity, other);
  if (reason == nullptr && s.in_batches && overwrites(access, s.running, s.running_on_entity))
    reason = "updates must follow the batches before them";
  return reason;
}

// Keeps the running updates from `top` down to `lowest` (null: all) from getting ahead of the row that they pass on.
void EagerAnalysis::run_row_by_row(PlanNode* top, const PlanNode* lowest) {
  std::vector<PlanNode*> updates;
  for (PlanNode* op = top; op->left != nullptr && !has_trait(*op, OperatorTraits::kDrains); op = op->left) {
    if (has_own_side_effects(*op)) updates.push_back(op);
    else if (op->right != nullptr) run_row_by_row(op->right, nullptr);
    if (op->op == PlanOp::kUnion) lowest = nullptr;
    if (op == lowest) break;
  }
  for (; !updates.empty(); updates.pop_back()) feed_single_rows(updates.back());
}

void EagerAnalysis::feed_single_rows(PlanNode* op) {
  // Merge gathers the results of several batches unless a RowByRow is directly below it.
  if (op->op == PlanOp::kMerge ? op->left->op != PlanOp::kRowByRow : !returns_single_rows(op->left))
    put_between(plan_.arena->make<PlanNode>(PlanOp::kRowByRow), op);
}

void EagerAnalysis::begin_sequence(PlanNode* first, Stream* s) {
  OperatorAccess call;
  call.other.calls_procedure = true;
  if (const char* reason = barrier_reason(call, *s)) add_barrier(first, reason, s);
  s->in_sequence = true;
}

// Lets each operator above `input` take one row at a time, and finish with the graph before it passes that row on.
void EagerAnalysis::end_sequence(PlanNode* last, const PlanNode* input, Stream* s) {
  s->in_sequence = false;
  std::vector<PlanNode*> members;
  for (PlanNode* op = last; op != input; op = op->left)
    if (fits_in_sequence(*op)) members.push_back(op);
  for (; !members.empty(); members.pop_back()) {
    PlanNode* op = members.back();
    feed_single_rows(op);
    if (op->op != PlanOp::kApply) continue;
    PlanEager* barrier = plan_.arena->make<PlanEager>();
    barrier->reason = "a procedure may change what the subquery reads";
    put_between(barrier, op, &PlanNode::right);
  }
}

void EagerAnalysis::add_barrier(PlanNode* op, const char* reason, Stream* s) {
  PlanEager* barrier = plan_.arena->make<PlanEager>();
  barrier->reason = reason;
  put_between(barrier, op);
  s->batched_update = nullptr;
  s->running = s->running_on_entity = {};
  s->in_batches = false;
}

}  // namespace graft::cypher
