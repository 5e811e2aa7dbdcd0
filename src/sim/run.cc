#include "sim/run.h"

#include <cstdio>

#include <fmt/format.h>

#include "env/trace.h"
#include "graph/catalog/decoded_cache.h"
#include "replication/commit/contention/rules.h"
#include "replication/commit/write_route.h"
#include "sim/checkers/deposed_leader.h"
#include "sim/checkers/liveness.h"
#include "sim/checkers/replicas.h"
#include "sim/checkers/rest.h"
#include "sim/checkers/roots.h"
#include "sim/checkers/routing.h"
#include "sim/cluster.h"
#include "sim/faults.h"
#include "sim/geography.h"
#include "sim/workload.h"
#include "sim/workloads/copies.h"
#include "sim/workloads/rollbacks.h"

namespace graft::sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr int kSpares = 2;
constexpr Duration kElectTime = seconds(20);         // from the start to the first commit
constexpr Duration kHealTime = seconds(30);          // from the last fault to agreement
constexpr Duration kAnswerTime = seconds(60);        // a request may wait 30 s for its bookmark
constexpr Duration kAuditTime = seconds(120);        // some memory is freed only after a minute
constexpr Duration kNoticeTime = milliseconds(200);  // for a member to see that it is damaged
constexpr Duration kSampleInterval = milliseconds(20);

class Run {
 public:
  Run(const RunOptions& options, int spares)
      : options_(options),
        cluster_(options.seed, options.servers, spares, result_.report),
        geography_(cluster_, options.seed),
        liveness_(cluster_, options.seed),
        replicas_(cluster_),
        deposed_leaders_(cluster_, options.seed),
        faults_(cluster_, options.seed),
        workload_(make_workload(options.workload, cluster_, options.seed)),
        random_(options.seed, 8),
        driver_(cluster_, random_, Driver::Scheme::kDirect) {}

  RunResult go() {
    listen_to_trace();
    if (come_up()) {
      work();
      heal();
      check_rest();
      check_liveness();
    }
    env::trace_sink(
        [](env::TraceLevel, std::string_view, std::string_view) {});  // the servers have yet to be destroyed
    result_.fingerprint = cluster_.scheduler().fingerprint();
    result_.events = cluster_.scheduler().events();
    result_.simulated_seconds = std::chrono::duration<double>(cluster_.scheduler().now()).count();
    return std::move(result_);
  }

 private:
  bool has_faults() const { return options_.faults && workload_->allows_faults(); }

  void listen_to_trace() {
    env::trace_sink(
        [this](env::TraceLevel, std::string_view component, std::string_view text) {
          if (component == replication::kRouteComponent) result_.report.count(route_count_key(text));
          if (component == replication::kContentionComponent) result_.report.count("rule " + std::string(text));
          if (text.starts_with("purging the dropped database")) result_.report.count(CopiesWorkload::kPurgedForRoom);
          if (!options_.verbose) return;
          std::fprintf(
              stderr, "%12.6f [%.*s] %.*s\n", std::chrono::duration<double>(cluster_.scheduler().now()).count(),
              static_cast<int>(component.size()), component.data(), static_cast<int>(text.size()), text.data());
        },
        env::TraceLevel::kDebug);
  }

  // Steps through time until the condition holds, and checks all replicas on the way. False: it did not hold in time.
  template <class F>
  bool run_until(Duration limit, F condition) {
    const Duration end = cluster_.scheduler().now() + limit;
    while (!condition()) {
      if (cluster_.scheduler().now() >= end || !result_.report.ok()) return false;
      cluster_.scheduler().run_until(cluster_.scheduler().now() + kSampleInterval);
      replicas_.sample(
          [this](const graph::GraphView& view, const std::string& where) { workload_->inspect(view, where); });
    }
    return true;
  }

  // Repeats a harmless statement until it commits. False: not in time.
  bool commit(const std::string& statement, Duration limit) {
    committed_ = false;
    keep_trying(statement);
    return run_until(limit, [this] { return committed_; });
  }

