#include "server/stall_watch.h"

#include <utility>

#include "base/check.h"
#include "env/duration_text.h"
#include "env/trace_limited.h"

namespace graft::server {
namespace {

constexpr env::Duration kStallProbeInterval = std::chrono::milliseconds(250);
constexpr env::Duration kProcessPauseLimit = std::chrono::milliseconds(500);

}  // namespace

void StallWatch::add(Role role) { probes_.push_back({std::move(role)}); }

void StallWatch::start() {
  watch_.post([this] { look(clock_.monotonic()); });
}

void StallWatch::look(env::Duration due) {
  GRAFT_CHECK(watch_.is_current());
  const env::Duration now = clock_.monotonic(), late = now - due;
  if (late > kProcessPauseLimit) {
    env::trace_limited(env::TraceLevel::kWarning, "server",
                       "this process did not run for {}: it was suspended, or the machine is overloaded or swaps",
                       env::duration_text(late));
  }
  for (Probe& probe : probes_) {
    if (probe.role.on_blocked) check_blocked(probe);
    if (!probe.sent) {
      probe.sent = now;
      const auto task = [this, &probe] { watch_.post([this, &probe] { came_back(probe); }); };
      probe.role.post_probe ? probe.role.post_probe(task) : probe.role.runner.post(task);
      continue;
    }
    *probe.sent += late;  // not the role's fault
    if (now - *probe.sent < kLimit) continue;
    probe.hangs = probe.role.on_hang && (probe.hangs || now - *probe.sent >= probe.role.patience());
    if (probe.hangs) probe.role.on_hang(true);
    const bool begins = !std::exchange(probe.reported, true);
    if (probe.role.on_stalled) {
      probe.role.on_stalled(begins);
    } else if (begins) {
      env::trace_limited(env::TraceLevel::kWarning, "server", "thread '{}' has been stalled for {}: {}",
                         probe.role.name, env::duration_text(now - *probe.sent), probe.role.effect);
    }
  }
  watch_.post_after(kStallProbeInterval, [this, now] { look(now + kStallProbeInterval); });
}

// Counts intervals, not clock time, so that a pause of the process does not count.
void StallWatch::check_blocked(Probe& probe) {
  const env::Duration before = std::exchange(probe.processor_time, probe.role.processor_time());
  const bool blocked = probe.sent && probe.processor_time == before;
  probe.blocked_for = blocked ? probe.blocked_for + kStallProbeInterval : env::Duration(0);
  if (probe.blocked_for >= kLimit) probe.role.on_blocked();
}

void StallWatch::came_back(Probe& probe) {
  const std::optional<env::Duration> sent = std::exchange(probe.sent, std::nullopt);
  if (std::exchange(probe.hangs, false)) probe.role.on_hang(false);
  if (!sent || !std::exchange(probe.reported, false) || probe.role.on_stalled) return;
  env::trace_limited(env::TraceLevel::kWarning, "server", "thread '{}' runs again after {}", probe.role.name,
                     env::duration_text(clock_.monotonic() - *sent));
}

}  // namespace graft::server
