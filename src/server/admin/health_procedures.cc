#include "server/admin/health_procedures.h"

#include "graph/access/access_rights.h"
#include "graph/value/calendar.h"

namespace graft::server {
namespace {

using cypher::count_value;
using graph::Value;

Value count_if_known(uint64_t count, bool known) { return known ? count_value(count) : Value(); }
Value milliseconds_value(std::optional<env::Duration> time) {
  return time ? Value::floating(static_cast<double>(*time / std::chrono::microseconds(10)) / 100) : Value();
}
Value remark_value(const std::string& text) { return text.empty() ? Value() : Value::string(text); }

Value problem_value(const replication::Problem& problem, bool with_detail) {
  return Value::map({{"kind", Value::string(problem.kind)},
                     {"node_id", count_if_known(problem.member, problem.member != 0)},
                     {"severity", Value::string(problem.severity())},
                     {"stops_writes", Value::boolean(problem.stops_writes)},
                     {"since", wall_time_value(problem.since)},
                     {"cause", Value::string(with_detail ? problem.detailed_cause() : problem.cause)},
                     {"remedy", Value::string(problem.remedy())}});
}

std::vector<std::vector<Value>> health_rows(const replication::Replica& replica, const graph::AccessRights* rights) {
  const bool with_details = rights == nullptr || rights->is_administrator();
  const replication::ClusterProblems cluster = replica.problems();
  std::vector<std::vector<Value>> rows;
  const replication::AdvertisedAddresses advertised = replica.status().advertised;
  for (const replication::MemberHealth& h : replica.health()) {
    const replication::Member& m = h.member;
    const bool seen = h.last_seen.has_value();
    const char* role = m.learner || m.promoting ? "learner" : "follower";
    graph::List problems;
    std::string reason = h.reason;
    for (const replication::Problem& problem : cluster.list) {
      if (problem.member != 0 && problem.member != m.id) continue;
      problems.push_back(problem_value(problem, with_details));
      // An election is no reason for a member's health.
      if (reason.empty() && problem.kind != traits_of(replication::ProblemKind::kNoLeader).name) reason = problem.cause;
    }
    rows.push_back({count_value(m.id),
                    Value::string(m.ip),
                    count_value(m.bolt_port),
                    count_value(m.bolt_raft_port),
                    Value::boolean(m.id == replica.self()),
                    Value::string(h.leads ? "leader" : role),
                    Value::string(health_name(h.health)),
                    wall_time_value(h.since),
                    h.last_seen ? wall_time_value(*h.last_seen) : Value(),
                    count_if_known(h.term, h.term != 0),
                    count_if_known(h.applied, seen),
                    count_if_known(h.lag.value_or(0), seen && h.lag),
                    remark_value(reason),
                    Value::string(advertised_address(m, advertised)),
                    remark_value(h.profile.zone),
                    count_if_known(h.profile.leader_priority, seen),
                    milliseconds_value(h.round_trip),
                    milliseconds_value(h.profile.fsync),
                    Value::list(std::move(problems)),
                    Value::boolean(cluster.writes_accepted),
                    Value::string(cluster.headline),
                    remark_value(h.version)});
  }
  return rows;
}

std::vector<std::vector<Value>> event_rows(const replication::Replica& replica) {
  std::vector<std::vector<Value>> rows;
  for (const replication::ClusterEvent& e : replica.events()) {
    rows.push_back({wall_time_value(e.time), Value::string(e.kind), count_value(e.member),
                    count_if_known(e.term, e.term != 0),
                    e.duration ? Value::integer(*e.duration / std::chrono::milliseconds(1)) : Value(),
                    Value::string(e.summary), remark_value(e.detail)});
  }
  return rows;
}

}  // namespace

Value wall_time_value(env::Duration wall) {
  const int64_t ms = wall / std::chrono::milliseconds(1);
  return Value::date_time(
      {graph::floor_div(ms, 1000), static_cast<int32_t>(graph::floor_mod(ms, 1000) * 1'000'000), 0, ""});
}

void add_health_procedures(cypher::ProcedureRegistry& registry, const replication::Replica& replica) {
  cypher::ProcedureInfo health;
  health.name = "db.bolt.listRaftHealth";
  health.outputs = {{"node_id", "INTEGER"},
                    {"ip", "STRING"},
                    {"bolt_port", "INTEGER"},
                    {"bolt_raft_port", "INTEGER"},
                    {"is_self", "BOOLEAN"},
                    {"role", "STRING"},
                    {"health", "STRING"},
                    {"since", "ZONED DATETIME"},
                    {"last_seen", "ZONED DATETIME"},
                    {"term", "INTEGER"},
                    {"applied", "INTEGER"},
                    {"lag", "INTEGER"},
                    {"reason", "STRING"},
                    {"advertised_address", "STRING"},
                    {"zone", "STRING"},
                    {"leader_priority", "INTEGER"},
                    {"round_trip_ms", "FLOAT"},
                    {"fsync_ms", "FLOAT"},
                    {"problems", "LIST<MAP>"},
                    {"writes_accepted", "BOOLEAN"},
                    {"headline", "STRING"},
                    {"version", "STRING"}};
  health.mode = cypher::ProcedureMode::kDbms;
  health.effects = {cypher::Effect::kAsksMember};
  health.description = "Which members are up, lag or are away, and their problems, as this member sees them.";
  health.call = [&replica](const cypher::ProcedureCall& call) {
    return cypher::make_rows(health_rows(replica, call.caller.rights));
  };
  registry.add(std::move(health));

  cypher::ProcedureInfo events;
  events.name = "db.bolt.listRaftEvents";
  events.outputs = {{"time", "ZONED DATETIME"}, {"event", "STRING"},   {"node_id", "INTEGER"}, {"term", "INTEGER"},
                    {"duration_ms", "INTEGER"}, {"summary", "STRING"}, {"detail", "STRING"}};
  events.mode = cypher::ProcedureMode::kDbms;
  events.effects = {cypher::Effect::kAsksMember};
  events.description =
      "The cluster's recent elections, absences, problems, changes of members and snapshots, oldest first.";
  events.call = [&replica](const cypher::ProcedureCall&) { return cypher::make_rows(event_rows(replica)); };
  registry.add(std::move(events));
}

}  // namespace graft::server
