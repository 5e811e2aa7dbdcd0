// counts.py preloads this library into servers, so the product pays nothing for being counted. The library counts the
// allocations and mutex locks of all threads, in the file $GRAFT_COUNTS/PID.
//
// It also slows the monotonic clock. A server chooses a statement's thread by the time that earlier runs took, and has
// timers that allocate and lock. With a slow clock, a slow or busy machine gives the counts of a fast and idle one.

#include <dlfcn.h>
#include <execinfo.h>
#include <fcntl.h>
#include <pthread.h>
#include <semaphore.h>
#include <sys/mman.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include <atomic>
#include <cstdint>
#include <cstdlib>
#include <ctime>
#include <new>
#include <string>

// The definition that this library hides.
#define NEXT(type, name)                                         \
  [] {                                                           \
    using Function = type;                                       \
    static const auto next = Function(::dlsym(RTLD_NEXT, name)); \
    return next;                                                 \
  }()
#define NEXT_OF(function) NEXT(decltype(&::function), #function)

namespace {

constexpr int64_t kClockSlowdown = 10, kSecond = 1'000'000'000;
constexpr int kFrames = 15;
constexpr uint64_t kLock = UINT64_MAX;

// counts.py knows this layout.
struct Counts {
  std::atomic<uint64_t> allocations, bytes, locks;
  std::atomic<uint64_t> wanted_stacks, taken_stacks;
  struct Stack {
    uint64_t bytes;  // or kLock
    void* frames[kFrames];
  } stacks[1 << 18];
};

Counts* counts = nullptr;
[[gnu::tls_model("initial-exec")]] thread_local bool is_counting = false;

[[gnu::constructor]] void open_counts() {
  const char* const folder = std::getenv("GRAFT_COUNTS");
  if (folder == nullptr) return;
  const int file = ::open((folder + ("/" + std::to_string(::getpid()))).c_str(), O_RDWR | O_CREAT, 0600);
  if (::ftruncate(file, sizeof(Counts)) != 0) std::abort();
  void* const memory = ::mmap(nullptr, sizeof(Counts), PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  if (memory == MAP_FAILED) std::abort();
  ::close(file);
  counts = static_cast<Counts*>(memory);
}

// Counts one call, but not the calls that the allocator or the unwinder makes meanwhile.
class CountedCall {
 public:
  explicit CountedCall(uint64_t bytes) : is_outermost_(!is_counting && counts != nullptr) {
    if (!is_outermost_) return;
    is_counting = true;
    ++(bytes == kLock ? counts->locks : counts->allocations);
    if (bytes != kLock) counts->bytes += bytes;
    if (counts->taken_stacks >= counts->wanted_stacks) return;
    Counts::Stack& stack = counts->stacks[counts->taken_stacks++ % std::size(counts->stacks)];
    stack = {.bytes = bytes};
    ::backtrace(stack.frames, kFrames);
  }
  ~CountedCall() {
    if (is_outermost_) is_counting = false;
  }
  CountedCall(const CountedCall&) = delete;
  CountedCall& operator=(const CountedCall&) = delete;

 private:
  const bool is_outermost_;
};

int64_t nanoseconds_of(timespec time) { return time.tv_sec * kSecond + time.tv_nsec; }
timespec time_of(int64_t nanoseconds) { return {nanoseconds / kSecond, nanoseconds % kSecond}; }
timespec real_time(clockid_t clock, timespec slow) {
  return clock == CLOCK_MONOTONIC ? time_of(nanoseconds_of(slow) * kClockSlowdown) : slow;
}

}  // namespace

// ---- allocations and locks

void* malloc(size_t bytes) noexcept {
  const CountedCall call(bytes);
  return NEXT_OF(malloc)(bytes);
}

void* calloc(size_t count, size_t bytes) noexcept {
  const CountedCall call(count * bytes);
  return NEXT_OF(calloc)(count, bytes);
}

void* realloc(void* memory, size_t bytes) noexcept {
  const CountedCall call(bytes);
  return NEXT_OF(realloc)(memory, bytes);
}

void* aligned_alloc(size_t alignment, size_t bytes) noexcept {
  const CountedCall call(bytes);
  return NEXT_OF(aligned_alloc)(alignment, bytes);
}

int posix_memalign(void** memory, size_t alignment, size_t bytes) noexcept {
  const CountedCall call(bytes);
  return NEXT_OF(posix_memalign)(memory, alignment, bytes);
}

void* operator new(size_t bytes) {
  const CountedCall call(bytes);
  return NEXT(void* (*)(size_t), "_Znwm")(bytes);
}

void* operator new(size_t bytes, std::align_val_t alignment) {
  const CountedCall call(bytes);
  return NEXT(void* (*)(size_t, std::align_val_t), "_ZnwmSt11align_val_t")(bytes, alignment);
}

void* operator new(size_t bytes, const std::nothrow_t& tag) noexcept {
  const CountedCall call(bytes);
  return NEXT(void* (*)(size_t, const std::nothrow_t&), "_ZnwmRKSt9nothrow_t")(bytes, tag);
}

void* operator new[](size_t bytes) { return operator new(bytes); }
void* operator new[](size_t bytes, std::align_val_t alignment) { return operator new(bytes, alignment); }

int pthread_mutex_lock(pthread_mutex_t* mutex) noexcept {
  const CountedCall call(kLock);
  return NEXT_OF(pthread_mutex_lock)(mutex);
}

// ---- the slow clock, and the waits for it

int clock_gettime(clockid_t clock, timespec* now) noexcept {
  const int result = NEXT_OF(clock_gettime)(clock, now);
  if (clock == CLOCK_MONOTONIC) *now = time_of(nanoseconds_of(*now) / kClockSlowdown);
  return result;
}

int sem_clockwait(sem_t* semaphore, clockid_t clock, const timespec* deadline) {
  const timespec real = real_time(clock, *deadline);
  return NEXT_OF(sem_clockwait)(semaphore, clock, &real);
}

int pthread_cond_clockwait(pthread_cond_t* condition, pthread_mutex_t* mutex, clockid_t clock,
                           const timespec* deadline) {
  const timespec real = real_time(clock, *deadline);
  return NEXT_OF(pthread_cond_clockwait)(condition, mutex, clock, &real);
}

int timerfd_settime(int timer, int flags, const itimerspec* times, itimerspec* former) noexcept {
  const itimerspec real{real_time(CLOCK_MONOTONIC, times->it_interval), real_time(CLOCK_MONOTONIC, times->it_value)};
  return NEXT_OF(timerfd_settime)(timer, flags, &real, former);
}
