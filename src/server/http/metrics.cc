#include "server/http/metrics.h"

#include <prometheus/text_serializer.h>

#include <algorithm>
#include <iterator>
#include <vector>

#include "base/version.h"
#include "env/posix/machine.h"

namespace graft::server {
namespace {

using Families = std::vector<prometheus::MetricFamily>;
using Samples = std::vector<prometheus::ClientMetric>;

prometheus::ClientMetric sample_of(prometheus::MetricType type, double value) {
  prometheus::ClientMetric sample;
  (type == prometheus::MetricType::Counter ? sample.counter.value : sample.gauge.value) = value;
  return sample;
}

void gauge(Families* out, const char* name, const char* help, auto value) {
  constexpr auto kType = prometheus::MetricType::Gauge;
  out->push_back({name, help, kType, {sample_of(kType, static_cast<double>(value))}});
}

void counter(Families* out, const char* name, const char* help, auto value) {
  constexpr auto kType = prometheus::MetricType::Counter;
  out->push_back({name, help, kType, {sample_of(kType, static_cast<double>(value))}});
}

// A gauge with a sample for each member.
void member_gauge(Families* out, const char* name, const char* help, const auto& members, const auto& value_of) {
  Samples samples;
  for (const auto& member : members) {
    samples.push_back(sample_of(prometheus::MetricType::Gauge, static_cast<double>(value_of(member))));
    samples.back().label = {{"member", std::to_string(member.id)}};
  }
  out->push_back({name, help, prometheus::MetricType::Gauge, std::move(samples)});
}

void add_member_speeds(const std::vector<replication::MemberSpeed>& speeds, Families* out) {
  using replication::MemberSpeed;
  const auto seconds = [&](const char* name, const char* help, const auto& time_of) {
    std::vector<MemberSpeed> measured = speeds;
    std::erase_if(measured, [&](const MemberSpeed& member) { return !time_of(member); });
    member_gauge(out, name, help, measured,
                 [&](const MemberSpeed& member) { return std::chrono::duration<double>(*time_of(member)).count(); });
  };
  seconds("graft_member_round_trip_seconds", "The median round trip from this member to each other member.",
          [](const MemberSpeed& member) { return member.round_trip; });
  seconds("graft_member_fsync_seconds", "The median time of the latest fsyncs of each member's Raft log.",
          [](const MemberSpeed& member) { return member.profile.fsync; });
  member_gauge(out, "graft_member_slow", "1 for each member that gets no reads because it is slow or lags.", speeds,
               [](const MemberSpeed& member) { return member.slow; });
  member_gauge(out, "graft_member_info", "1 for each member, with its zone as a label.", speeds,
               [](const MemberSpeed&) { return 1; });
  for (size_t i = 0; i < speeds.size(); ++i) out->back().metric[i].label.push_back({"zone", speeds[i].profile.zone});
}

void add_raft(const replication::ReplicaStatus& status, Families* out) {
  const raft::RaftStatus& raft = status.raft;
  gauge(out, "graft_serving", "1 while this member serves clients.",
        status.state == replication::ReplicaState::kServing);
  gauge(out, "graft_leader_known", "1 while this member knows a leader and can reach it.", status.leader != 0);
  gauge(out, "graft_raft_is_leader", "1 while this member leads.", raft.role == raft::Role::kLeader);
  gauge(out, "graft_raft_term", "The Raft term.", raft.term);
  gauge(out, "graft_raft_commit_index", "The newest log entry that is known to be committed.", raft.commit);
  gauge(out, "graft_raft_applied_index", "The newest log entry that this member has applied.", raft.applied);
  gauge(out, "graft_members", "The members of the cluster, learners too.", status.members.size());
  gauge(out, "graft_members_unreachable", "Other members that do not answer this one.", status.away.size());
  member_gauge(out, "graft_member_reachable", "1 for each member that answers this one.", status.members,
               [&](const replication::Member& member) { return status.absence(member.id) == nullptr; });
  member_gauge(out, "graft_member_lag_entries",
               "On the leader: committed log entries that each member has yet to store.", raft.progress,
               [&](const raft::Progress& member) { return raft.commit - std::min(raft.commit, member.match); });
  member_gauge(out, "graft_member_receives_snapshot", "On the leader: 1 for each member that is sent a snapshot.",
               raft.progress, [](const raft::Progress& member) { return member.state == "Snapshot"; });
  add_member_speeds(status.speeds, out);
}

void add_problems(const replication::ClusterProblems& problems, Families* out) {
  constexpr auto kType = prometheus::MetricType::Gauge;
  gauge(out, "graft_writes_accepted", "1 while the cluster accepts writes, as far as this member knows.",
        problems.writes_accepted);
  Samples counts, starts;
  for (const replication::ProblemTraits& kind : replication::problem_kinds()) {
    const auto count = std::ranges::count(problems.list, kind.name, &replication::Problem::kind);
    counts.push_back(sample_of(kType, static_cast<double>(count)));
    counts.back().label = {{"kind", kind.name}};
  }
  for (const replication::Problem& problem : problems.list) {
    starts.push_back(sample_of(kType, std::chrono::duration<double>(problem.since).count()));
    starts.back().label = {{"kind", problem.kind},
                           {"member", problem.member == 0 ? "" : std::to_string(problem.member)},
                           {"severity", problem.severity()},
                           {"subject", problem.subject}};
  }
  out->push_back({"graft_problems", "The cluster's present problems of each kind.", kType, std::move(counts)});
  out->push_back(
      {"graft_problem_start_timestamp_seconds", "When each present problem began.", kType, std::move(starts)});
}

// A counter would begin at zero after each crash, so the count comes from the stored events.
void add_crashes(const MetricSources& sources, Families* out) {
  const env::Duration from = sources.clock.wall() - std::chrono::hours(1);
  const auto is_recent_crash = [&](const replication::ClusterEvent& event) {
    return event.kind == replication::event_kind::kCrashed && event.member == sources.replica.self() &&
           event.time > from;
  };
  gauge(out, "graft_recent_crashes", "How often this member has started after a crash within the last hour.",
        std::ranges::count_if(sources.replica.events(), is_recent_crash));
  gauge(out, "process_start_time_seconds", "When this process started, in seconds since 1970.",
        std::chrono::duration<double>(sources.started).count());
}

void add_statements(const MetricSources& sources, Families* out) {
  gauge(out, "graft_bolt_connections", "Open Bolt connections.", sources.bolt_connections());
  gauge(out, "graft_transactions", "Transactions and statements under way.", sources.transactions.all().size());
  gauge(out, "graft_temp_bytes", "The temporary files of statements.", sources.spill.used_bytes());
  counter(out, "graft_spilled_bytes_total", "What statements wrote to temporary files.", sources.spill.written_bytes());
  counter(out, "graft_internal_errors_total", "Statements that failed because of a bug in Graft.",
          cypher::internal_error_count());
  gauge(out, "graft_quarantined_statements", "Statements that are refused because they crashed a member.",
        sources.quarantine.in_force().size());
  const cypher::QueryEngine::PlanUse plans = sources.engine.plan_use();
  counter(out, "graft_plan_cache_hits_total", "How often the plan of a statement was in the cache.", plans.cached);
  counter(out, "graft_plans_made_total", "How often a statement had to be parsed and planned.", plans.made);
  const cypher::MemoryPool& memory = sources.memory.statements;
  gauge(out, "graft_query_memory_bytes", "Memory that all statements hold.", memory.used());
  gauge(out, "graft_query_memory_limit_bytes", "Memory that all statements together may hold.", memory.limit());
  counter(out, "graft_query_memory_refusals_total", "How often a statement was refused memory.", memory.refusals());
}

void add_memory(const replication::MemoryBudget& budget, Families* out) {
  constexpr auto kType = prometheus::MetricType::Gauge;
  Samples used, limits;
  for (const auto& [name, pool] : budget.by_name()) {
    used.push_back(sample_of(kType, static_cast<double>(pool->used())));
    used.back().label = {{"pool", std::string(name)}};
    if (pool->limit() == env::MemoryPool::kUnlimited) continue;
    limits.push_back(sample_of(kType, static_cast<double>(pool->limit())));
    limits.back().label = used.back().label;
  }
  out->push_back({"graft_memory_bytes", "Memory of the process, and of each consumer.", kType, std::move(used)});
  out->push_back(
      {"graft_memory_limit_bytes", "The memory budget, and each consumer's part.", kType, std::move(limits)});
}

void add_certificates(const env::TlsValidity& validity, Families* out) {
  constexpr auto kSecond = std::chrono::seconds(1);
  gauge(out, "graft_certificate_expiry_timestamp_seconds",
        "When the server's certificate, or one of its chain, expires.", validity.certificate.end / kSecond);
  if (validity.client_ca) {
    gauge(out, "graft_client_ca_expiry_timestamp_seconds", "When the next authority of clients' certificates expires.",
          validity.client_ca->end / kSecond);
  }
}

// The first two have the names that all of Prometheus' client libraries use.
void add_process(Families* out) {
  const env::ProcessUse use = env::process_use();
  gauge(out, "process_resident_memory_bytes", "Resident memory size in bytes.", use.resident_bytes);
  counter(out, "process_cpu_seconds_total", "Total user and system CPU time spent in seconds.", use.cpu_seconds);
  counter(out, "graft_major_faults_total", "Page faults for which the system had to start a read.", use.major_faults);
  counter(out, "graft_disk_read_bytes_total", "Bytes that this process read from disks.", use.read_bytes);
}

}  // namespace

std::string metrics_text(const MetricSources& sources) {
  Families families;
  gauge(&families, "graft_build_info", "The version of this program.", 1);
  families.back().metric.front().label = {{"version", std::string(kVersion)}};
  add_raft(sources.replica.status(), &families);
  add_problems(sources.replica.problems(), &families);
  add_crashes(sources, &families);
  add_statements(sources, &families);
  add_memory(sources.memory, &families);
  const replication::ReadVersion applied = sources.replica.applied();
  gauge(&families, "graft_databases", "The databases, without system.",
        applied.version ? graph::database_counts(graph::GraphView(applied.version)).databases : 0);
  add_process(&families);
  if (const auto validity = sources.certificates.validity()) add_certificates(*validity, &families);
  for (const prometheus::Collectable* counted :
       {static_cast<const prometheus::Collectable*>(&sources.member->registry), &sources.clients->registry()}) {
    Families more = counted->Collect();
    std::move(more.begin(), more.end(), std::back_inserter(families));
  }
  return prometheus::TextSerializer().Serialize(families);
}

}  // namespace graft::server
