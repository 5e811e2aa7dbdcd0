#include "sim/checkers/clocks.h"

#include <algorithm>
#include <utility>

#include "replication/members/presence.h"

namespace graft::sim {
namespace {

using std::chrono::milliseconds;

// For this long, other members extrapolate a member's last reported time with their own clocks.
constexpr Duration kClockReportLife = replication::Presence::kAwayAfter;
constexpr Duration kClockReportDrift = milliseconds(2);

Duration reached_by_majority(std::vector<Duration> times) {
  if (times.empty()) return Duration::zero();
  std::ranges::sort(times);
  return times[(times.size() - 1) / 2];
}

}  // namespace

ClockWitness::Voters ClockWitness::voters_known_to(int machine) {
  Voters voters;
  for (const replication::Member& member : cluster_.machine(machine).replica->status().members) {
    if (!member.learner) voters.push_back(member.id);
  }
  return voters;
}

int64_t ClockWitness::reached_ms() {
  const Duration now = cluster_.scheduler().now();
  if (std::exchange(looked_at_, now) == now) return reached_ / milliseconds(1);
  for (int i = 0; i < cluster_.size(); i++) machines_[cluster_.machine(i).id].insert(i);
  std::set<Voters> current;
  for (const int i : cluster_.up()) current.insert(voters_known_to(i));
  // Since the last call, a leader may have decided under the old or the new set of voters.
  configurations_.insert(current.begin(), current.end());
  for (const Voters& voters : configurations_) {
    std::vector<Duration> times;
    for (const raft::MemberId id : voters) {
      Duration& latest = times.emplace_back(0);
      for (const int i : machines_[id])
        latest = std::max(latest, cluster_.machine(i).clock->latest_wall(kClockReportLife));
    }
    reached_ = std::max(reached_, reached_by_majority(std::move(times)) + kClockReportDrift);
  }
  if (!current.empty()) configurations_ = std::move(current);
  return reached_ / milliseconds(1);
}

int64_t ClockWitness::majority_ms() {
  const int leader = cluster_.leader();
  if (leader < 0) return 0;
  std::vector<Duration> times;
  for (const raft::MemberId id : voters_known_to(leader)) {
    std::vector<Duration> own;  // two, while a copy runs beside the member
    for (const int i : cluster_.up()) {
      if (cluster_.machine(i).id == id) own.push_back(cluster_.machine(i).clock->wall());
    }
    times.push_back(own.empty() ? Duration::zero() : std::ranges::min(own));
  }
  return reached_by_majority(std::move(times)) / milliseconds(1);
}

int64_t ClockWitness::earliest_since_ms(Duration moment) {
  Duration earliest = Duration::max();
  for (int i = 0; i < cluster_.size(); i++)
    earliest = std::min(earliest, cluster_.machine(i).clock->earliest_wall_since(moment));
  return earliest / milliseconds(1);
}

}  // namespace graft::sim
