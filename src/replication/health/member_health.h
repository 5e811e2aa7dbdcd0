#pragma once

// A member's health, as seen by itself or another member. A member that lags leaves the routing tables.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "env/clock.h"
#include "replication/health/branch.h"
#include "replication/members/member.h"
#include "replication/members/presence.h"
#include "replication/members/problems.h"

namespace graft::replication {

// These values are sent on the wire. kFilling: receiving a snapshot. kFailed: responds, but no longer serves.
enum class Health : uint8_t { kUp = 0, kFilling = 1, kHealing = 2, kFailed = 3, kLagging = 4, kAway = 5, kFenced = 6 };
const char* health_name(Health health);  // "up"

struct MemberHealth {
  Member member;
  bool leads = false;
  Health health = Health::kAway;
  std::string reason;                      // empty: nothing is wrong
  env::Duration since{0};                  // wall clock: when this health began
  std::optional<env::Duration> last_seen;  // wall clock; nullopt: not since this process started
  raft::Term term = 0;                     // 0: not known
  raft::LogIndex applied = 0;              // when it was last seen
  std::optional<uint64_t> lag;             // committed entries that it has not applied; nullopt: not known
  MemberProfile profile;
  std::optional<env::Duration> round_trip;           // from the observing member
  std::optional<env::Duration> degraded_since = {};  // wall clock: since when a member that serves has had a `reason`
  std::vector<Problem> problems = {};  // as reported; empty for the observer, and for a member that is away
  std::string version = {};            // as last reported; empty: not known
  raft::MemberId leader = 0;           // the leader that it follows, as last reported
  std::optional<Branch> branch = {};   // as reported; nullopt for a member that is away
};

// The lowest index at which one of the members, or the caller, has found histories to differ. See Branch::found.
std::optional<raft::LogIndex> first_divergence(const std::vector<MemberHealth>& members,
                                               std::optional<raft::LogIndex> first = std::nullopt);

// The status that a member reports in each pong.
struct SelfReport {
  Health health = Health::kUp;
  raft::Term term = 0;
  uint64_t history_checksum = 0;  // 0: there is no history to fetch
  std::string reason;
  raft::MemberId leader = 0;  // see MemberReport
  bool ready = true;
  bool cut_off = false;
  std::optional<env::Duration> wall;   // its clock when it sent the report; nothing without a report
  MemberProfile profile;               // sent only together with `wall`
  std::string quarantine = {};         // likewise; see encode_quarantine. Empty: there are no entries
  std::string fence = {};              // likewise; the certificate by which the member is fenced, if it is
  std::vector<Problem> problems = {};  // likewise
  std::string version = {};            // likewise
  std::optional<Branch> branch = {};   // likewise
};
std::string encode_self_report(const SelfReport& report);
// A malformed report gives the defaults.
SelfReport decode_self_report(std::string_view bytes);

// Derives one member's health from its messages. Times are monotonic.
class HealthTracker {
 public:
  static constexpr env::Duration kLaggingAfter = std::chrono::seconds(3);

  // commit: the highest index that is known to be committed now.
  void on_applied(raft::LogIndex applied, raft::LogIndex commit, env::Duration now);
  void on_report(SelfReport report) { report_ = std::move(report); }

  // Leaves `member` and `leads` empty. wall: the wall clock at `now`.
  MemberHealth judge(const Presence& presence, raft::LogIndex commit, env::Duration now, env::Duration wall);

 private:
  SelfReport report_;
  raft::LogIndex applied_ = 0;
  uint64_t lag_ = 0;  // when it was last heard: followers hear of each other only twice a second
  // The member lags if it takes too long to apply up to a sampled commit index.
  raft::LogIndex target_ = 0;
  env::Duration target_set_{0};
  bool lagging_ = false;
  std::optional<Health> health_;
  env::Duration since_{0};  // wall clock
};

}  // namespace graft::replication