  void keep_trying(const std::string& statement) {
    driver_.execute({.queries = {{statement}}, .sends_bookmark = false},
                    [this, statement](const Completion& completion) {
                      committed_ = completion.outcome == Outcome::kCommitted;
                      if (!committed_)
                        cluster_.scheduler().after(milliseconds(50), [this, statement] { keep_trying(statement); });
                    });
  }

  bool come_up() {
    if (options_.ignore_reservations) cluster_.ignore_reservations();
    for (int i = 0; i < cluster_.size(); i++) cluster_.machine(i).faults.lying = options_.lying_disks;
    if (!workload_->has_large_set_up()) cluster_.allow_tiny_parts();
    if (!start_founders(workload_->set_up())) return false;
    if (!workload_->has_large_set_up()) return true;
    cluster_.allow_tiny_parts();
    run_until(kElectTime, [this] { return cluster_.up().size() == static_cast<size_t>(options_.servers); });
    for (const int i : cluster_.up()) cluster_.stop(i);
    run_until(kElectTime, [this] { return cluster_.up().empty(); });
    return start_founders({"CREATE (:Restarted)"});
  }

  bool start_founders(const std::vector<std::string>& first_statements) {
    for (int i = 0; i < options_.servers; i++) {
      cluster_.scheduler().after(milliseconds(1 + random_.below(500)), [this, i] {
        // A majority may commit before the last one is up, and then the faults may have started it.
        if (cluster_.machine(i).member && cluster_.machine(i).process == nullptr) cluster_.start(i);
      });
    }
    for (const std::string& statement : first_statements) {
      if (commit(statement, kElectTime)) continue;
      result_.report.violation("no first commit in time: " + describe_servers());
      return false;
    }
    return true;
  }

  void work() {
    if (has_faults()) geography_.apply();
    workload_->start();
    if (workload_->directs_run())
      return workload_->direct_run(
          [this](Duration limit, const auto& condition) { return run_until(limit, condition); });
    if (workload_->depends_on_clocks()) faults_.add_clock_jumps();
    if (has_faults()) faults_.start();
    run_until(milliseconds(random_.between(5000, 12000)) + 10 * (geography_.round_trip() + geography_.fsync()), [this] {
      deposed_leaders_.sample();
      return false;
    });
    if (has_faults()) faults_.stop();
    geography_.lift();
  }

  void heal() {
    if (!result_.report.ok()) return;
    workload_->stop();
    if (!commit("CREATE (:Healed)", kHealTime)) {
      return result_.report.violation("no commit in time after the faults ended: " + describe_servers());
    }
    if (!run_until(kAnswerTime, [&] { return open_requests() == 0; })) {
      return result_.report.violation(fmt::format("{} requests were never answered: {} {}", open_requests(),
                                                  workload_->describe_open_operations(), describe_servers()));
    }
    if (!await_agreement()) return;
    if (!run_until(kHealTime, [&] { return shadows_are_gone(); }))
      return result_.report.violation("the shadow of a huge transaction is left: " + describe_servers());
    workload_->start_audit();
    if (!run_until(kAuditTime, [&] { return open_requests() == 0; }))
      return result_.report.violation("the audit did not end: " + describe_servers());
    // Reading all pages finds damage that had gone unnoticed. Those members heal, and then all are checked again.
    for (bool damaged = true; damaged;) {
      if (!await_agreement()) return;
      result_.sums = replicas_.check_pages(&result_.log_index, &damaged).to_string();
      if (!damaged) break;
      result_.report.count("damage found at the end");
      run_until(kNoticeTime, [] { return false; });
    }
    // The version must not stay pinned while time passes: its machine may still be killed.
    workload_->check_end(graph::GraphView(cluster_.machine(cluster_.leader()).replica->applied().version));
    if (!run_until(kHealTime, [&] { return check_routing(cluster_).ok(); }) && result_.report.ok())
      result_.report.violation("after the faults ended, " + check_routing(cluster_).error().message);
  }

  void check_rest() {
    for (const int i : cluster_.up()) {
      const Machine& m = cluster_.machine(i);
      std::optional<std::string> surplus;
      // A machine whose addition has failed keeps asking to join.
      const auto is_member = [&] {
        return m.member && m.up() && replication::find_member(m.replica->status().members, m.id) != nullptr;
      };
      const auto rests = [&] { return !is_member() || !(surplus = surplus_of(m)); };
      if (result_.report.ok() && !run_until(kAuditTime, rests) && result_.report.ok())
        result_.report.violation(fmt::format("at rest, {} keeps {}", m.host, surplus.value_or("")));
    }
  }

