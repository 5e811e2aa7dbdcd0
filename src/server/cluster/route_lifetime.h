#pragma once

// How long a driver may keep a routing table.
//
// With 0 s it asks before every transaction, and so never sends one to a member that has died meanwhile. That is worth
// the round trip to an application that is mostly idle. One that is nearly always in a transaction meets the failure
// anyway, and would pay the round trip hundreds of times a second: its tables live for one second.

#include <cstdint>

#include "env/clock.h"

namespace graft::server {

// One for each connection.
class RouteLifetime {
 public:
  static constexpr env::Duration kBusyInterval = std::chrono::milliseconds(10);
  static constexpr uint32_t kBusyRequests = 8;

  // Call for each request. settled: there is a leader, and no member is away.
  int64_t seconds(env::Duration now, bool settled) {
    in_a_row_ = settled && now - last_ < kBusyInterval ? in_a_row_ + 1 : 0;
    last_ = now;
    return in_a_row_ >= kBusyRequests ? 1 : 0;
  }

 private:
  env::Duration last_{0};
  uint32_t in_a_row_ = 0;
};

}  // namespace graft::server
