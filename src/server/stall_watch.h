#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "env/clock.h"
#include "env/task_runner.h"

namespace graft::server {

// Traces stalls of roles and pauses of the whole process. A role is stalled when it takes no tasks, and blocked when it
// uses no processor time either, as in a page fault on a hanging disk. Stop the runners before destroying this object.
class StallWatch {
 public:
  static constexpr env::Duration kLimit = std::chrono::seconds(2);

  struct Role {
    std::string name;
    env::TaskRunner& runner;
    std::string effect;  // of a stall, for the trace
    // Both or neither; watch role. on_blocked is called repeatedly once the role has been blocked for kLimit.
    std::function<env::Duration()> processor_time;
    std::function<void()> on_blocked;
    // If given, it is called instead of tracing a stall: repeatedly, with `begins` the first time. Watch role.
    std::function<void(bool begins)> on_stalled;
    // Both or neither; watch role. on_hang(true) is called repeatedly while a stall has outlasted the patience, and
    // on_hang(false) once when the role runs again.
    std::function<env::Duration()> patience;
    std::function<void(bool hangs)> on_hang;
    std::function<void(env::Task)> post_probe;  // for a runner with further queues in front of it; may be null
  };

  StallWatch(env::TaskRunner& watch, const env::Clock& clock) : watch_(watch), clock_(clock) {}

  void add(Role role);  // before start
  void start();

 private:
  struct Probe {
    Role role;
    std::optional<env::Duration> sent;  // empty once it has come back
    bool reported = false, hangs = false;
    env::Duration processor_time{0}, blocked_for{0};
  };
  void look(env::Duration due);
  static void check_blocked(Probe& probe);
  void came_back(Probe& probe);

  env::TaskRunner& watch_;
  const env::Clock& clock_;
  std::vector<Probe> probes_;  // watch role
};

}  // namespace graft::server
