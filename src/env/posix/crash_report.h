#pragma once

// On SIGSEGV, SIGBUS, SIGILL, SIGFPE, SIGTRAP or SIGABRT: writes the running statements (env/crash/running_statement.h)
// and the stack trace to the server log, and then lets the signal end the process, with a core dump if core dumps are
// enabled.

#include <string>
#include <string_view>

namespace graft::env {

struct CrashReportOptions {
  std::string program;   // name and version
  std::string log_file;  // the report is appended to this file, unless the path is empty
  bool terminal = true;  // also write the report to stderr
  bool json = false;     // write JSON lines, in the format of trace_as_json
};

// Call once, from the main thread.
void report_fatal_signals(CrashReportOptions options);

// Writes one line like those of a report. For a process that has no log writer, because it must not start threads.
void write_crash_line(const CrashReportOptions& options, std::string_view text);

// Gives the calling thread an alternate signal stack, so that a stack overflow in the thread or in one of its fibers
// can be reported. Call at the start of every thread.
void use_signal_stack();

}  // namespace graft::env
