#pragma once

// Counts the steps of long loops that know nothing of a statement's limits: planning it, and comparing, hashing and
// encoding nested values. Such a value may share its parts: 60 levels of [s, s] are 60 small lists in memory, but 2^60
// elements to traverse.

#include <cstddef>
#include <cstdint>
#include <utility>

namespace graft {

// The code that runs a statement on this thread opens a Scope. Its check is called every few thousand steps and ends
// the work by throwing, so call steps() only where an exception leaves nothing half done. Without a Scope steps() does
// nothing.
class WorkMeter {
 public:
  using Check = void (*)(void* owner);
  using Room = void (*)(void* owner, size_t bytes);

  static void steps(size_t n) {
    if ((left_ -= static_cast<int64_t>(n)) < 0) look();
  }

  // This thread's steps up to its last check. One call of steps() may bring far more than lie between two checks.
  static uint64_t checked_steps() { return checked_steps_; }

  static void check_at_next_step() { left_ = 0; }  // for long waits in code that must not throw

  // Call before a large allocation. Throws if the statement may not have that much memory.
  static void room_for(size_t bytes) {
    if (room_ != nullptr) room_(owner_, bytes);
  }

  class Scope {
   public:
    Scope(Check check, void* owner, Room room = nullptr)
        : check_(std::exchange(WorkMeter::check_, check)),
          room_(std::exchange(WorkMeter::room_, room)),
          owner_(std::exchange(WorkMeter::owner_, owner)),
          left_(std::exchange(WorkMeter::left_, kStepsPerCheck)) {}
    ~Scope() {
      WorkMeter::check_ = check_;
      WorkMeter::room_ = room_;
      WorkMeter::owner_ = owner_;
      WorkMeter::left_ = left_;
    }
    Scope(const Scope&) = delete;
    Scope& operator=(const Scope&) = delete;

   private:
    Check check_;  // the enclosing one
    Room room_;
    void* owner_;
    int64_t left_;
  };

 private:
  static constexpr int64_t kStepsPerCheck = 4096;
  static void look() {
    checked_steps_ += static_cast<uint64_t>(kStepsPerCheck - left_);
    left_ = kStepsPerCheck;
    if (check_ != nullptr) check_(owner_);
  }

  static inline constinit thread_local int64_t left_ = kStepsPerCheck;
  static inline constinit thread_local uint64_t checked_steps_ = 0;
  static inline constinit thread_local Check check_ = nullptr;
  static inline constinit thread_local Room room_ = nullptr;
  static inline constinit thread_local void* owner_ = nullptr;
};

}  // namespace graft
