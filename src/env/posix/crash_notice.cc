#include "env/posix/crash_notice.h"

#include <dirent.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <signal.h>
#include <spawn.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <charconv>
#include <cstddef>
#include <cstring>
#include <tuple>

#include "env/crash/crash_record.h"
#include "env/posix/clock.h"

namespace graft::env {
namespace {

struct PreparedNotice {
  CrashNoticeOptions options;
  int record = -1;
  std::vector<char*> arguments = {}, environment = {};
};

std::atomic<const PreparedNotice*> prepared_notice{nullptr};  // never destroyed: a signal may come during exit

// Visits the numbered entries of a folder of /proc, without allocating.
template <class Visit>
void for_each_number_in(const char* path, const Visit& visit) {
  const int folder = ::open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  alignas(dirent64) char entries[4096];
  for (ssize_t size = 0; (size = ::getdents64(folder, entries, sizeof entries)) > 0;) {
    for (ssize_t at = 0; at < size;) {
      const auto* const entry = reinterpret_cast<const dirent64*>(entries + at);
      int number = -1;
      std::from_chars(entry->d_name, entry->d_name + std::strlen(entry->d_name), number);
      if (number >= 0) visit(number);
      at += entry->d_reclen;
    }
  }
  ::close(folder);
}

// The handler of fatal signals blocks every thread but the first that enters it. A frozen member acknowledges nothing
// from damaged memory, and sends no heartbeats that would delay the election.
void freeze_other_threads() {
  for_each_number_in("/proc/self/task", [](pid_t thread) {
    if (thread != ::gettid()) ::tgkill(::getpid(), thread, SIGTRAP);
  });
}

// The kernel would accept calls for a frozen member, so two members that crash together would wait for each other.
// Established connections stay open, because they may carry a forwarded client that must not retry yet.
void stop_listening_on(uint16_t port) {
  for_each_number_in("/proc/self/fd", [port](int socket) {
    int listens = 0;
    socklen_t size = sizeof listens;
    if (::getsockopt(socket, SOL_SOCKET, SO_ACCEPTCONN, &listens, &size) != 0 || listens == 0) return;
    static_assert(offsetof(sockaddr_in, sin_port) == offsetof(sockaddr_in6, sin6_port));
    sockaddr_in6 address{};
    size = sizeof address;
    if (::getsockname(socket, reinterpret_cast<sockaddr*>(&address), &size) == 0 && address.sin6_family != AF_UNIX &&
        ntohs(address.sin6_port) == port)
      ::shutdown(socket, SHUT_RDWR);
  });
}

}  // namespace

Status prepare_crash_notice(CrashNoticeOptions options) {
  GRAFT_CHECK(prepared_notice == nullptr);
  const int record = ::open(options.record_file.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  if (record < 0) return Error{ErrorCode::kIo, options.record_file + ": " + std::strerror(errno)};
  std::ignore = ::posix_fallocate(record, 0, sizeof(CrashRecord));  // a full disk may have space again by the crash
  auto* const notice = new PreparedNotice{std::move(options), record};
  for (std::string& argument : notice->options.arguments) notice->arguments.push_back(argument.data());
  for (std::string& variable : notice->options.environment) notice->environment.push_back(variable.data());
  for (char** variable = environ; *variable != nullptr; ++variable) notice->environment.push_back(*variable);
  notice->arguments.push_back(nullptr);
  notice->environment.push_back(nullptr);
  prepared_notice = notice;
  return {};
}

void give_crash_notice(const StatementIdentity& statement) {
  const PreparedNotice* const notice = prepared_notice;
  if (notice == nullptr) return;
  freeze_other_threads();
  stop_listening_on(notice->options.member_port);
  const CrashRecord record = CrashRecord::of(statement, PosixClock().wall());
  if (::pwrite(notice->record, &record, sizeof record, 0) < 0) return;
  pid_t announcer = 0;
  if (::posix_spawn(&announcer, "/proc/self/exe", nullptr, nullptr, notice->arguments.data(),
                    notice->environment.data()) != 0)
    return;
  while (::waitpid(announcer, nullptr, 0) < 0 && errno == EINTR) {
  }
}

void become_announcer() {
  ::alarm(kCrashNoticeSeconds);
  ::closefrom(STDERR_FILENO + 1);
}

}  // namespace graft::env
