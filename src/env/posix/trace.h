#pragma once

// Trace controls for main programs only.

#include <string>

#include "env/trace.h"

namespace graft::env {

// Each line becomes a JSON object: time, level, component, message. Call before trace_setup.
void trace_as_json();

// From now on a fatal signal is reported where the trace goes (crash_report.h). Call after trace_setup.
void trace_fatal_signals(std::string program, const TraceOptions& options);

// Reports how many lines trace_limited has suppressed, and resets its limits. Call once a minute and at shutdown.
void trace_suppressed();

// Waits until queued lines are written, but only briefly for a blocked output. Call before the program ends.
void trace_flush();

}  // namespace graft::env
