#include "env/posix/supervisor.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <future>
#include <iterator>
#include <thread>

#include <fmt/format.h>

#include "env/posix/clock.h"
#include "env/posix/machine.h"
#include "env/posix/trace.h"
#include "env/trace.h"

namespace graft::env {
namespace {

constexpr int kMaxFailedStarts = 5;
// A start has failed if the server ends before it has served for this long.
constexpr Duration kStableUptime = std::chrono::minutes(1);
constexpr Duration kFirstRestartPause = std::chrono::milliseconds(500);
constexpr int kMaxPauseDoublings = 4;
constexpr timespec kOomSampleInterval{30, 0};

// Shared memory between the supervisor and its current child, or the content of the file of record_start().
struct SupervisedState {
  std::atomic<Duration> serving_since{Duration::max()};
  std::atomic<bool> stop_requested{false}, crashed_in_statement{false}, start_refused{false};
  int failed_starts = 0, refused_starts = 0;
};

SupervisedState* supervised = nullptr;
std::atomic<bool> has_taken_stop_signal{false};
std::string claimed_pid_file;
PidFile* supervisors_pid_file = nullptr;  // the supervisor never removes the file, which a new server may own by then

// Operators' scripts look for the server with pgrep, pidof or ps, and expect one process.
class ProcessTitle {
 public:
  ProcessTitle() {
    std::ifstream file("/proc/self/cmdline");
    arguments_.assign(std::istreambuf_iterator<char>(file), {});
    ::prctl(PR_GET_NAME, name_);
  }
  void set(const std::string& title) const {
    ::prctl(PR_SET_NAME, title.c_str());
    if (arguments_.empty()) return;
    std::memset(program_invocation_name, 0, arguments_.size());
    title.copy(program_invocation_name, arguments_.size() - 1);
  }
  void restore() const {
    ::prctl(PR_SET_NAME, name_);
    std::ranges::copy(arguments_, program_invocation_name);
  }

