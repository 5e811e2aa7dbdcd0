#pragma once

// Trace controls for main programs only.

namespace graft::env {

// Each line becomes a JSON object: time, level, component, message. Call before trace_setup.
void trace_as_json();

// Reports how many lines trace_limited has suppressed, and resets its limits. Call once a minute and at shutdown.
void trace_suppressed();

// Waits until queued lines are written, but only briefly for a blocked output. Call before the program ends.
void trace_flush();

}  // namespace graft::env
