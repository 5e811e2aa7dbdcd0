#pragma once

#include <cstdint>

#include "env/clock.h"

namespace graft::replication {

// Of the clients' writes that wait on the leader now, the one that has waited longest.
struct OldestWait {
  enum class Place : uint8_t { kQueue, kBackPressure, kReservation };
  env::Duration time{0};  // zero: no write waits
  Place place = Place::kQueue;
};

}  // namespace graft::replication
