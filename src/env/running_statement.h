#pragma once

// Which statement each thread is working on, for the report of a fatal signal (posix/crash_report.h).

#include <string_view>

namespace graft::env {

// Marks this thread as working on a statement for the object's lifetime, at the cost of one atomic exchange. Only a
// thread's outermost mark counts, and that one has to end on the thread where it began: make it outside a fiber.
class RunningStatement {
 public:
  // `text` must not contain passwords, and must outlive this object.
  explicit RunningStatement(std::string_view text);
  ~RunningStatement();
  RunningStatement(const RunningStatement&) = delete;
  RunningStatement& operator=(const RunningStatement&) = delete;

  // For a process that is about to die: calls `visit` for each marked thread, the calling one first. From here on a
  // thread that ends its mark blocks for ever, which keeps the texts valid. Async-signal-safe.
  using Visitor = void (*)(bool this_thread, std::string_view text);
  static void freeze_and_visit(Visitor visit);

  struct Slot;

 private:
  const std::string_view text_;
  Slot* slot_ = nullptr;  // null: not the outermost mark
};

}  // namespace graft::env
