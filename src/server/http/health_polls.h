#pragma once

// Measures how often load balancers check this member's health, so that a stop can give them time to notice.
// First io role.

#include <map>
#include <string>
#include <string_view>

#include "env/clock.h"

namespace graft::server {

class HealthPolls {
 public:
  static constexpr env::Duration kLongestNotice = std::chrono::seconds(15);

  // Call for each HTTP request. peer: "address:port".
  void note_request(std::string_view peer, std::string_view path, env::Duration now);
  // How long the slowest regular poller needs to take this member out of service. Zero if there is no such poller.
  env::Duration time_to_notice(env::Duration now) const;

 private:
  struct Poller {
    env::Duration last_poll{0};
    env::Duration last_gap{0}, previous_gap{0};  // zero: not measured yet
  };
  std::map<std::string, Poller> pollers_;  // by address and path
};

}  // namespace graft::server
