#pragma once

#include <atomic>
#include <thread>

#include "env/clock.h"

namespace graft::env {

// The simulator runs all roles of all members in one thread, so a worker that waited for another would wait for ever.
inline std::atomic<bool> workers_can_wait{true};

// Blocks the calling thread, in real time. For workers only: no other role may wait.
inline void pause_thread(Duration duration) { std::this_thread::sleep_for(duration); }

}  // namespace graft::env
