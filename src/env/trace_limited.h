#pragma once

#include <string_view>
#include <utility>

#include "env/trace.h"

namespace graft::env {

// Lines of the same `kind` share a limit.
void trace_line_limited(TraceLevel level, std::string_view component, std::string_view kind, std::string_view text);

// A rate-limited trace, for events that a client or a fault can cause repeatedly: at most ten lines a minute per
// format. The rest are counted and summarized in one line.
template <class... A>
void trace_limited(TraceLevel level, std::string_view component, fmt::format_string<A...> format, A&&... args) {
  if (!trace_enabled(level)) return;
  const fmt::string_view kind = format;
  trace_line_limited(level, component, {kind.data(), kind.size()}, fmt::format(format, std::forward<A>(args)...));
}

}  // namespace graft::env
