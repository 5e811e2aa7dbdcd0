#pragma once

#include <thread>

#include "env/clock.h"

namespace graft::env {

// Blocks the calling thread, in real time. For workers only: no other role may wait.
inline void pause_thread(Duration duration) { std::this_thread::sleep_for(duration); }

}  // namespace graft::env
