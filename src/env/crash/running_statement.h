#pragma once

// Which statement each thread is working on, for the report of a fatal signal (posix/crash_report.h).

#include <cstdint>
#include <string_view>

namespace graft::env {

struct StatementIdentity {
  std::string_view text;     // without passwords; may be truncated
  uint64_t fingerprint = 0;  // see cypher/parser/fingerprint.h; 0: a crash is not attributed to the statement
  std::string_view user = {}, client = {};
  std::string_view database = {};  // empty: not known
};

// Marks this thread as working on a statement for the object's lifetime, at the cost of one atomic exchange. Only a
// thread's outermost mark counts, and that one has to end on the thread where it began: make it outside a fiber.
class RunningStatement {
 public:
  // The viewed strings must outlive this object.
  explicit RunningStatement(const StatementIdentity& identity);
  ~RunningStatement();
  RunningStatement(const RunningStatement&) = delete;
  RunningStatement& operator=(const RunningStatement&) = delete;

  bool is_outermost() const { return outermost_; }

  // Null if the calling thread has no mark. Async-signal-safe.
  static const StatementIdentity* current();

  // Replaces the thread's mark for the object's lifetime: by another thread's mark to help that thread, or by null to
  // run an unrelated task.
  class Override {
   public:
    explicit Override(const StatementIdentity* identity);
    ~Override();
    Override(const Override&) = delete;
    Override& operator=(const Override&) = delete;

   private:
    const StatementIdentity* const outer_;
  };

  // For a process that is about to die: calls `visit` for each marked thread, the calling one first. From here on a
  // thread that ends its mark blocks for ever, which keeps the texts valid. Async-signal-safe.
  using Visitor = void (*)(bool this_thread, std::string_view text);
  static void freeze_and_visit(Visitor visit);

  struct Slot;

 private:
  const StatementIdentity identity_;
  const bool outermost_;
};

}  // namespace graft::env
