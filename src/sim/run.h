#pragma once

#include <string>
#include <vector>

#include "sim/report.h"

namespace graft::sim {

struct RunOptions {
  uint64_t seed = 1;
  std::string workload = "bank";  // one of workload_names()
  bool faults = true;
  int servers = 5;                   // founders; with more than one, two machines wait to be added
  bool lying_disks = false;          // syncs do nothing: the run must find violations
  bool ignore_reservations = false;  // writes may starve, but the rest must hold
  bool verbose = false;              // the servers' trace on standard error
};

struct RunResult {
  Report report;
  std::string sums;          // state sums at the end, the same on all replicas
  uint64_t log_index = 0;    // log index of the sums
  uint64_t fingerprint = 0;  // of all events: equal if two runs took the same course
  uint64_t events = 0;
  double simulated_seconds = 0;
  bool ok() const { return report.ok(); }
};

// One run: the servers start and elect a leader; clients work while faults happen; then the faults end, and the cluster
// has to heal, serve and agree within a bounded time.
RunResult run_simulation(RunOptions options);

// The key under which a run counts the writes that took this route.
std::string route_count_key(std::string_view route);

const std::vector<std::string>& workload_names();

}  // namespace graft::sim
