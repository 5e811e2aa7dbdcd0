#include "env/crash/stack_trace.h"

#include <absl/debugging/symbolize.h>
#include <execinfo.h>

namespace graft::env {

std::string stack_trace() {
  constexpr int kMaxFrames = 24;
  void* frames[kMaxFrames];
  const int count = ::backtrace(frames, kMaxFrames);
  std::string text;
  for (int i = 1; i < count; ++i) {
    char name[256];
    // A return address may lie behind the end of the calling function.
    const bool named = absl::Symbolize(static_cast<char*>(frames[i]) - 1, name, sizeof name);
    text.append(text.empty() ? "" : " <- ").append(named ? name : "?");
  }
  return text;
}

}  // namespace graft::env
