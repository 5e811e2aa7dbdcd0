#include "server/admin/reports.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/version.h"
#include "env/duration_text.h"
#include "replication/members/identity.h"
#include "replication/recovery/seed.h"
#include "server/admin/procedures.h"
#include "server/config/advertised.h"

namespace graft::server {
namespace {

std::string report_line(std::string_view name, std::string_view value) {
  return fmt::format("{:<11}{}\n", fmt::format("{}:", name), value);
}

std::string cluster_lines(const replication::ReplicaStatus& status) {
  const replication::Member* leader = replication::find_member(status.members, status.leader);
  std::string leads = leader == nullptr ? "none, so writes wait" : replication::describe(*leader);
  if (leader != nullptr && leader->id == status.raft.id) leads = "this node";
  if (const replication::Member* reported = replication::find_member(status.members, status.reported_leader))
    leads = fmt::format("none here; this node is cut off from node {}, which leads", reported->id);
  std::vector<raft::MemberId> away;
  std::string remarks;
  for (const replication::Absence& absence : status.away) {
    away.push_back(absence.id);
    remarks += report_line("away", fmt::format("node {}: {}", absence.id, absence.reason));
  }
  // The Helm chart's member.sh looks for these words.
  if (status.is_needed_for_majority()) remarks += report_line("warning", "stopping this node would cost the majority");
  const std::string answers =
      away.empty() ? "all reachable" : fmt::format("cannot reach node {}", fmt::join(away, ", "));
  return report_line("leader", leads) + report_line("members", fmt::format("{}, {}", status.members.size(), answers)) +
         remarks +
         report_line("log", fmt::format("term {}, committed {}, applied {}", status.raft.term, status.raft.commit,
                                        status.raft.applied)) +
         report_line("format", fmt::format("{}{}", status.format, status.format_held ? ", held" : ""));
}

// A member that does not serve may have outdated news of the other members.
std::string problem_lines(const std::vector<replication::Problem>& problems, const replication::ReplicaStatus& status,
                          const Config& config) {
  std::string lines;
  for (const replication::Problem& problem : problems) {
    if (status.state != replication::ReplicaState::kServing && problem.member != 0 && problem.member != status.self)
      continue;
    const std::string place = problem.member == 0 ? "" : fmt::format(" on node {}", problem.member);
    lines += report_line(problem.severity(), fmt::format("{}{} since {}: {}", problem.kind, place,
                                                         env::utc_time_text(problem.since), problem.detailed_cause()));
    lines += report_line("remedy", problem.remedy());
  }
  if (lines.empty()) return lines;
  return lines + report_line("manual", manual_url(config, own_member(config).ip) + "operate/health.html#problems");
}

// Describes what the next start would do with the directory.
Result<std::string> start_plan(const Config& config, env::FileSystem& fs) {
  const size_t listed = config.bolt_raft_init_peers.size();
  GRAFT_TRY_ASSIGN(const auto seed, replication::read_seed_note(fs, config.directory));
  if (seed && seed->id.empty()) {
    return Error{
        ErrorCode::kInvalidArgument,
        fmt::format("a restore or import into {} has not finished: wait for it, or run it again", config.directory)};
  }
  if (seed)
    return fmt::format("founds a cluster of {} on restored or imported data", seed->alone || listed == 0 ? 1 : listed);
  const std::string first =
      listed <= 1 ? "becomes a standalone server"
                  : fmt::format("joins the listed nodes' cluster, or founds one when all {} of them run", listed);
  const std::string path = config.directory + "/identity";
  GRAFT_TRY_ASSIGN(const bool used, fs.exists(path));
  if (!used) return first;
  GRAFT_TRY_ASSIGN(const std::string text, fs.read_file(path));
  const Result<replication::Identity> identity = replication::decode_identity(text);
  if (!identity.ok()) return Error{identity.error().code, path + ": " + identity.error().message};
  if (identity->id == config.bolt_raft_node_id)
    return identity->cluster_id.empty() ? first : "resumes as a member of cluster " + identity->cluster_id;
  if (listed > 1) return fmt::format("uses this copy of node {}'s directory once it has been added", identity->id);
  return Error{ErrorCode::kInvalidArgument,
               fmt::format("directory {} is node {}'s: give that as 'bolt_raft_node_id', or another directory",
                           config.directory, identity->id)};
}

std::string warning_lines(const ParsedConfig& parsed) {
  const Config& config = parsed.config;
  const bool exposed = !config.host.starts_with("127.") && config.host != "::1" && config.host != "localhost";
  std::string lines;
  const auto warn_if = [&lines](bool risky, std::string_view text) {
    if (risky) lines += report_line("warning", text);
  };
  warn_if(config.disable_auth, "everybody who connects is an administrator: remove 'disable_auth'");
  warn_if(exposed && config.ssl_auth == "false", "clients' passwords and data are not encrypted: set 'ssl_auth'");
  warn_if(config.bolt_raft_init_peers.size() == 2, "a cluster of two takes no writes when either is down: use three");
  warn_if(!parsed.ignored.empty(), ignored_keys_warning(parsed.ignored));
  return lines;
}

}  // namespace

Status check_ready(const replication::Replica& replica) {
  const replication::ReplicaStatus status = replica.status();
  const replication::ReadVersion applied = replica.applied();
  if (status.state != replication::ReplicaState::kServing || !applied.version || applied.doubtful || status.fenced)
    return Error{ErrorCode::kUnavailable, status.reason.empty() ? "there is nothing to read yet" : status.reason};
  if (status.ready) return {};
  if (replica.is_leaving()) return Error{ErrorCode::kUnavailable, "this node is stopping, or is being removed"};
  return Error{ErrorCode::kUnavailable, "this node has not caught up with a leader since its start"};
}

Status check_current(const replication::Replica& replica) {
  GRAFT_TRY(check_ready(replica));
  if (const replication::ReplicaStatus status = replica.status(); status.is_cut_off())
    return Error{ErrorCode::kUnavailable,
                 "this node has had no leader for " + env::duration_text(status.leaderless_for)};
  for (const replication::MemberHealth& own : replica.health()) {
    if (own.member.id == replica.self() && own.health != replication::Health::kUp)
      return Error{ErrorCode::kUnavailable, fmt::format("this node is {}: {}", health_name(own.health), own.reason)};
  }
  return {};
}

std::string status_report(const replication::Replica& replica, const Config& config) {
  const Status ready = check_ready(replica);
  const replication::ReplicaStatus status = replica.status();
  const bool serving = status.state == replication::ReplicaState::kServing;
  const char* const otherwise = !serving ? state_text(status.state) : status.fenced ? "fenced" : "not ready";
  std::string report = report_line("state", ready.ok() ? "ready" : otherwise);
  if (serving && !ready.ok() && ready.error().message != status.reason)
    report += report_line("reason", ready.error().message);
  if (!status.reason.empty()) report += report_line("reason", status.reason);
  const replication::ClusterProblems problems = replica.problems();
  if (serving) report += report_line("health", problems.headline);
  report += problem_lines(problems.list, status, config);
  report += report_line("node", std::to_string(replica.self()));
  if (serving) report += cluster_lines(status);
  return report +
         report_line("version", fmt::format("{}, reads formats up to {}", kVersion, replication::kNewestFormat));
}

std::string backup_report(std::string_view health) { return health.empty() ? "" : report_line("backups", health); }

bool reports_refused_writes(std::string_view report) {
  return report.find(fmt::format("\n{:<11}writes are refused", "health:")) != std::string_view::npos;
}

bool reports_ready(std::string_view report) { return report.starts_with(report_line("state", "ready")); }

Result<std::string> config_report(const ParsedConfig& parsed, env::FileSystem& fs) {
  const Config& config = parsed.config;
  GRAFT_TRY_ASSIGN(const std::string plan, start_plan(config, fs));
  std::string report = report_line("node", fmt::format("{}, {}", config.bolt_raft_node_id, plan));
  for (const replication::Member& peer : config.bolt_raft_init_peers)
    report += report_line("listed", replication::describe(peer));
  report += report_line("listens", fmt::format("on {}: Bolt port {}, HTTP port {}, Raft port {}", config.host,
                                               config.bolt_port, config.port, config.bolt_raft_port));
  if (const std::string address = advertised_to_members(config); !address.empty())
    report += report_line("clients", "are sent to " + address);
  const char* const tls = config.ssl_auth == "true" ? "offered to clients" : "required of clients";
  report += report_line("TLS", config.ssl_auth == "false" ? "between members only" : tls);
  report += report_line("data", config.directory);
  report += report_line("log", config.log_dir.empty() ? "on the terminal only" : config.log_dir + "/lgraph.log");
  report += report_line(
      "memory", fmt::format("{} MB: {} for all statements, {} for one, {} for vector indexes", config.memory_limit_mb,
                            config.total_query_memory_mb, config.query_memory_mb, config.vector_index_memory_mb));
  const std::string schedule = fmt::format("to {}, every {} s", config.backup_to, config.backup_interval_s);
  report += report_line("backups", config.backup_to.empty() ? "none scheduled" : schedule);
  const uint64_t silence_ms = uint64_t{config.bolt_raft_tick_interval} * config.bolt_raft_election_tick;
  report += report_line("election", fmt::format("after {} to {} ms without a heartbeat", silence_ms, 2 * silence_ms));
  return report + warning_lines(parsed);
}

std::string certificate_lines(const std::vector<CertificateWarning>& warnings) {
  std::string lines;
  for (const CertificateWarning& warning : warnings) lines += report_line("warning", warning.text);
  return lines;
}

}  // namespace graft::server
