#include "cypher/executor/scheduler.h"

#include <algorithm>
#include <utility>

#include "cypher/expression/data_error.h"
#include "env/memory_shortage.h"
#include "graph/read/read_set.h"

namespace graft::cypher {

Scheduler::Scheduler(Executor& executor, Method first, Method second) : executor_(executor) {
  contestants_[0].method = std::move(first);
  contestants_[1].method = std::move(second);
}

Scheduler::~Scheduler() {
  for (Contestant& contestant : contestants_) unwind(&contestant);
}

void Scheduler::start(const Turns& turns) {
  turns_ = turns;
  last_error_ = nullptr;
  is_estimate_refuted_ = false;
  for (Contestant& contestant : contestants_) {
    // A method that is in the middle of a step has lost. The caller has relied on the other one, if on any.
    if (contestant.fiber != nullptr || contestant.error != nullptr) abandon(&contestant);
    else if (contestant.has_begun) hold_reads_of(&contestant);
    contestant.work = 0;
    contestant.has_begun = contestant.is_out = false;
  }
}

size_t Scheduler::run() {
  for (;;) {
    const size_t first = turns_.first, second = 1 - first;
    const bool is_first_ahead = work_beyond_head_start(first) > work_beyond_head_start(second);
    const size_t method =
        contestants_[first].is_out || (is_first_ahead && !contestants_[second].is_out) ? second : first;
    bool has_completed = false;
    try {
      has_completed = take_turn(method);
    } catch (const QueryError& error) {
      if (contestants_[1 - method].is_out || !(is_data_error(error.code) || error.code == ErrorCode::kQueryMemory))
        throw;
      contestants_[method].is_out = true;
      last_error_ = std::current_exception();
    }
    if (has_completed && method == second && !std::exchange(is_estimate_refuted_, true))
      executor_.count_lost_work(contestants_[first].work);
    if (has_completed) return method;
    if (contestants_[method].is_out) withdraw(method);
    executor_.check_turn();  // this contest may be part of a method in another one
  }
}

void Scheduler::withdraw(size_t method) {
  if (contestants_[1 - method].is_out) std::rethrow_exception(last_error_);
  contestants_[method].is_out = true;
  abandon(&contestants_[method]);
  hold_reads_of(&contestants_[1 - method]);
}

// Only a plain read tells the executor when its rows leave. A write may commit, and another method may end, before
// that.
void Scheduler::rely_on(size_t method) {
  Contestant& contestant = contestants_[method];
  const QueryContext& context = executor_.context();
  if (contestant.reads == nullptr) return;
  const bool is_plain_read = executor_.has_own_context() && context.transaction() == nullptr &&
                             context.options().batches == nullptr && executor_.turn().fiber == nullptr;
  if (is_plain_read) executor_.hold_later(contestant.reads);
  else hold_reads_of(&contestant);
}

void Scheduler::count_at_least(size_t method, uint64_t work) {
  const Contestant& contestant = contestants_[method];
  executor_.add_effort(work - std::min(work, contestant.work + executor_.effort() - contestant.turn_began));
  executor_.check_turn();
}

uint64_t Scheduler::work_beyond_head_start(size_t method) const {
  const uint64_t work = contestants_[method].work;
  return method == turns_.first ? work - std::min(work, turns_.head_start) : work;
}

// Returns whether the method has completed its step.
bool Scheduler::take_turn(size_t method) {
  Contestant& contestant = contestants_[method];
  const bool has_rival = !contestants_[1 - method].is_out;
  const uint64_t allowed =
      (method == turns_.first ? turns_.head_start : 0) + work_beyond_head_start(1 - method) + turns_.length;
  const uint64_t end = has_rival ? executor_.effort() + allowed - std::min(allowed, contestant.work) : UINT64_MAX;
  const graph::ReadSet* const held = executor_.context().view().read_set();
  if (!std::exchange(contestant.has_begun, true)) {
    contestant.locals.resize(executor_.slot_count());
    if (held == nullptr) contestant.reads = nullptr;
    else if (contestant.reads == nullptr) contestant.reads = std::make_shared<graph::ReadSet>(held->branch());
    else *contestant.reads = held->branch();
  }
  if (contestant.fiber == nullptr) begin_step(&contestant);

  const OperatorTimer resumed(executor_, nullptr);
  const Executor::Turn outer = executor_.turn();
  executor_.turn() = {std::min(end, outer.end), contestant.fiber.get()};
  contestant.turn_began = executor_.effort();
  swap_state(&contestant, has_rival);
  contestant.fiber->resume();
  swap_state(&contestant, has_rival);
  contestant.work += executor_.effort() - contestant.turn_began;
  executor_.turn() = outer;

  if (!contestant.fiber->ended()) return false;
  contestant.fiber = nullptr;
  if (contestant.error != nullptr) std::rethrow_exception(contestant.error);
  return true;
}

void Scheduler::begin_step(Contestant* contestant) {
  contestant->fiber = std::make_unique<env::Fiber>([contestant](env::Fiber&) {
    const env::Expendable expendable;
    try {
      contestant->method.step();
    } catch (const env::Fiber::Unwind&) {
      throw;
    } catch (...) {
      contestant->error = std::current_exception();
    }
  });
}

// Operators and cursors keep pointers to the local variables and to the read set, so their contents are exchanged.
void Scheduler::swap_state(Contestant* contestant, bool with_reads) {
  QueryContext& context = executor_.context();
  std::swap_ranges(contestant->locals.begin(), contestant->locals.end(), executor_.locals());
  std::swap(contestant->portion, context.portion());
  if (!with_reads || contestant->reads == nullptr) return;
  std::swap(*contestant->reads, *context.view().read_set());
  context.property_cache().clear();
}

void Scheduler::abandon(Contestant* contestant) {
  unwind(contestant);
  contestant->error = nullptr;
  if (contestant->reads != nullptr) *contestant->reads = {};
  if (std::exchange(contestant->has_begun, false)) contestant->method.abandon();
}

void Scheduler::unwind(Contestant* contestant) {
  if (contestant->fiber == nullptr) return;
  const OperatorTimer resumed(executor_, nullptr);
  const QueryContext::Portion outer = executor_.context().portion();
  contestant->fiber = nullptr;
  contestant->portion = {};
  executor_.context().portion() = outer;
}

void Scheduler::hold_reads_of(Contestant* contestant) {
  graph::ReadSet* const held = executor_.context().view().read_set();
  if (contestant->reads != nullptr && held != nullptr) held->adopt(std::exchange(*contestant->reads, held->branch()));
}

}  // namespace graft::cypher
