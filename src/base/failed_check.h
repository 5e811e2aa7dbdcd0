#pragma once

namespace graft {

// "file:line: CHECK failed: condition" of the GRAFT_CHECK that is aborting the process, or null. Async-signal-safe.
const char* failed_check();

}  // namespace graft
