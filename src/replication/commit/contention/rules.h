#pragma once

// The rules that decide who waits and who runs again (ADR 0008). Each is logged at debug level when it applies, and
// the simulator's tests demand that each does.

#include <array>
#include <cstdint>
#include <string_view>

#include "env/trace.h"

namespace graft::replication {

enum class ContentionRule : uint8_t {
  kRefresh,
  kRepetition,
  kLapse,
  kBarrier,
  kBarrierLifted,
  kCyclePassed,
  kDeadlock,
  kWidening,
  kRetry,
  kIntent,
  kExemption,
  kGuessWaived,
};

inline constexpr auto kContentionRuleNames =
    std::to_array<std::string_view>({"refresh", "repetition", "lapse", "barrier", "barrier_lifted", "cycle_passed",
                                     "deadlock", "widening", "retry", "intent", "exemption", "guess_waived"});
static_assert(kContentionRuleNames.size() == static_cast<size_t>(ContentionRule::kGuessWaived) + 1);

inline constexpr std::string_view kContentionComponent = "contention";

inline void trace_rule(ContentionRule rule) {
  env::trace(env::TraceLevel::kDebug, kContentionComponent, "{}", kContentionRuleNames[static_cast<size_t>(rule)]);
}

}  // namespace graft::replication
