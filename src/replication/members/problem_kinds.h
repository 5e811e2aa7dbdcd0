#pragma once

// The kinds of problems, with their declared properties. docs/operate/health.md describes them for operators.

#include <chrono>
#include <cstdint>
#include <span>
#include <string_view>

namespace graft::replication {

enum class ProblemKind : uint8_t {
  kFenced,
  kNoSpace,
  kWritesStalled,
  kLostWrites,
  kHang,
  kDiskFull,
  kDiskNearlyFull,
  kMemory,
  kBackup,
  kBackupRetention,
  kCertificateInvalid,
  kCertificateExpires,
  kAuditLog,
  kCrash,
  kQuarantine,
  kStoredStatement,
  kHandoverBlocked,
  kWritesBlocked,
  // No component raises the following kinds: cluster_problems() derives them from the members' health.
  kNoLeader,
  kAway,
  kFailed,
  kHealing,
  kDegraded,
};

struct ProblemTraits {
  ProblemKind kind;
  const char* name;
  bool critical = false;
  bool stops_writes = false;    // in the whole cluster
  bool cluster_wide = false;    // all members report the same problem, which is listed once
  const char* event = nullptr;  // follows "node 1" in an event's summary; null: the kind has events of its own, or none
  const char* remedy = "";      // {} stands for the subject
  std::chrono::minutes shown_for{0};  // of a past incident, which nothing clears; 0: until it is cleared
};

std::span<const ProblemTraits> problem_kinds();
const ProblemTraits& traits_of(ProblemKind kind);
const ProblemTraits* find_problem_kind(std::string_view name);  // null: a newer program's kind

}  // namespace graft::replication