  // Pauses among the faults raise the members' estimates of the round trip, and with them all timeouts. The limit of
  // the liveness check allows only for the real round trip.
  bool estimates_have_settled() {
    return std::ranges::all_of(cluster_.up(), [this](int i) {
      return cluster_.machine(i).replica->latency().round_trip <= 4 * geography_.round_trip() + milliseconds(200);
    });
  }

  void check_liveness() {
    if (!has_faults() || !result_.report.ok()) return;
    geography_.apply();
    run_until(10 * geography_.round_trip(), [] { return false; });  // the members measure their links
    run_until(kHealTime, [this] { return estimates_have_settled(); });
    if (!await_agreement()) return;
    liveness_.start(geography_.round_trip(), geography_.fsync());
    run_until(kAuditTime, [this] { return liveness_.is_done(); });
  }

  bool await_agreement() {
    if (!run_until(kHealTime, [&] { return agreed(); }))
      result_.report.violation("the members do not agree in time after the faults ended: " + describe_servers());
    return result_.report.ok();
  }

  bool shadows_are_gone() {
    return agreed() && !has_shadow(graph::GraphView(cluster_.machine(cluster_.leader()).replica->applied().version));
  }

  int open_requests() const { return workload_->open_operations() + (deposed_leaders_.is_busy() ? 1 : 0); }

  // There is a leader, and every member that it knows is up, serves and has applied what the leader has committed.
  bool agreed() {
    const int leader = cluster_.leader();
    if (leader < 0) return false;
    const replication::ReplicaStatus status = cluster_.machine(leader).replica->status();
    const raft::LogIndex index = cluster_.machine(leader).replica->applied().position.index;
    if (index < status.raft.commit) return false;
    for (const replication::Member& member : status.members) {
      bool there = false;
      for (int i : cluster_.up()) {
        const Machine& m = cluster_.machine(i);
        there = there || (m.id == member.id && m.replica->status().state == replication::ReplicaState::kServing &&
                          m.replica->applied().position.index >= index);
      }
      if (!there) return false;
    }
    return true;
  }

  std::string describe_servers() {
    std::string text;
    for (int i = 0; i < cluster_.size(); i++) {
      const Machine& m = cluster_.machine(i);
      if (m.lives == 0) continue;
      text += fmt::format("{}{} (id {})", text.empty() ? "" : "; ", m.host, m.id);
      if (!m.up()) {
        text += " down";
        continue;
      }
      const replication::ReplicaStatus s = m.replica->status();
      text += fmt::format(" state {} role {} term {} commit {} applied {} log {}..{} leader {} members {} {}",
                          static_cast<int>(s.state), static_cast<int>(s.raft.role), s.raft.term, s.raft.commit,
                          m.replica->applied().position.index, s.log_first, s.log_last, s.leader, s.members.size(),
                          s.reason);
    }
    return text;
  }

  const RunOptions options_;
  RunResult result_;
  SimCluster cluster_;
  Geography geography_;
  LivenessChecker liveness_;
  ReplicaChecker replicas_;
  DeposedLeaderChecker deposed_leaders_;
  FaultInjector faults_;
  std::unique_ptr<Workload> workload_;
  SimRandom random_;
  Driver driver_;  // for the statements before and after the workload
  bool committed_ = false;
};

}  // namespace

RunResult run_simulation(RunOptions options) {
  graph::forget_decoded_catalogs();  // what earlier runs have left there would spare this one the reading of some pages
  const bool rolls_back = options.workload == "rollbacks";
  if (rolls_back) options.servers = RollbacksWorkload::voters(options.seed, options.servers);
  RunResult result = Run(options, options.servers > 1 || rolls_back ? kSpares : 0).go();
  env::trace_sink(nullptr);
  return result;
}

std::string route_count_key(std::string_view route) { return fmt::format("route: {}", route); }

}  // namespace graft::sim
