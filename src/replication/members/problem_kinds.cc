#include "replication/members/problem_kinds.h"

#include <algorithm>

#include "base/check.h"

namespace graft::replication {
namespace {

constexpr ProblemTraits kProblemKinds[] = {
    {.kind = ProblemKind::kFenced,
     .name = "fenced",
     .critical = true,
     .stops_writes = true,
     .cluster_wide = true,
     .event = "is fenced",
     .remedy = "Use the new cluster, or keep this one with CALL db.bolt.removeRaftNode({})"},
    {.kind = ProblemKind::kNoSpace,
     .name = "no_space",
     .critical = true,
     .stops_writes = true,
     .cluster_wide = true,
     .event = "refuses writes for lack of disk space",
     .remedy = "Free space on the full disks, or enlarge them"},
    {.kind = ProblemKind::kWritesStalled,
     .name = "writes_stalled",
     .critical = true,
     .stops_writes = true,
     .cluster_wide = true,
     .event = "leads, but commits no writes",
     .remedy = "Check the members' disks, network and load. Writes resume by themselves"},
    {.kind = ProblemKind::kLostWrites,
     .name = "lost_writes",
     .critical = true,
     .event = "has found that committed writes were lost",
     // The remedy depends on the logs of all members (health/lost_writes.h).
     .remedy = "Keep the directory of node {}, and start all members. `lgraph_server -d status` then says what each "
               "choice loses, and names the member for `lgraph_backup recover`"},
    {.kind = ProblemKind::kHang,
     .name = "hang",
     .critical = true,
     .event = "has a thread that hangs",
     .remedy = "Check the member's disks, and the kernel's log"},
    {.kind = ProblemKind::kDiskFull,
     .name = "disk_full",
     .critical = true,
     .event = "has a full disk",
     .remedy = "Free space on that disk, or enlarge it. Delete no file in the data directory"},
    {.kind = ProblemKind::kDiskNearlyFull,
     .name = "disk_nearly_full",
     .event = "has a nearly full disk",
     .remedy = "Free space on that disk, or enlarge it"},
    {.kind = ProblemKind::kMemory,
     .name = "memory",
     .event = "is short of memory",
     .remedy = "Find the consumers with dbms.listPools() and SHOW TRANSACTIONS, or raise the limit"},
    {.kind = ProblemKind::kBackup,
     .name = "backup",
     .critical = true,
     .event = "cannot take backups",
     .remedy = "Repair the repository in backup_to, or the access to it. Backups resume by themselves"},
    {.kind = ProblemKind::kBackupRetention,
     .name = "backup_retention",
     .event = "cannot remove old backups",
     .remedy = "Check the repository in backup_to, and the permission to delete files there"},
    {.kind = ProblemKind::kCertificateInvalid,
     .name = "certificate_invalid",
     .critical = true,
     .event = "has an invalid certificate",
     .remedy = "Check the machine's clock, or replace the file in '{}'. No restart is needed"},
    {.kind = ProblemKind::kCertificateExpires,
     .name = "certificate_expires",
     .event = "has a certificate that expires soon",
     .remedy = "Replace the file in '{}'. No restart is needed"},
    {.kind = ProblemKind::kAuditLog,
     .name = "audit_log",
     .critical = true,
     .event = "cannot write its audit log",
     .remedy = "Free space in audit_log_dir, or repair its disk"},
    {.kind = ProblemKind::kCrash,
     .name = "crash",
     .event = "has crashed",
     .remedy =
         "Look for a crash report in the server's output. Without one, the process was killed or the machine failed",
     .shown_for = std::chrono::minutes(15)},
    {.kind = ProblemKind::kQuarantine,
     .name = "quarantine",
     .critical = true,
     .cluster_wide = true,
     .remedy = "Change the application or upgrade Graft, and then call dbms.quarantine.clear()"},
    {.kind = ProblemKind::kStoredStatement,
     .name = "stored_statement",
     .event = "has a failing trigger or job",
     .remedy = "Read the error in apoc.trigger.list() or apoc.periodic.list(). The leader's log names the database. "
               "A job that has failed for good is listed until apoc.periodic.cancel() removes it"},
    {.kind = ProblemKind::kHandoverBlocked,
     .name = "handover_blocked",
     .event = "cannot hand over its leadership",
     .remedy = "SHOW TRANSACTIONS on the leader lists the running writes. Wait for them, or terminate them"},
    {.kind = ProblemKind::kWritesBlocked,
     .name = "writes_blocked",
     .event = "has writes that have waited for seconds",
     .remedy = "SHOW TRANSACTIONS on the leader lists the waiting writes, and the transactions in their way. Wait for "
               "those transactions, or terminate them"},
    {.kind = ProblemKind::kNoLeader,
     .name = "no_leader",
     .critical = true,
     .stops_writes = true,
     .cluster_wide = true,
     .remedy = "Unless an election ends this within seconds, start a majority of the voters or repair their network"},
    {.kind = ProblemKind::kAway, .name = "away", .remedy = "Start the member, or check its machine and network"},
    {.kind = ProblemKind::kFailed,
     .name = "failed",
     .critical = true,
     .remedy = "Remove the cause and restart the member, or replace the member"},
    {.kind = ProblemKind::kHealing, .name = "healing", .remedy = "Wait, unless the cause asks for your help"},
    {.kind = ProblemKind::kDegraded, .name = "degraded", .remedy = "Check the member's disk, network and load"},
};

}  // namespace

std::span<const ProblemTraits> problem_kinds() { return kProblemKinds; }

const ProblemTraits& traits_of(ProblemKind kind) {
  const ProblemTraits* found = std::ranges::find(kProblemKinds, kind, &ProblemTraits::kind);
  GRAFT_CHECK(found != std::end(kProblemKinds));
  return *found;
}

const ProblemTraits* find_problem_kind(std::string_view name) {
  const ProblemTraits* found = std::ranges::find(kProblemKinds, name, &ProblemTraits::name);
  return found == std::end(kProblemKinds) ? nullptr : found;
}

}  // namespace graft::replication
