#pragma once

#include <optional>
#include <string>
#include <vector>

#include "env/clock.h"
#include "env/task_runner.h"

namespace graft::server {

// Traces when a role stalls or recovers, and when the whole process was paused. Must outlive its posted tasks: stop the
// runners first.
class StallWatch {
 public:
  static constexpr env::Duration kLimit = std::chrono::seconds(2);

  StallWatch(env::TaskRunner& watch, const env::Clock& clock) : watch_(watch), clock_(clock) {}

  // Call before start. effect: describes the impact of a stall of this role, for operators.
  void add(std::string name, env::TaskRunner& role, std::string effect);
  void start();

 private:
  struct Probe {
    std::string name, effect;
    env::TaskRunner* role = nullptr;
    std::optional<env::Duration> sent;  // nullopt: the probe has returned
    bool reported = false;
  };
  void look(env::Duration due);
  void came_back(Probe& probe);

  env::TaskRunner& watch_;
  const env::Clock& clock_;
  std::vector<Probe> probes_;  // watch role
};

}  // namespace graft::server
