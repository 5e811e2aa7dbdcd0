#include "server/http/health_polls.h"

#include <algorithm>
#include <utility>

namespace graft::server {
namespace {

constexpr size_t kMaxPollers = 256;
constexpr env::Duration kShortestPollGap = std::chrono::milliseconds(100);  // closer requests count as one poll
constexpr env::Duration kLongestPollGap = std::chrono::minutes(1);
// By default, HAProxy and Kubernetes act after three failed checks. The fourth interval is for their reaction.
constexpr int kPollsToNotice = 4;

}  // namespace

void HealthPolls::note_request(std::string_view peer, std::string_view path, env::Duration now) {
  if (path != "/health/ready" && path != "/health/current" && path != "/health/leader") return;
  const std::string key = std::string(peer.substr(0, peer.rfind(':'))).append(path);
  Poller& poller = pollers_.try_emplace(key, Poller{.last_poll = now}).first->second;
  if (const env::Duration gap = now - poller.last_poll; gap > kLongestPollGap) poller = {.last_poll = now};
  else if (gap >= kShortestPollGap) poller = {.last_poll = now, .last_gap = gap, .previous_gap = poller.last_gap};
  if (pollers_.size() > kMaxPollers)
    pollers_.erase(std::ranges::min_element(pollers_, {}, [](const auto& entry) { return entry.second.last_poll; }));
}

env::Duration HealthPolls::time_to_notice(env::Duration now) const {
  env::Duration slowest(0);
  for (const auto& [key, poller] : pollers_) {
    const env::Duration interval = std::max(poller.last_gap, poller.previous_gap);
    const bool still_polls = now - poller.last_poll <= 2 * interval + std::chrono::seconds(1);
    if (poller.previous_gap > env::Duration(0) && still_polls) slowest = std::max(slowest, interval);
  }
  if (slowest == env::Duration(0)) return slowest;
  return std::clamp<env::Duration>(kPollsToNotice * slowest, std::chrono::seconds(2), kLongestNotice);
}

}  // namespace graft::server
