#include "env/posix/shared/holders.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/stat.h>

#include <cerrno>
#include <cstring>
#include <tuple>

#include "env/posix/clock.h"
#include "env/posix/process.h"

namespace graft::env {
namespace {

// Commands that follow one another find the server still running.
constexpr Duration kTimeWithoutHolders = std::chrono::seconds(5);

}  // namespace

Holders::Holders(SharedListeners listeners, Descriptor report, bool is_restart)
    : listeners_(std::move(listeners)),
      report_(std::move(report)),
      stop_signals_(stop_signal_descriptor()),
      is_restart_(is_restart) {
  listeners_.lend_to_transports();
}

Status Holders::exit_when_deleted(const std::string& path) {
  watched_file_ = Descriptor(::open(path.c_str(), O_PATH | O_CLOEXEC));
  if (!watched_file_) return errno_error(path);
  return {};
}

void Holders::welcome() {
  is_welcoming_ = true;
  std::erase_if(connections_, [this](const Descriptor& connection) { return !listeners_.send_to(connection); });
  report_ = {};
}

void Holders::refuse(const std::string& reason) {
  if (report_) std::ignore = ::write(report_.get(), reason.data(), reason.size());
  report_ = {};
}

bool Holders::attend(Duration timeout) {
  constexpr size_t kFirstConnection = 2;
  std::vector<pollfd> events{{stop_signals_.get(), POLLIN, 0}, {listeners_.holders.get(), POLLIN, 0}};
  for (const Descriptor& connection : connections_) events.push_back({connection.get(), POLLIN, 0});
  ::poll(events.data(), events.size(), static_cast<int>(timeout / std::chrono::milliseconds(1)));
  if (struct stat file{}; ::fstat(watched_file_.get(), &file) == 0 && file.st_nlink == 0) ::_exit(1);
  if (events[0].revents != 0) return false;

  const Duration now = PosixClock().monotonic();
  if (!connections_.empty() || last_held_ > now) last_held_ = now;
  // A holder sends nothing, so any event means that it has ended.
  for (size_t i = 0; i < connections_.size(); ++i) {
    if (events[kFirstConnection + i].revents != 0) connections_[i] = {};
  }
  std::erase_if(connections_, [](const Descriptor& connection) { return !connection; });
  while (Descriptor connection = accept_holder(listeners_)) {
    if (!is_welcoming_ || listeners_.send_to(connection)) connections_.push_back(std::move(connection));
  }
  if (!connections_.empty() || now - last_held_ < kTimeWithoutHolders) return true;
  ::kill(::getpid(), SIGTERM);  // so that limit_stop_time() covers this stop too
  return false;
}

}  // namespace graft::env
