#include "env/posix/shared/holder.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>

#include <fmt/format.h>

#include "env/posix/clock.h"
#include "env/posix/file_system.h"
#include "env/posix/process.h"
#include "env/posix/temporary.h"

namespace graft::env {
namespace {

constexpr int kParentPollMs = 100, kStartPollMs = 10;
// The kernel releases the sockets and the locks of an ending process one after the other.
constexpr Duration kLockReleaseTime = std::chrono::seconds(2);
constexpr Duration kLongestWaitForOtherHolders = std::chrono::seconds(10);
constexpr int kMaxServersLostAtStart = 10;

Status enter_own_directory(const std::string& directory) {
  struct stat status{};
  if (::stat(directory.c_str(), &status) != 0 && errno == ENOENT) {
    const mode_t before = ::umask(077);
    const Status created = PosixFileSystem().create_directories(directory);
    ::umask(before);
    GRAFT_TRY(created);
  }
  if (::stat(directory.c_str(), &status) != 0) return Error{ErrorCode::kIo, std::strerror(errno)};
  if (!S_ISDIR(status.st_mode)) return Error{ErrorCode::kInvalidArgument, "it is a file. Give a directory"};
  if (status.st_uid != ::geteuid()) {
    return Error{ErrorCode::kForbidden,
                 fmt::format("it belongs to another account (user id {}). Open it as that account, or change its owner",
                             status.st_uid)};
  }
  if (::chdir(directory.c_str()) != 0) return Error{ErrorCode::kIo, std::strerror(errno)};
  return {};
}

// A server has this lock from before its process exists until that process has ended. Returns no descriptor if the
// lock is taken.
Result<Descriptor> try_server_lock() {
  Descriptor lock(::open(".", O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (lock && ::flock(lock.get(), LOCK_EX | LOCK_NB) == 0) return lock;
  if (errno == EWOULDBLOCK) return Descriptor();
  return errno_error("it cannot be locked");
}

// A socket must not get the number of a standard stream, which the server redirects.
void fill_standard_streams() {
  Descriptor null;
  while ((null = Descriptor(::open("/dev/null", O_RDWR))) && null.get() <= STDERR_FILENO) null.release();
}

// Otherwise a program that reads its child's output to the end would wait for the server.
void close_descriptors_except(std::vector<int> kept) {
  std::ranges::sort(kept);
  for (int number = STDERR_FILENO + 1; number < kept.back(); ++number) {
    if (!std::ranges::binary_search(kept, number)) ::close(number);
  }
  ::closefrom(kept.back() + 1);
  redirect_standard_streams_to_null();
}

class Holder {
 public:
  Holder(const HolderActions& actions, pid_t parent) : actions_(actions), parent_(parent) {}

  Status run() {
    while (!is_ended_) {
      GRAFT_TRY(connection_ ? await_welcome() : connect());
      if (!connection_ || !is_welcomed_) continue;
      while (!is_ended_ && !await_events(kParentPollMs).connection) {
      }
      connection_ = {};  // the server has ended
      is_welcomed_ = false;
    }
    return {};
  }

 private:
  struct Events {
    bool connection, report;
  };

  Events await_events(int timeout_ms) {
    pollfd events[] = {{connection_.get(), POLLIN, 0}, {report_.get(), POLLIN, 0}, {stop_signals_.get(), POLLIN, 0}};
    ::poll(events, std::size(events), timeout_ms);
    is_ended_ = events[2].revents != 0 || parent_process() != parent_;
    return {events[0].revents != 0, events[1].revents != 0};
  }

  Status connect() {
    if (!listeners_) {
      GRAFT_TRY_ASSIGN(listeners_, SharedListeners::create());
    }
    GRAFT_TRY_ASSIGN(connection_, connect_as_holder());
    if (connection_) {
      waiting_since_ = clock_.monotonic();
      return {};
    }
    await_events(1);  // another holder is between bind and listen, or has just ended
    return check_wait_for_other_holders();
  }

  Status await_welcome() {
    if (!report_) GRAFT_TRY(start_server_if_missing());
    const Events events = await_events(kStartPollMs);
    if (events.report) GRAFT_TRY(read_report());
    if (!events.connection) return {};
    GRAFT_TRY_ASSIGN(std::optional<SharedListeners> received, SharedListeners::receive_from(connection_));
    if (!received) {
      connection_ = {};
      return {};
    }
    listeners_ = std::move(received);
    report_ = {};
    is_welcomed_ = has_had_server_ = true;
    servers_lost_at_start_ = 0;
    if (!std::exchange(has_announced_, true) && !actions_.announce(listeners_->ports())) is_ended_ = true;
    return {};
  }

  Status start_server_if_missing() {
    GRAFT_TRY_ASSIGN(const Descriptor lock, try_server_lock());
    if (lock) return listeners_ ? start_server(lock) : check_wait_for_other_holders();
    if (!listeners_ || has_had_server_) {  // one of our holders has started the server
      waiting_since_ = clock_.monotonic();
    } else if (clock_.monotonic() - waiting_since_ > kLockReleaseTime) {
      return Error{ErrorCode::kUnavailable,
                   "it is held from another container or machine, whose server cannot be reached from here. Close it "
                   "there first"};
    }
    return {};
  }

  // Only a holder that has the listeners can start a server at their addresses.
  Status check_wait_for_other_holders() const {
    if (clock_.monotonic() - waiting_since_ < kLongestWaitForOtherHolders) return {};
    return Error{ErrorCode::kUnavailable,
                 "its server has ended, and the programs that hold it are suspended. Continue or end them"};
  }

  // The second fork takes the server out of the holder's tree of processes, which test runners and editors kill.
  Status start_server(const Descriptor& lock) {
    int ends[2];
    if (::pipe2(ends, O_CLOEXEC) != 0) return errno_error("pipe");
    report_ = Descriptor(ends[0]);
    Descriptor report(ends[1]);
    const pid_t child = ::fork();
    if (child < 0) return errno_error("fork");
    if (child == 0) {
      ::setsid();
      if (::fork() == 0) become_server(lock, std::move(report));
      ::_exit(0);
    }
    ::waitpid(child, nullptr, 0);
    has_had_server_ = true;
    return {};
  }

  [[noreturn]] void become_server(const Descriptor& lock, Descriptor report) {
    close_descriptors_except(
        {lock.get(), report.get(), listeners_->holders.get(), listeners_->bolt.get(), listeners_->http.get()});
    ::umask(077);
    // std::exit destroys no local object, so the listeners stay open for as long as the lock is held.
    Holders holders(std::move(*listeners_), std::move(report), has_announced_);
    const Status served = actions_.serve(holders);
    if (!served.ok()) holders.refuse(served.error().message);
    std::exit(served.ok() ? 0 : 1);
  }

  // A server that has closed the pipe without a word is either ready or dead.
  Status read_report() {
    const std::string reason = read_to_end(std::exchange(report_, {}).get());
    if (!reason.empty()) return Error{ErrorCode::kUnavailable, reason};
    if (++servers_lost_at_start_ <= kMaxServersLostAtStart) return {};
    return Error{ErrorCode::kUnavailable,
                 fmt::format("its server has died {} times while it started. Look into its folder logs, and for an "
                             "out-of-memory kill in the kernel's log",
                             kMaxServersLostAtStart)};
  }

  const HolderActions& actions_;
  const pid_t parent_;
  PosixClock clock_;
  const Descriptor stop_signals_{stop_signal_descriptor()};
  std::optional<SharedListeners> listeners_;  // made here, or received from a server
  Descriptor connection_;                     // to the server, or waiting for one
  Descriptor report_;                         // from a server that this holder is starting
  Duration waiting_since_ = clock_.monotonic();
  int servers_lost_at_start_ = 0;
  bool is_welcomed_ = false;     // by the server at the other end of connection_
  bool has_had_server_ = false;  // a server has had listeners_
  bool has_announced_ = false;
  bool is_ended_ = false;
};

}  // namespace

Status hold_shared_server(const std::string& directory, const HolderActions& actions) {
  const pid_t parent = parent_process();
  fill_standard_streams();
  take_signals();
  GRAFT_TRY(enter_own_directory(directory));
  return Holder(actions, parent).run();
}

}  // namespace graft::env
