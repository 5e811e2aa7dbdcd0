#pragma once

namespace graft {

// "file:line: CHECK failed: condition" of the GRAFT_CHECK that is aborting the process, or null. Async-signal-safe.
const char* failed_check();

// The handler sees each failed check first, and may throw. If the handler returns, the process aborts.
using FailedCheckHandler = void (*)(const char* file, const char* message);
void set_failed_check_handler(FailedCheckHandler handler);

}  // namespace graft
