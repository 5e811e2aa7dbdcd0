#pragma once

// Lets two methods that lead to the same answer take turns, so that the total work is a small multiple of the better
// method's, whatever the estimates say. The expected winner goes first, and the other method is not opened until the
// head start is used up. From then on both get equal shares of Executor::effort().
//
// A method is a step that runs on a fiber of its own, and is suspended in Executor::check_turn() when its turn is over.
// Each method has its own local variables, and its own reads: a transaction holds only those of the winner.

#include <array>
#include <exception>
#include <functional>
#include <memory>
#include <vector>

#include "cypher/executor/executor.h"
#include "env/fiber.h"

namespace graft::cypher {

class Scheduler {
 public:
  struct Method {
    std::function<void()> step;  // only reads the graph
    // Drops the operators of a method that has lost. They may have stopped half-way, and hold data that does not count
    // as read.
    std::function<void()> abandon;
  };

  // Declare it after all that the methods use, because its destructor unwinds their steps.
  Scheduler(Executor& executor, Method first, Method second);
  ~Scheduler();

  // Begins a new contest.
  void start(const Turns& turns);
  // Returns the first method that completes a step. A method that fails on the data, or lacks memory, is withdrawn. Its
  // error counts only if the other method is out too.
  size_t run();
  // The method cannot lead to the answer, or need not. The other one has won, or else its error is thrown.
  void withdraw(size_t method);
  void declare_winner(size_t method) { withdraw(1 - method); }
  // Call if the caller passes on results of a method that has not won yet. They may be all that is asked for, so the
  // method's reads count unless it is withdrawn in time.
  void rely_on(size_t method);
  // For a running step: the method has done at least this much work since start(), and its turn may end here.
  void count_at_least(size_t method, uint64_t work);

 private:
  struct Contestant {
    Method method;
    std::unique_ptr<env::Fiber> fiber;  // of the step that is under way
    std::exception_ptr error;           // of that step
    uint64_t work = 0;                  // before the present turn
    uint64_t turn_began = 0;            // by Executor::effort()
    bool has_begun = false, is_out = false;
    std::vector<graph::Value> locals;
    QueryContext::Portion portion;
    std::shared_ptr<graph::ReadSet> reads;  // null unless a transaction records them
  };

  uint64_t work_beyond_head_start(size_t method) const;
  bool take_turn(size_t method);
  void begin_step(Contestant* contestant);
  void swap_state(Contestant* contestant, bool with_reads);
  void abandon(Contestant* contestant);
  void unwind(Contestant* contestant);
  void hold_reads_of(Contestant* contestant);

  Executor& executor_;
  Turns turns_;
  bool is_estimate_refuted_ = false;  // the other method has completed a step before the expected winner
  std::exception_ptr last_error_;     // of a method that run() has withdrawn
  std::array<Contestant, 2> contestants_;
};

}  // namespace graft::cypher
