#pragma once

// Restarts a background server after a crash. The supervisor is the server's parent, and has no threads. It forks
// without exec, so each new server has the configuration and the secrets that the first server had.
//
// The pid file names the server while the server serves, and the supervisor from a crash until the next server serves.
// SIGTERM to either process stops both cleanly, and SIGKILL to either process ends both at once.
// Only a server that the kernel has killed for lack of memory is restarted after SIGKILL.

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "env/posix/crash_report.h"
#include "env/posix/process.h"

namespace graft::env {

struct SupervisorOptions {
  std::string pid_file;
  CrashReportOptions log;
  std::string advice;  // logged when the supervisor gives up
};

// Turns the calling process into the supervisor, and returns only in its children. Call before any thread exists, and
// after any change of user. The first child reports to `launch`, and is not restarted unless it has served.
void supervise(const SupervisorOptions& options, Launch& launch);

// Applies the supervisor's limit of failed starts to a server that systemd restarts. The file at `path` carries the
// count from one process to the next, and must not outlive a reboot. An error means that the server should give up.
// If the file cannot be written, there is no limit. The call pauses after refused starts. Call it instead of
// supervise(), before any thread exists.
Status record_start(const std::string& path);

// Creates the pid file, or takes it over from the supervisor. Call when the server begins to serve.
Result<std::unique_ptr<PidFile>> claim_pid_file(const std::string& path);

// Ends the process with the exit code 1 if it still runs `limit` after SIGTERM or SIGINT, whatever its threads wait
// for. Call once, after take_signals().
void limit_stop_time(Duration limit);

// Runs the last step of a stop, which the member's own files do not need. If that step takes longer than `limit`, the
// process logs `complaint` and ends as after a clean stop.
void finish_stop_within(Duration limit, const std::string& complaint, const std::function<void()>& step);

// kStartRefused: the server has named a cause, such as a missing address, which may pass. Such starts have no limit.
enum class ServerEvent : uint8_t { kStopRequested, kCrashedInStatement, kStartRefused };
// Async-signal-safe. Does nothing in a process without a supervisor.
void tell_supervisor(ServerEvent event);

}  // namespace graft::env
