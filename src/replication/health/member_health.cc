#include "replication/health/member_health.h"

#include <algorithm>
#include <utility>

#include "base/codec.h"
#include "env/printable.h"
#include "replication/members/latency.h"

namespace graft::replication {

namespace {

void write_latency(ByteWriter* out, std::optional<env::Duration> time) { out->zigzag(time ? time->count() : -1); }

std::optional<env::Duration> read_latency(ByteReader* in) {
  const env::Duration time(in->zigzag());
  return time.count() < 0 ? std::nullopt : std::optional(std::min(time, 2 * LatencyEstimate::kLongest));
}

}  // namespace

const char* health_name(Health health) {
  switch (health) {
    case Health::kUp: return "up";
    case Health::kFilling: return "filling";
    case Health::kHealing: return "healing";
    case Health::kFailed: return "failed";
    case Health::kLagging: return "lagging";
    case Health::kAway: return "away";
    case Health::kFenced: return "fenced";
  }
  return "unknown";
}

std::optional<raft::LogIndex> first_divergence(const std::vector<MemberHealth>& members,
                                               std::optional<raft::LogIndex> first) {
  for (const MemberHealth& member : members) {
    const std::optional<raft::LogIndex> found = member.branch ? member.branch->found : std::nullopt;
    if (found && (first.value_or(0) == 0 || (*found != 0 && found < first))) first = found;
  }
  return first;
}

std::string encode_self_report(const SelfReport& report) {
  std::string bytes;
  ByteWriter out(&bytes);
  out.u8(static_cast<uint8_t>(report.health));
  out.u64(report.term);
  out.u64(report.history_checksum);
  out.bytes(env::printable(report.reason));
  out.u64(report.leader);
  out.u8(report.ready ? 1 : 0);
  out.u8(report.cut_off ? 1 : 0);
  out.zigzag(report.wall.value_or(env::Duration(0)).count());
  out.bytes(report.profile.zone);
  out.u32(report.profile.leader_priority);
  write_latency(&out, report.profile.fsync);
  out.u8(report.profile.fsync_is_recent ? 1 : 0);
  write_latency(&out, report.profile.commit_time);
  out.varint(report.profile.erasure);
  out.bytes(report.quarantine);
  out.bytes(env::printable(report.profile.leftovers));
  out.varint(report.profile.archived);
  out.varint(report.profile.spare_bytes);
  out.bytes(report.fence);
  out.u8(report.profile.may_doubt ? 1 : 0);
  out.bytes(encode_problems(report.problems));
  out.bytes(report.version);
  out.varint(report.profile.stuck.size());
  for (const raft::MemberId id : report.profile.stuck) out.varint(id);
  out.u8(report.branch ? 1 : 0);
  if (report.branch) report.branch->write(&out);
  return bytes;
}

SelfReport decode_self_report(std::string_view bytes) {
  ByteReader in(bytes);
  SelfReport report{static_cast<Health>(in.u8()), in.u64(), in.u64(), env::printable(in.bytes())};
  report.leader = in.u64();
  report.ready = in.u8() != 0;
  report.cut_off = in.u8() != 0;
  report.wall = env::Duration(std::clamp<int64_t>(in.zigzag(), 0, INT64_MAX / 2));
  report.profile = {env::printable(in.bytes()), in.u32(), read_latency(&in), in.u8() != 0, read_latency(&in)};
  report.profile.erasure = in.varint();
  report.quarantine = in.bytes();
  report.profile.leftovers = env::printable(in.bytes());
  report.profile.archived = in.varint();
  report.profile.spare_bytes = in.varint();
  report.fence = in.bytes();
  report.profile.may_doubt = in.u8() != 0;
  report.problems = decode_problems(in.bytes());
  report.version = env::printable(in.bytes());
  for (uint64_t left = in.varint(); left > 0 && in.ok(); --left) report.profile.stuck.push_back(in.varint());
  if (in.u8() != 0) report.branch = Branch::read(&in);
  if (!in.ok() || report.health > Health::kFailed) return {};
  return report;
}

void HealthTracker::on_applied(raft::LogIndex applied, raft::LogIndex commit, env::Duration now) {
  const bool returns = health_.value_or(Health::kAway) == Health::kAway;
  applied_ = applied;
  lag_ = commit - std::min(commit, applied);
  if (returns || lag_ == 0) {
    lagging_ = false;
  } else {
    const bool late = now - target_set_ > kLaggingAfter;
    lagging_ = late || (lagging_ && applied < target_);
    if (applied < target_) return;
  }
  target_ = commit;
  target_set_ = now;
}

MemberHealth HealthTracker::judge(const Presence& presence, raft::LogIndex commit, env::Duration now,
                                  env::Duration wall) {
  MemberHealth out;
  out.health = report_.health;
  out.reason = report_.reason;
  out.term = report_.term;
  out.version = report_.version;
  out.leader = report_.leader;
  out.applied = applied_;
  out.lag = lag_;
  if (const std::optional<env::Duration> contact = presence.last_contact(now)) out.last_seen = wall - (now - *contact);
  env::Duration began = wall;
  if (presence.is_away(now)) {
    out.health = Health::kAway;
    out.reason = presence.reason(now);
    out.lag = commit - std::min(commit, applied_);
    began = out.last_seen.value_or(wall);
  } else if (out.health == Health::kUp && !report_.fence.empty()) {
    out.health = Health::kFenced;
  } else if (out.health == Health::kUp && lagging_) {
    out.health = Health::kLagging;
    if (out.reason.empty()) out.reason = "it is more than 3 s behind in applying the log";
    began = wall - kLaggingAfter;
  }
  if (out.health != Health::kAway) {
    out.problems = report_.problems;
    out.branch = report_.branch;
  }
  if (std::exchange(health_, out.health) != out.health) since_ = began;
  out.since = since_;
  return out;
}

}  // namespace graft::replication
