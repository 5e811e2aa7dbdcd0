#include "env/posix/process.h"

#include <fcntl.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <sys/file.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>

#include "env/fiber.h"
#include "env/posix/machine.h"
#include "env/posix/supervisor.h"

namespace graft::env {
namespace {

constexpr int kWakeUpSignal = SIGUSR2;
constexpr char kReady = 'R', kFailed = 'F';

Error system_error(const std::string& path, const char* operation) {
  return {ErrorCode::kIo, path + ": " + operation + ": " + std::strerror(errno)};
}

sigset_t watched_signals() {
  sigset_t set;
  sigemptyset(&set);
  for (int number : {SIGTERM, SIGINT, kWakeUpSignal}) sigaddset(&set, number);
  return set;
}

}  // namespace

// ---- daemon ----

void redirect_standard_streams_to_null() {
  const int null = ::open("/dev/null", O_RDWR | O_CLOEXEC);
  if (null < 0) return;
  for (int descriptor : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) ::dup2(null, descriptor);
  ::close(null);
}

std::string read_to_end(int descriptor) {
  std::string text;
  char buffer[512];
  while (true) {
    const ssize_t n = ::read(descriptor, buffer, sizeof buffer);
    if (n > 0) text.append(buffer, static_cast<size_t>(n));
    if (n == 0 || (n < 0 && errno != EINTR)) return text;
  }
}

Launch::~Launch() {
  if (pipe_ >= 0) ::close(pipe_);
}

void Launch::tell(const std::string& text) {
  if (pipe_ < 0) return;
  size_t written = 0;
  while (written < text.size()) {
    const ssize_t n = ::write(pipe_, text.data() + written, text.size() - written);
    if (n < 0 && errno != EINTR) break;
    if (n > 0) written += static_cast<size_t>(n);
  }
  ::close(pipe_);
  pipe_ = -1;
}

void Launch::ready() { tell(std::string(1, kReady)); }
void Launch::failed(const std::string& why) { tell(kFailed + why); }

std::unique_ptr<Launch> go_to_background() {
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0) {
    std::perror("pipe");
    std::exit(1);
  }
  std::fflush(nullptr);
  const pid_t child = ::fork();
  if (child < 0) {
    std::perror("fork");
    std::exit(1);
  }
  if (child == 0) {
    ::close(ends[0]);
    ::setsid();
    redirect_standard_streams_to_null();
    return std::make_unique<Launch>(ends[1]);
  }
  ::close(ends[1]);
  const std::string word = read_to_end(ends[0]);
  if (!word.empty() && word[0] == kReady) std::exit(0);
  std::fprintf(stderr, "%s\n",
               word.empty() ? "lgraph_server: ended before its ports were open; see its log" : word.c_str() + 1);
  std::exit(1);
}

// ---- the pid file ----

Result<std::unique_ptr<PidFile>> PidFile::create(const std::string& path) {
  const int descriptor = ::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0644);
  if (descriptor < 0) return system_error(path, "open");
  auto file = std::unique_ptr<PidFile>(new PidFile(path, descriptor));
  if (::flock(descriptor, LOCK_EX | LOCK_NB) != 0) {
    file->path_.clear();  // another process's: not ours to remove
    return Error{ErrorCode::kUnavailable, path + ": held by another process: the server runs already"};
  }
  GRAFT_TRY(file->write_own_pid());
  return file;
}

// Truncates last, so that a reader never finds the file of a running server empty.
Status PidFile::write_own_pid() {
  const std::string text = std::to_string(::getpid()) + "\n";
  if (::pwrite(descriptor_, text.data(), text.size(), 0) != std::ssize(text) ||
      ::ftruncate(descriptor_, std::ssize(text)) != 0)
    return system_error(path_, "write");
  return {};
}

PidFile::~PidFile() {
  if (!path_.empty()) ::unlink(path_.c_str());
  ::close(descriptor_);
}

std::optional<pid_t> pid_file_holder(const std::string& path) {
  const int descriptor = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (descriptor < 0) return std::nullopt;
  const bool held = ::flock(descriptor, LOCK_SH | LOCK_NB) != 0;
  const std::string text = held ? read_to_end(descriptor) : std::string();
  ::close(descriptor);
  const long pid = std::strtol(text.c_str(), nullptr, 10);
  return pid > 0 ? std::optional<pid_t>(static_cast<pid_t>(pid)) : std::nullopt;
}

// ---- signals ----

void take_signals() {
  const sigset_t set = watched_signals();
  ::pthread_sigmask(SIG_BLOCK, &set, nullptr);
  ::signal(SIGPIPE, SIG_IGN);
  ::signal(SIGHUP, SIG_IGN);  // systemd takes a death by it for a clean end, and would not restart the server
}

Signal wait_for_signal(Duration timeout) {
  const sigset_t set = watched_signals();
  while (true) {
    int number;
    if (timeout == Duration(0)) {
      number = ::sigwaitinfo(&set, nullptr);
    } else {
      const timespec limit{static_cast<time_t>(timeout.count() / 1'000'000'000),
                           static_cast<long>(timeout.count() % 1'000'000'000)};
      number = ::sigtimedwait(&set, nullptr, &limit);
      if (number < 0 && errno == EAGAIN) return Signal::kTimeout;
    }
    if (number == kWakeUpSignal) return Signal::kWakeUp;
    if (number > 0) {
      tell_supervisor(ServerEvent::kStopRequested);
      return Signal::kStop;
    }
  }
}

int stop_signal_descriptor() {
  sigset_t set = watched_signals();
  sigdelset(&set, kWakeUpSignal);
  return ::signalfd(-1, &set, SFD_CLOEXEC);
}

void wake_up() { ::kill(::getpid(), kWakeUpSignal); }

// ---- resources ----

Status check_directory_writable(const std::string& directory) {
  std::error_code ignored;
  std::filesystem::path path = std::filesystem::absolute(directory, ignored);
  while (!path.empty()) {
    struct stat info;
    if (::stat(path.c_str(), &info) == 0) {
      if (!S_ISDIR(info.st_mode)) return Error{ErrorCode::kIo, path.string() + " is not a directory"};
      if (::access(path.c_str(), W_OK | X_OK) != 0)
        return Error{ErrorCode::kIo, path.string() + " is not writable for this user"};
      return {};
    }
    if (errno != ENOENT) return system_error(path, "stat");
    if (path == path.parent_path()) break;
    path = path.parent_path();
  }
  return {};
}

void require_thread_stacks() {
  pthread_attr_t attributes;
  if (::pthread_getattr_default_np(&attributes) != 0) return;
  size_t bytes = 0;
  ::pthread_attr_getstacksize(&attributes, &bytes);
  ::pthread_attr_setstacksize(&attributes, std::max(bytes, Fiber::kStackBytes));
  ::pthread_setattr_default_np(&attributes);
  ::pthread_attr_destroy(&attributes);
}

void raise_thread_priority() { static_cast<void>(::setpriority(PRIO_PROCESS, 0, -10)); }  // 0: this thread (Linux)

size_t processor_count() {
  cpu_set_t set;
  if (::sched_getaffinity(0, sizeof set, &set) != 0) return 1;
  return std::min<uint64_t>(CPU_COUNT(&set), processor_quota());
}

}  // namespace graft::env
