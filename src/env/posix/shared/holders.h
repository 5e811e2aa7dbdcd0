#pragma once

// The server's side of `lgraph_server --open`: it admits the holders, and counts them. Main thread only.

#include <string>
#include <vector>

#include "env/clock.h"
#include "env/posix/shared/listeners.h"

namespace graft::env {

class Holders {
 public:
  // `report` is a pipe to the holder that has started this server.
  Holders(SharedListeners listeners, Descriptor report, bool is_restart);

  SharedPorts ports() const { return listeners_.ports(); }
  // Whether an earlier server has served these holders.
  bool is_restart() const { return is_restart_; }

  // From now on attend() ends the process at once when this file has been deleted. A clean stop would write into a
  // directory that has been emptied for new data.
  Status exit_when_deleted(const std::string& path);
  // Tells the present and all later holders that the server takes writes.
  void welcome();
  // Tells the holder that has started this server why it does not serve. Does nothing after welcome().
  void refuse(const std::string& reason);

  // Waits at most `timeout` for holders to come or go. Returns false if the server is to stop, because of a signal or
  // because it has had no holder for some seconds. Call after take_signals().
  bool attend(Duration timeout);

 private:
  SharedListeners listeners_;
  Descriptor report_, stop_signals_, watched_file_;
  const bool is_restart_;
  bool is_welcoming_ = false;
  std::vector<Descriptor> connections_;
  Duration last_held_ = Duration::max();
};

}  // namespace graft::env
