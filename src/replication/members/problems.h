#pragma once

// The problems of one member that an operator has to know of. Components raise and clear their problems here, and all
// reports are made from these records (health/cluster_problems.h).

#include <atomic>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/mutex.h"
#include "base/result.h"
#include "env/clock.h"
#include "raft/raft_node.h"
#include "replication/members/problem_kinds.h"

namespace graft::replication {

struct Problem {
  std::string kind;           // a name, so that a program can show the kinds of a newer program
  std::string subject;        // distinguishes the problems of one kind; the metrics show it without a login
  raft::MemberId member = 0;  // 0: the whole cluster
  bool critical = false;
  bool stops_writes = false;
  env::Duration since{0};   // wall clock
  std::string cause;        // every user may read the cause, so it names no database, user or data
  std::string detail;       // only for administrators
  std::string advice = {};  // replaces the kind's remedy, if the observer knows better; not sent to other members

  static Problem of(ProblemKind kind, raft::MemberId member, env::Duration since, std::string cause);
  const char* severity() const { return critical ? "critical" : "warning"; }
  std::string detailed_cause() const { return detail.empty() ? cause : cause + ": " + detail; }
  std::string remedy() const;
  bool operator==(const Problem&) const = default;
};

// Thread-safe.
class Problems {
 public:
  static constexpr size_t kMaxSubjects = 4;  // of one kind; further subjects are ignored
  static constexpr size_t kMaxTextBytes = 400;

  Problems(raft::MemberId self, const env::Clock& clock) : self_(self), clock_(clock) {}

  // Raising a problem again replaces its texts, and keeps its start unless it is a new incident.
  void raise(ProblemKind kind, std::string_view cause, std::string_view detail = {}, std::string_view subject = {});
  void clear(ProblemKind kind, std::string_view subject = {});
  // Raises the problem, or clears the problem if the cause is empty.
  void set(ProblemKind kind, std::string_view cause) { cause.empty() ? clear(kind) : raise(kind, cause); }

  // These two take no lock unless the kind is raised, so every statement can afford them.
  bool has(ProblemKind kind) const { return (raised_kinds_.load() & bit_of(kind)) != 0; }
  Status check(ProblemKind kind) const;  // kUnavailable, with the cause and the remedy

  std::vector<Problem> list() const;

 private:
  static uint64_t bit_of(ProblemKind kind) { return uint64_t{1} << static_cast<unsigned>(kind); }

  const raft::MemberId self_;
  const env::Clock& clock_;
  mutable Mutex mutex_;
  std::map<ProblemKind, std::vector<Problem>> raised_ ABSL_GUARDED_BY(mutex_);
  std::atomic<uint64_t> raised_kinds_{0};
};

// For pongs. Remedies are not sent, because the receiver knows them. Malformed bytes decode to no problems.
std::string encode_problems(const std::vector<Problem>& problems);
std::vector<Problem> decode_problems(std::string_view bytes);

}  // namespace graft::replication
