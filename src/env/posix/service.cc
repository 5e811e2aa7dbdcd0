#include "env/posix/service.h"

#include <dirent.h>
#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <tuple>

#include <fmt/format.h>

#include "env/posix/crash_report.h"
#include "env/posix/process.h"
#include "env/posix/unix_socket.h"

namespace graft::env {
namespace {

constexpr timeval kStatusTimeout{.tv_sec = 5, .tv_usec = 0};
constexpr size_t kMaxStatusBytes = 64 << 10;

Error service_error(std::string_view what) {
  return {ErrorCode::kIo, fmt::format("{}: {}", what, std::strerror(errno))};
}

// Works on descriptors, so that the user cannot redirect root by exchanging a folder for a link. Closes `folder`.
void give_folder(int folder, std::string_view prefix, const passwd& user) {
  if (folder < 0) return;
  std::ignore = ::fchown(folder, user.pw_uid, user.pw_gid);
  DIR* const entries = ::fdopendir(folder);
  if (entries == nullptr) {
    ::close(folder);
    return;
  }
  while (const dirent* entry = ::readdir(entries)) {
    const std::string_view name = entry->d_name;
    if (name == "." || name == ".." || !name.starts_with(prefix)) continue;
    std::ignore = ::fchownat(folder, entry->d_name, user.pw_uid, user.pw_gid, AT_SYMLINK_NOFOLLOW);
    give_folder(::openat(folder, entry->d_name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC), "", user);
  }
  ::closedir(entries);
}

// A socket file would be in the way of those who copy the directory, and its path may be too long.
UnixAddress status_address(const struct stat& pid_file) {
  return UnixAddress(fmt::format("@graft-status-{}-{}", pid_file.st_dev, pid_file.st_ino));
}

// The process at the other end, if it is root's or `user`'s. Its number is 0 if our PID namespace does not contain it.
std::optional<pid_t> peer_of_root_or(uid_t user, int connection) {
  const std::optional<ucred> peer = peer_credentials(connection);
  return peer && (peer->uid == 0 || peer->uid == user) ? std::optional(peer->pid) : std::nullopt;
}

void answer_status(int listener, const std::function<std::string()>& status) {
  use_signal_stack();
  while (true) {
    const int connection = ::accept4(listener, nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK);
    if (connection < 0 && errno == EINVAL) return;  // shut down
    if (connection < 0) {                           // out of descriptors, for example
      std::this_thread::sleep_for(std::chrono::milliseconds(100));
      continue;
    }
    if (peer_of_root_or(::geteuid(), connection)) {
      const std::string text = status();
      ::send(connection, text.data(), text.size(), MSG_NOSIGNAL);
    }
    ::close(connection);
  }
}

// Empty: no answer.
std::string receive_status(const struct stat& pid_file) {
  const int connection = ::socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
  if (connection < 0) return {};
  for (const int option : {SO_RCVTIMEO, SO_SNDTIMEO})
    ::setsockopt(connection, SOL_SOCKET, option, &kStatusTimeout, sizeof kStatusTimeout);
  const UnixAddress address = status_address(pid_file);
  std::string text(kMaxStatusBytes, '\0');
  ssize_t size = 0;
  if (::connect(connection, address.get(), address.size) == 0 && peer_of_root_or(pid_file.st_uid, connection))
    size = ::recv(connection, text.data(), text.size(), 0);
  ::close(connection);
  text.resize(size > 0 ? static_cast<size_t>(size) : 0);
  return text;
}

// The process that listens on the status socket, or 0. It need not answer, so this also finds one that hangs.
pid_t status_listener(const struct stat& pid_file) {
  const int connection = ::socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (connection < 0) return 0;
  const UnixAddress address = status_address(pid_file);
  const bool connected = ::connect(connection, address.get(), address.size) == 0;
  const pid_t pid = connected ? peer_of_root_or(pid_file.st_uid, connection).value_or(0) : 0;
  ::close(connection);
  return pid;
}

bool has_open(pid_t pid, const struct stat& file) {
  std::error_code error;
  for (std::filesystem::directory_iterator entry(fmt::format("/proc/{}/fd", pid), error), end; !error && entry != end;
       entry.increment(error)) {
    struct stat open{};
    if (::stat(entry->path().c_str(), &open) == 0 && open.st_dev == file.st_dev && open.st_ino == file.st_ino)
      return true;
  }
  return false;
}

// The holder's number in our PID namespace, or 0. The number `written` in the file serves where the socket does not,
// as in another network namespace, but only if the process of that number has the file open.
pid_t visible_holder(const std::string& pid_file, pid_t written) {
  struct stat file{};
  if (::stat(pid_file.c_str(), &file) != 0) return 0;
  if (const pid_t listener = status_listener(file); listener > 0) return listener;
  return has_open(written, file) ? written : 0;
}

}  // namespace

Status drop_privileges(const std::string& user, const std::vector<OwnFolder>& folders) {
  if (::geteuid() != 0) return {};
  const passwd* const found = ::getpwnam(user.c_str());
  if (found == nullptr) return Error{ErrorCode::kNotFound, "there is no such user"};
  const passwd account = *found;
  for (const OwnFolder& folder : folders) {
    if (folder.path.empty()) continue;
    std::error_code ignored;  // problems are reported when the folder is used
    std::filesystem::create_directories(folder.path, ignored);
    give_folder(::open(folder.path.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC), folder.prefix, account);
  }
  if (::initgroups(user.c_str(), account.pw_gid) != 0 || ::setgid(account.pw_gid) != 0 || ::setuid(account.pw_uid) != 0)
    return service_error("cannot become that user");
  ::prctl(PR_SET_DUMPABLE, 1);  // as if the user had started it
  return {};
}

void notify_started() {
  const char* const name = std::getenv("NOTIFY_SOCKET");
  const int sender = name == nullptr ? -1 : ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (sender < 0) return;
  constexpr std::string_view kStarted = "READY=1";
  const UnixAddress address(name);
  ::sendto(sender, kStarted.data(), kStarted.size(), MSG_NOSIGNAL, address.get(), address.size);
  ::close(sender);
}

Result<std::unique_ptr<StatusSocket>> StatusSocket::open(const std::string& pid_file,
                                                         std::function<std::string()> status) {
  struct stat file{};
  if (::stat(pid_file.c_str(), &file) != 0) return service_error(pid_file);
  const int listener = ::socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
  if (listener < 0) return service_error("socket");
  std::unique_ptr<StatusSocket> socket(new StatusSocket(listener));
  const UnixAddress address = status_address(file);
  if (::bind(listener, address.get(), address.size) != 0 || ::listen(listener, SOMAXCONN) != 0)
    return service_error("listen");
  socket->thread_ = std::thread(answer_status, listener, std::move(status));
  return socket;
}

StatusSocket::~StatusSocket() {
  ::shutdown(descriptor_, SHUT_RDWR);
  if (thread_.joinable()) thread_.join();
  ::close(descriptor_);
}

Result<std::string> ask_status(const std::string& pid_file) {
  const Error nobody{ErrorCode::kNotFound, "no server runs"};
  const Error forbidden{ErrorCode::kIo, "only root and the server's user may ask"};
  struct stat file{};
  if (::stat(pid_file.c_str(), &file) != 0) {
    if (errno == ENOENT) return nobody;
    return errno == EACCES ? forbidden : service_error(pid_file);
  }
  if (::geteuid() != 0 && ::geteuid() != file.st_uid) return forbidden;
  if (std::string text = receive_status(file); !text.empty()) return text;
  const std::optional<pid_t> pid = pid_file_holder(pid_file);
  if (!pid) return nobody;
  return Error{ErrorCode::kTimeout,
               fmt::format("process {} does not answer: it is stopping, hangs, or runs in another container", *pid)};
}

bool holder_keeps_container_alive(const std::string& pid_file) {
  const std::optional<pid_t> written = pid_file_holder(pid_file);
  const pid_t pid = written ? visible_holder(pid_file, *written) : 0;
  if (pid <= 1) return pid == 1;
  std::string init, status;
  std::getline(std::ifstream("/proc/1/comm"), init);
  std::getline(std::ifstream(fmt::format("/proc/{}/status", pid)), status, '\0');
  // These init programs end with their first child. A background server is their child too, but in another session.
  return (init == "tini" || init == "docker-init") && status.find("\nPPid:\t1\n") != std::string::npos &&
         ::getsid(pid) == ::getsid(1);
}

Status stop_pid_file_holder(const std::string& pid_file, Duration timeout) {
  const std::optional<pid_t> written = pid_file_holder(pid_file);
  if (!written) return Error{ErrorCode::kNotFound, pid_file + ": no server runs with this directory"};
  const pid_t pid = visible_holder(pid_file, *written);
  if (pid == 0) {
    if (!pid_file_holder(pid_file)) return {};  // it has just ended
    return Error{
        ErrorCode::kUnavailable,
        pid_file + ": the server runs in another container or as another user; stop it there, or as that user"};
  }
  if (::kill(pid, SIGTERM) != 0 && errno != ESRCH) return service_error(pid_file + ": signal the server");
  constexpr Duration kStep = std::chrono::milliseconds(20);
  for (Duration waited{0}; waited < timeout; waited += kStep) {
    if (pid_file_holder(pid_file) != written) return {};
    std::this_thread::sleep_for(kStep);
  }
  return Error{ErrorCode::kTimeout,
               fmt::format("the server (process {}) has been asked to stop and has not ended yet", pid)};
}

}  // namespace graft::env
