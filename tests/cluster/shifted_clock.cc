// Tests preload this library to let hours pass at once. The time of day is ahead by as many seconds as the file
// GRAFT_CLOCK_SHIFT says, in 8 bytes that a test may overwrite while the server runs.

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cstdint>
#include <cstdlib>
#include <ctime>

namespace {

const volatile int64_t* map_shift() {
  const char* const path = std::getenv("GRAFT_CLOCK_SHIFT");
  void* const memory = mmap(nullptr, sizeof(int64_t), PROT_READ, MAP_SHARED, open(path, O_RDONLY | O_CLOEXEC), 0);
  if (memory == MAP_FAILED) std::abort();
  return static_cast<const volatile int64_t*>(memory);
}

}  // namespace

extern "C" int clock_gettime(clockid_t clock, timespec* time) noexcept {
  static const volatile int64_t* const shift_seconds = map_shift();
  const auto result = static_cast<int>(syscall(SYS_clock_gettime, clock, time));
  if (result == 0 && clock == CLOCK_REALTIME) time->tv_sec += *shift_seconds;
  return result;
}