 private:
  std::string arguments_;
  char name_[16] = {};
};

sigset_t supervisor_signals() {
  sigset_t set;
  sigemptyset(&set);
  for (const int number : {SIGTERM, SIGINT, SIGCHLD}) sigaddset(&set, number);
  return set;
}

// Passes requests to stop on to the child. Returns whether the child has failed, rather than been ended on purpose.
bool await_child(pid_t child, uint64_t oom_kills_before, const CrashReportOptions& log) {
  const sigset_t signals = supervisor_signals();
  uint64_t latest_oom_kills = oom_kills_before;
  int status = 0;
  while (::waitpid(child, &status, WNOHANG) == 0) {
    const int number = ::sigtimedwait(&signals, nullptr, &kOomSampleInterval);
    // Old kills concern other processes. The baseline lags by one sample, because a large process takes time to die.
    if (number < 0 && errno == EAGAIN) oom_kills_before = std::exchange(latest_oom_kills, oom_kill_count());
    if (number != SIGTERM && number != SIGINT) continue;
    supervised->stop_requested = true;
    ::kill(child, SIGTERM);
  }
  if (!WIFSIGNALED(status)) return WEXITSTATUS(status) != 0;
  if (WTERMSIG(status) != SIGKILL) return true;
  const bool out_of_memory = oom_kill_count() > oom_kills_before;
  write_crash_line(log, out_of_memory
                            ? "the server was killed by SIGKILL, and its control group reports an out-of-memory "
                              "kill. Lower memory_limit_mb, or provide more memory"
                            : "the server was killed by SIGKILL, and stays down until -d start. If nobody sent "
                              "that signal, look for an out-of-memory kill in the kernel's log");
  return out_of_memory;
}

// Call once after each server has ended. Returns an error if no further server is to start.
Status count_failed_start() {
  const bool was_refused = supervised->start_refused.exchange(false);
  supervised->refused_starts = was_refused ? supervised->refused_starts + 1 : 0;
  if (was_refused) return {};
  const Duration serving_since = supervised->serving_since.exchange(Duration::max());
  const bool was_stable = serving_since < PosixClock().monotonic() - kStableUptime;
  // A statement's crash must not count, or a client could exhaust the attempts.
  const bool start_succeeded = supervised->crashed_in_statement.exchange(false) || was_stable;
  supervised->failed_starts = start_succeeded ? 0 : supervised->failed_starts + 1;
  if (supervised->failed_starts < kMaxFailedStarts) return {};
  return Error{ErrorCode::kUnavailable,
               fmt::format("the server has failed {} times in a row soon after its start, and is not started again",
                           kMaxFailedStarts)};
}

Duration pause_after(int attempts) {
  return attempts < 2 ? Duration(0) : kFirstRestartPause * (1 << std::min(attempts - 2, kMaxPauseDoublings));
}

// A server takes its signals only once it has started, and its start may hang too.
bool is_asked_to_stop() {
  sigset_t pending;
  ::sigpending(&pending);
  return has_taken_stop_signal || sigismember(&pending, SIGTERM) == 1 || sigismember(&pending, SIGINT) == 1;
}

[[noreturn]] void exit_without_waiting(const std::string& complaint, bool is_clean) {
  ::alarm(2);  // the disks of the log and of the pid file may hang too
  trace(TraceLevel::kError, "server", "{}", complaint);
  trace_flush();
  if (is_clean) ::unlink(claimed_pid_file.c_str());
  ::_exit(is_clean ? 0 : 1);
}

// Returns false if an operator has started another server since the crash.
bool hold_pid_file(const std::string& path) {
  if (supervisors_pid_file != nullptr) {
    static_cast<void>(supervisors_pid_file->write_own_pid());
    return true;
  }
  // `-d status` locks the file for a moment, so one refusal proves nothing.
  for (int attempt = 0; attempt < 10 && supervisors_pid_file == nullptr; ++attempt) {
    if (auto created = PidFile::create(path); created.ok()) supervisors_pid_file = created->release();
    else ::usleep(10'000);
  }
  return supervisors_pid_file != nullptr || !pid_file_holder(path);
}

// Returns when the next server is to start, or ends the supervisor.
void prepare_restart(const SupervisorOptions& options) {
  if (const Status counted = count_failed_start(); !counted.ok()) {
    write_crash_line(options.log, fmt::format("{}. {}", counted.error().message, options.advice));
    ::_exit(1);
  }
  if (!hold_pid_file(options.pid_file)) ::_exit(0);
  const Duration pause = pause_after(std::max(supervised->failed_starts, supervised->refused_starts));
  write_crash_line(options.log, fmt::format("the server has ended unexpectedly, and is started again in {} ms",
                                            pause / std::chrono::milliseconds(1)));
  if (pause > Duration(0) && wait_for_signal(pause) == Signal::kStop) ::_exit(0);
}

}  // namespace

void supervise(const SupervisorOptions& options, Launch& launch) {
  void* const shared =
      ::mmap(nullptr, sizeof(SupervisedState), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  GRAFT_CHECK(supervised == nullptr && shared != MAP_FAILED);
  supervised = new (shared) SupervisedState;
  take_signals();
  ::signal(SIGCHLD, SIG_DFL);  // an inherited SIG_IGN would discard the child's status
  const sigset_t signals = supervisor_signals();
  ::sigprocmask(SIG_BLOCK, &signals, nullptr);
  const ProcessTitle title;
  title.set("graft-restarter");
  const pid_t supervisor = ::getpid();
  for (bool first = true;; first = false) {
    const uint64_t oom_kills = oom_kill_count();
    const pid_t child = ::fork();
    if (child == 0) {
      ::prctl(PR_SET_PDEATHSIG, SIGKILL);
      if (::getppid() != supervisor) ::_exit(1);
      return title.restore();
    }
    if (child < 0) write_crash_line(options.log, fmt::format("the server cannot be started: {}", std::strerror(errno)));
    launch.close();
    const bool failed = child < 0 || await_child(child, oom_kills, options.log);
    if (!failed || supervised->stop_requested) ::_exit(0);
    if (first && supervised->serving_since.load() == Duration::max()) ::_exit(1);
    prepare_restart(options);
  }
}

Status record_start(const std::string& path) {
  GRAFT_CHECK(supervised == nullptr);
  const int file = ::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
  if (file < 0) return {};
  constexpr off_t kBytes = sizeof(SupervisedState);
  const bool is_first = ::lseek(file, 0, SEEK_END) < kBytes;
  void* const shared = ::posix_fallocate(file, 0, kBytes) == 0
                           ? ::mmap(nullptr, kBytes, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0)
                           : MAP_FAILED;
  ::close(file);
  if (shared == MAP_FAILED) return {};
  supervised = static_cast<SupervisedState*>(shared);
  if (is_first || supervised->stop_requested) {
    supervised = new (shared) SupervisedState;
    return {};
  }
  Status counted = count_failed_start();
  supervised->stop_requested = !counted.ok();  // the operator's next start gets new attempts
  std::this_thread::sleep_for(pause_after(supervised->refused_starts));
  return counted;
}

Result<std::unique_ptr<PidFile>> claim_pid_file(const std::string& path) {
  std::unique_ptr<PidFile> file(std::exchange(supervisors_pid_file, nullptr));
  if (file == nullptr) {
    GRAFT_TRY_ASSIGN(file, PidFile::create(path));
  } else if (!supervised->stop_requested) {  // `-d stop` would take a new number for the end of the server
    GRAFT_TRY(file->write_own_pid());
  }
  if (supervised != nullptr) supervised->serving_since = PosixClock().monotonic();
  claimed_pid_file = path;
  return file;
}

void limit_stop_time(Duration limit) {
  std::thread([limit] {
    ::prctl(PR_SET_NAME, "stop-limit");
    while (!is_asked_to_stop()) std::this_thread::sleep_for(std::chrono::seconds(1));
    std::this_thread::sleep_for(limit);
    exit_without_waiting(
        fmt::format("the stop has not finished in {} s, perhaps because a disk hangs: the process ends",
                    limit / std::chrono::seconds(1)),
        false);
  }).detach();
}

void finish_stop_within(Duration limit, const std::string& complaint, const std::function<void()>& step) {
  std::promise<void> finished;
  const std::jthread guard([&, done = finished.get_future()] {
    if (done.wait_for(limit) == std::future_status::timeout) exit_without_waiting(complaint, true);
  });
  step();
  finished.set_value();
}

void tell_supervisor(ServerEvent event) {
  if (event == ServerEvent::kStopRequested) has_taken_stop_signal = true;
  if (supervised == nullptr) return;
  switch (event) {
    case ServerEvent::kStopRequested: supervised->stop_requested = true; return;
    case ServerEvent::kCrashedInStatement: supervised->crashed_in_statement = true; return;
    case ServerEvent::kStartRefused: supervised->start_refused = true; return;
  }
}

}  // namespace graft::env
