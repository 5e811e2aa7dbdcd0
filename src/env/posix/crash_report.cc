#include "env/posix/crash_report.h"

#include <absl/debugging/symbolize.h>
#include <absl/time/civil_time.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <unistd.h>
#include <unwind.h>

#include <array>
#include <atomic>
#include <cerrno>
#include <charconv>
#include <ctime>
#include <string_view>
#include <utility>

#include "base/failed_check.h"
#include "env/crash/running_statement.h"
#include "env/memory/scratch_mapping.h"
#include "env/posix/crash_notice.h"
#include "env/posix/supervisor.h"

// The signal handler may have interrupted any code, including the allocator. The handler therefore must not allocate or
// take a lock, and cannot use the normal log writer.

namespace graft::env {
namespace {

constexpr std::pair<int, std::string_view> kFatalSignals[] = {{SIGSEGV, "SIGSEGV"}, {SIGBUS, "SIGBUS"},
                                                              {SIGILL, "SIGILL"},   {SIGFPE, "SIGFPE"},
                                                              {SIGTRAP, "SIGTRAP"}, {SIGABRT, "SIGABRT"}};
constexpr size_t kSignalStackBytes = size_t{256} << 10;
constexpr size_t kMaxReportedFrames = 64;
constexpr unsigned kReportTimeoutSeconds = 5;  // a hanging disk or a full pipe must not keep the process alive

const CrashReportOptions* crash_options = nullptr;
std::atomic<int> fatal_signal{0};  // the first fatal signal received
int crash_log = -1;

// One line of the server log, at level error. Text beyond its capacity is cut off.
class CrashLine {
 public:
  CrashLine() {
    if (crash_options->json) append(R"({"time":")");
    append_time();
    append(crash_options->json ? R"(","level":"error","component":"crash","message":")" : " E [crash] ");
  }

  // Appends text. Replaces control characters with spaces, and escapes quotes and backslashes in JSON mode.
  CrashLine& text(std::string_view text) {
    for (const char c : text) {
      const auto byte = static_cast<unsigned char>(c);
      const bool inside_character = (byte & 0xC0) == 0x80;
      if (size_ >= kMaxBytes + (inside_character ? 3 : 0)) {
        append("...");
        break;
      }
      if (crash_options->json && (c == '"' || c == '\\')) append("\\");
      append(byte < 0x20 || byte == 0x7F ? " " : std::string_view(&c, 1));
    }
    return *this;
  }

  CrashLine& number(uint64_t value, int base = 10, size_t width = 0) {
    char digits[20];
    const auto size = static_cast<size_t>(std::to_chars(digits, std::end(digits), value, base).ptr - digits);
    for (size_t i = size; i < width; ++i) append("0");
    append({digits, size});
    return *this;
  }

  void write() {
    append(crash_options->json ? "\"}\n" : "\n");
    if (crash_log >= 0) write_to(crash_log);
    if (crash_options->terminal) write_to(STDERR_FILENO);
  }

 private:
  static constexpr size_t kMaxBytes = 2000;

  void append(std::string_view text) { size_ += text.copy(bytes_.data() + size_, bytes_.size() - size_); }

  // In UTC: finding the local zone takes a lock.
  void append_time() {
    timespec now{};
    ::clock_gettime(CLOCK_REALTIME, &now);
    const absl::CivilSecond time = absl::CivilSecond(1970) + now.tv_sec;
    const std::pair<int64_t, const char*> fields[] = {{time.year(), "-"}, {time.month(), "-"},  {time.day(), "T"},
                                                      {time.hour(), ":"}, {time.minute(), ":"}, {time.second(), "."}};
    for (const auto& [value, separator] : fields) number(value, 10, 2).append(separator);
    number(now.tv_nsec / 1000, 10, 6).append("+00:00");
  }

  void write_to(int descriptor) const {
    for (size_t written = 0; written < size_;) {
      const ssize_t n = ::write(descriptor, bytes_.data() + written, size_ - written);
      if (n > 0) written += static_cast<size_t>(n);
      else if (n == 0 || errno != EINTR) return;
    }
  }

