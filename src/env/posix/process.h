#pragma once

// Operating system facilities for a server, beyond the doors: running as a daemon, the pid file, signals. Main thread
// only, unless stated otherwise.

#include <sys/types.h>

#include <memory>
#include <optional>
#include <string>

#include "base/result.h"
#include "env/clock.h"

namespace graft::env {

// Reports from the daemon to the parent process that waits for it to start.
class Launch {
 public:
  explicit Launch(int pipe) : pipe_(pipe) {}
  ~Launch();
  void ready();                         // the parent exits with 0
  void failed(const std::string& why);  // the parent prints it and exits with 1
  void close() { tell(""); }            // leaves the report to a child process

 private:
  void tell(const std::string& text);
  int pipe_;
};

void redirect_standard_streams_to_null();

// Reads from a file descriptor until its end or an error.
std::string read_to_end(int descriptor);

// Forks; call before any thread exists. Returns in the child only, which has a session of its own and stdin, stdout and
// stderr at /dev/null. The parent waits for the child's report and exits.
std::unique_ptr<Launch> go_to_background();

// DIRECTORY's pid file: written and locked while the process lives, removed at its end.
class PidFile {
 public:
  static Result<std::unique_ptr<PidFile>> create(const std::string& path);
  ~PidFile();
  // For a child that has inherited the file and its lock.
  Status write_own_pid();

 private:
  PidFile(std::string path, int descriptor) : path_(std::move(path)), descriptor_(descriptor) {}
  std::string path_;
  int descriptor_;
};

// The number in the pid file, if a process holds it. It counts in that process's PID namespace, which may not be ours.
std::optional<pid_t> pid_file_holder(const std::string& path);

// Call before any thread starts: SIGTERM, SIGINT and the program's own wake-up go to wait_for_signal only; SIGPIPE and
// SIGHUP are ignored.
void take_signals();
enum class Signal { kStop, kWakeUp, kTimeout };
Signal wait_for_signal(Duration timeout);  // 0: for ever
void wake_up();                            // any thread: wait_for_signal returns kWakeUp
// A new file descriptor for poll(), which is readable while SIGTERM or SIGINT is pending.
int stop_signal_descriptor();

// Whether `directory` is writable, or can be created. Writes nothing.
Status check_directory_writable(const std::string& directory);

// Gives threads that start from now on a stack of at least 8 MiB, for which the limits on nesting are chosen. The
// default follows `ulimit -s`, and is 2 MiB if that is unlimited.
void require_thread_stacks();

// Raises the calling thread's priority, if this user may do that (CAP_SYS_NICE).
void raise_thread_priority();

// Number of processors this process may use, by its affinity and its control group's quota.
size_t processor_count();

}  // namespace graft::env
