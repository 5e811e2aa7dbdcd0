#pragma once

// Chooses the time to live (TTL) of a routing table.
//
// With a TTL of 0 s, a driver fetches a table before every transaction, and so avoids members that have died meanwhile.
// For a mostly idle application that is worth the round trip. A busy application is hit by a failure anyway, and would
// pay for hundreds of round trips a second, so its tables get a TTL of one second.

#include <cstdint>

#include "env/clock.h"

namespace graft::server {

// Tracks the rate of one connection's routing requests.
class RouteLifetime {
 public:
  static constexpr env::Duration kBusyInterval = std::chrono::milliseconds(10);
  static constexpr uint32_t kBusyRequests = 8;

  // Call for each routing request; returns the TTL. `settled` means that there is a leader and no member is away.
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
