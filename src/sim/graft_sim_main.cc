// graft_sim: runs the whole cluster under one seed. See docs/internals/simulation.md.

#include <unistd.h>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>

#include "sim/run.h"

namespace {

char current_run[128];

// A failed CHECK or a bad address inside a run: say which seed it was.
void on_abort(int) {
  const ssize_t ignored = ::write(STDERR_FILENO, current_run, __builtin_strlen(current_run));
  (void)ignored;
  std::_Exit(1);
}

void print_counts(const graft::sim::Report& report) {
  for (const auto& [what, n] : report.counts())
    std::printf("  %s: %llu\n", what.c_str(), static_cast<unsigned long long>(n));
}

void print(const graft::sim::RunOptions& options, const graft::sim::RunResult& result, bool all) {
  std::printf(
      "seed %llu workload %s: %s, %.1f simulated seconds, %llu events, log index %llu, fingerprint %016llx\n  state "
      "sums %s\n",
      static_cast<unsigned long long>(options.seed), options.workload.c_str(), result.ok() ? "ok" : "VIOLATION",
      result.simulated_seconds, static_cast<unsigned long long>(result.events),
      static_cast<unsigned long long>(result.log_index), static_cast<unsigned long long>(result.fingerprint),
      result.sums.c_str());
  for (const std::string& text : result.report.violations()) std::printf("  violation: %s\n", text.c_str());
  if (all) print_counts(result.report);
  std::fflush(stdout);
}

}  // namespace

int main(int argc, char** argv) {
  CLI::App app{"Runs five Graft servers and their clients under simulated doors, deterministically from one seed."};
  graft::sim::RunOptions options;
  uint64_t seeds = 1;
  bool no_faults = false;
  bool quiet = false;
  bool counts = false;
  bool until_violation = false;
  std::vector<std::string> choices = graft::sim::workload_names();
  choices.emplace_back("all");
  app.add_option("--seed", options.seed, "the first seed")->required();
  app.add_option("--seeds", seeds, "how many seeds to run, one after another");
  app.add_option("--workload", options.workload, "what the clients do; 'all' runs each seed with every workload")
      ->check(CLI::IsMember(choices));
  app.add_option("--servers", options.servers, "how many servers the cluster starts with")->check(CLI::Range(1, 7));
  app.add_flag("--verbose", options.verbose, "the servers' trace on standard error");
  app.add_flag("--lying-disks", options.lying_disks, "syncs do nothing: the run must find violations");
  app.add_flag("--ignore-reservations", options.ignore_reservations, "writes may starve, but the rest must hold");
  app.add_flag("--no-faults", no_faults, "run without faults");
  app.add_flag("--quiet", quiet, "print runs with violations only");
  app.add_flag("--counts", counts, "print the counts of all runs together, among them the routes of writes");
  app.add_flag("--until-violation", until_violation, "stop after the first run with a violation");
  CLI11_PARSE(app, argc, argv);
  options.faults = !no_faults;
  for (const int fatal : {SIGABRT, SIGSEGV, SIGBUS}) std::signal(fatal, on_abort);

  const std::vector<std::string> workloads =
      options.workload == "all" ? graft::sim::workload_names() : std::vector<std::string>{options.workload};
  const uint64_t first_seed = options.seed;
  uint64_t runs = seeds * workloads.size();
  uint64_t bad = 0;
  graft::sim::Report total;
  for (uint64_t i = 0; i < runs; i++) {
    options.seed = first_seed + i / workloads.size();
    options.workload = workloads[i % workloads.size()];
    std::snprintf(current_run, sizeof(current_run), "aborted in seed %llu workload %s\n",
                  static_cast<unsigned long long>(options.seed), options.workload.c_str());
    const graft::sim::RunResult result = graft::sim::run_simulation(options);
    if (!result.ok()) bad++;
    if (!result.ok() || !quiet) print(options, result, runs == 1);
    for (const auto& [what, n] : result.report.counts()) total.count(what, n);
    if (!result.ok() && until_violation) runs = i + 1;
  }
  if (counts) print_counts(total);
  if (runs > 1)
    std::printf("%llu of %llu seeds with violations\n", static_cast<unsigned long long>(bad),
                static_cast<unsigned long long>(runs));
  return bad == 0 ? 0 : 1;
}
