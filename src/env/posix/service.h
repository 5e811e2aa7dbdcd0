#pragma once

// Running as a system service: the service user, systemd, and status queries from other processes. Main thread only.

#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "base/result.h"
#include "env/clock.h"

namespace graft::env {

// A folder, and those of its entries whose names begin with the prefix.
struct OwnFolder {
  std::string path;  // empty: none
  std::string prefix = {};
};

// If running as root: creates the folders, chowns them to the user where their file systems allow, and permanently
// switches to that user. Symbolic links in the folders are not followed. Call before any thread starts.
Status drop_privileges(const std::string& user, const std::vector<OwnFolder>& folders);

// Tells systemd that the service has started (sd_notify). Does nothing without systemd.
void notify_started();

// Answers ask_status() for root and this user. It needs no port, password or certificate, and no disk space.
class StatusSocket {
 public:
  // pid_file: held by this process. status: called on the socket's own thread; returns a few kilobytes at most.
  static Result<std::unique_ptr<StatusSocket>> open(const std::string& pid_file, std::function<std::string()> status);
  ~StatusSocket();

 private:
  explicit StatusSocket(int descriptor) : descriptor_(descriptor) {}
  const int descriptor_;
  std::thread thread_;
};

// Queries the status of the pid file's holder. kNotFound: nobody holds it; other errors: its state is unknown.
Result<std::string> ask_status(const std::string& pid_file);

// Whether the pid file's holder is the main process of the caller's container, so that the container ends with it.
bool holder_keeps_container_alive(const std::string& pid_file);

// Asks the pid file's holder to stop (SIGTERM) and waits until it has. kNotFound: nobody holds the file; kUnavailable:
// the holder is not visible from here; kTimeout: it did not stop in time.
Status stop_pid_file_holder(const std::string& pid_file, Duration timeout);

}  // namespace graft::env