  std::array<char, kMaxBytes + 32> bytes_{};  // with room for the line's end
  size_t size_ = 0;
};

void open_crash_log() {
  if (!crash_options->log_file.empty())
    crash_log = ::open(crash_options->log_file.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0640);
}

// No statement is at fault for a signal from another process, or for SIGBUS, which a failing disk causes.
const StatementIdentity* statement_at_fault(int number, const siginfo_t& info) {
  const StatementIdentity* const statement = RunningStatement::current();
  const bool own_fault = number != SIGBUS && (info.si_code > 0 || info.si_pid == ::getpid());
  return own_fault && statement != nullptr && statement->fingerprint != 0 ? statement : nullptr;
}

void report_origin(const StatementIdentity& statement) {
  CrashLine line;
  line.text("this thread's statement has the fingerprint ").number(statement.fingerprint, 16, 16);
  line.text(", and came from ").text(statement.client).text(", user '").text(statement.user);
  line.text("', database '").text(statement.database).text("'").write();
}

void report_signal(int number, const siginfo_t& info) {
  char thread[16] = {};
  ::prctl(PR_GET_NAME, thread);
  CrashLine line;
  line.text(crash_options->program).text(" ends with ");
  for (const auto& [known, name] : kFatalSignals) line.text(known == number ? name : "");
  line.text(" in thread '").text(thread).text("'");
  if (info.si_code > 0) line.text(", at address 0x").number(reinterpret_cast<uintptr_t>(info.si_addr), 16);
  else if (info.si_pid != ::getpid()) line.text(", sent by process ").number(info.si_pid);
  line.write();
  if (const char* const check = failed_check()) CrashLine().text(check).write();
}

void report_statement(bool this_thread, std::string_view text) {
  CrashLine().text(this_thread ? "statement of this thread: " : "statement of another thread: ").text(text).write();
}

// Uses the compiler's unwinder, since the system's libraries keep no frame pointers.
_Unwind_Reason_Code report_frame(_Unwind_Context* context, void* frames_reported) {
  size_t& count = *static_cast<size_t*>(frames_reported);
  int interrupted = 0;
  const uintptr_t address = _Unwind_GetIPInfo(context, &interrupted);
  if (count == 0 && interrupted == 0) return _URC_NO_REASON;  // a frame of the handler
  if (address == 0) return _URC_END_OF_STACK;
  if (count == kMaxReportedFrames) {
    CrashLine().text("further frames are left out").write();
    return _URC_END_OF_STACK;
  }
  char name[1024];
  // A return address may lie behind the end of the calling function.
  const bool named = absl::Symbolize(reinterpret_cast<void*>(address - (interrupted == 0 ? 1 : 0)), name, sizeof name);
  CrashLine().text("#").number(count++).text(" 0x").number(address, 16).text(" ").text(named ? name : "?").write();
  return _URC_NO_REASON;
}

void handle_signal(int number, const struct sigaction& action) {
  ::sigaction(number, &action, nullptr);
  sigset_t set;
  sigemptyset(&set);
  sigaddset(&set, number);
  ::pthread_sigmask(SIG_UNBLOCK, &set, nullptr);
}

[[noreturn]] void die_of_fatal_signal(int) {
  if (sigset_t pending; ::sigpending(&pending) == 0 && sigismember(&pending, SIGTERM) == 1)
    tell_supervisor(ServerEvent::kStopRequested);
  struct sigaction action{};
  action.sa_handler = SIG_DFL;
  handle_signal(fatal_signal, action);
  ::raise(fatal_signal);
  ::_exit(128 + fatal_signal);  // process 1 of a container cannot be ended by a signal that it sends itself
}

void on_fatal_signal(int number, siginfo_t* info, void*) {
  if (number == SIGBUS && info->si_code == BUS_ADRERR && detach_scratch_mapping(info->si_addr)) return;
  if (int none = 0; !fatal_signal.compare_exchange_strong(none, number)) {
    while (true) ::pause();  // another thread is reporting, and will end the process
  }
  struct sigaction timeout{};
  timeout.sa_handler = die_of_fatal_signal;
  handle_signal(SIGALRM, timeout);
  const StatementIdentity* const at_fault = statement_at_fault(number, *info);
  if (at_fault != nullptr) {  // before the report, which a full pipe or a hanging disk may block
    tell_supervisor(ServerEvent::kCrashedInStatement);
    ::alarm(kCrashNoticeSeconds + kReportTimeoutSeconds);
    give_crash_notice(*at_fault);
  }
  ::alarm(kReportTimeoutSeconds);
  open_crash_log();
  report_signal(number, *info);
  RunningStatement::freeze_and_visit(report_statement);
  if (at_fault != nullptr) report_origin(*at_fault);
  size_t frames = 0;
  _Unwind_Backtrace(report_frame, &frames);  // last, since a damaged stack may end the process here
  die_of_fatal_signal(number);
}

class SignalStack {
 public:
  SignalStack() {
    stack_t present{};
    // Keep a signal stack that a sanitizer has installed.
    if (::sigaltstack(nullptr, &present) != 0 || (present.ss_flags & SS_DISABLE) == 0) return;
    memory_ = ::mmap(nullptr, kSignalStackBytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (memory_ == MAP_FAILED) return;
    stack_t stack{};
    stack.ss_sp = memory_;
    stack.ss_size = kSignalStackBytes;
    ::sigaltstack(&stack, nullptr);
  }
  ~SignalStack() {
    if (memory_ == MAP_FAILED) return;
    stack_t none{};
    none.ss_flags = SS_DISABLE;
    ::sigaltstack(&none, nullptr);
    ::munmap(memory_, kSignalStackBytes);
  }
  SignalStack(const SignalStack&) = delete;
  SignalStack& operator=(const SignalStack&) = delete;

 private:
  void* memory_ = MAP_FAILED;
};

}  // namespace

void use_signal_stack() { thread_local const SignalStack stack; }

void write_crash_line(const CrashReportOptions& options, std::string_view text) {
  GRAFT_CHECK(crash_options == nullptr);
  crash_options = &options;
  open_crash_log();
  CrashLine().text(text).write();
  if (crash_log >= 0) ::close(std::exchange(crash_log, -1));
  crash_options = nullptr;
}

void report_fatal_signals(CrashReportOptions options) {
  crash_options = new CrashReportOptions(std::move(options));  // never destroyed: a signal may come during exit
  absl::InitializeSymbolizer("/proc/self/exe");
  // The unwinder initialises itself on first use, which must not happen in the signal handler.
  _Unwind_Backtrace([](_Unwind_Context*, void*) { return _URC_END_OF_STACK; }, nullptr);
  use_signal_stack();
  struct sigaction action{};
  action.sa_sigaction = on_fatal_signal;
  action.sa_flags = SA_SIGINFO | SA_ONSTACK;
  sigemptyset(&action.sa_mask);
  for (const auto& [number, name] : kFatalSignals) sigaddset(&action.sa_mask, number);
  for (const auto& [number, name] : kFatalSignals) ::sigaction(number, &action, nullptr);
}

}  // namespace graft::env
