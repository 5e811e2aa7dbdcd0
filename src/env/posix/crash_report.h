#pragma once

// On SIGSEGV, SIGBUS, SIGILL, SIGFPE, SIGTRAP or SIGABRT: writes the running statements (env/running_statement.h) and
// the stack trace to the server log, and then lets the signal end the process, with a core file where those are on.

#include <string>

namespace graft::env {

struct CrashReportOptions {
  std::string program;   // name and version
  std::string log_file;  // appended to; empty: none
  bool terminal = true;  // also to stderr
  bool json = false;     // lines as with trace_as_json
};

// Call once, from the main thread.
void report_fatal_signals(CrashReportOptions options);

// Gives the calling thread a stack for the signal handler, without which an overflow of its own stack, or of a fiber's
// that it runs, cannot be reported. Call at the start of every thread.
void use_signal_stack();

}  // namespace graft::env
