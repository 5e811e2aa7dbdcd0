#include "base/check.h"

#include <atomic>
#include <cstdio>
#include <cstdlib>

#include "base/failed_check.h"

namespace graft {
namespace {

std::atomic<const char*> failed_check_message{nullptr};
std::atomic<FailedCheckHandler> failed_check_handler{nullptr};

}  // namespace

void set_failed_check_handler(FailedCheckHandler handler) { failed_check_handler = handler; }

const char* failed_check() { return failed_check_message; }

void check_failed(const char* condition, const char* file, int line) {
  char message[512];  // this frame lasts until the process ends
  std::snprintf(message, sizeof message, "%s:%d: CHECK failed: %s", file, line, condition);
  if (const FailedCheckHandler handler = failed_check_handler) handler(file, message);
  failed_check_message = message;
  std::fprintf(stderr, "%s\n", message);
  std::fflush(stderr);
  std::abort();
}

}  // namespace graft
