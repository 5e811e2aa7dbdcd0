#pragma once

// Trace controls for main programs only.

#include <string>

#include "env/posix/crash_report.h"
#include "env/trace.h"

namespace graft::env {

// Each line becomes a JSON object: time, level, component, message. Call before trace_setup.
void trace_as_json();

// Options that send a crash report where the trace goes. Call after trace_as_json.
CrashReportOptions crash_report_options(std::string program, const TraceOptions& options);

// Reports how many lines trace_limited has suppressed, and resets its limits. Call once a minute and at shutdown.
void trace_suppressed();

// Waits until queued lines are written, but only briefly for a blocked output. Call before the program ends.
void trace_flush();

}  // namespace graft::env
