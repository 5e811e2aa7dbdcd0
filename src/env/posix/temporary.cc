#include "env/posix/temporary.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>

#include <fmt/format.h>

namespace graft::env {
namespace {

void remove_temporary_folder(const std::string& path) {
  std::error_code ignored;
  std::filesystem::remove_all(path, ignored);
}

[[noreturn]] void remove_when_closed(int pipe, const std::string& path) {
  ::setsid();  // test runners kill whole process groups
  ::signal(SIGTERM, SIG_IGN);
  char byte = 0;
  while (::read(pipe, &byte, 1) < 0 && errno == EINTR) {
  }
  remove_temporary_folder(path);
  ::_exit(0);
}

}  // namespace

Result<uint16_t> reserve_port() {
  // The socket stays open and never listens, so a listener with SO_REUSEADDR may share its port.
  const int socket = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const int on = 1;
  sockaddr_in address{.sin_family = AF_INET};
  socklen_t size = sizeof address;
  auto* const generic = reinterpret_cast<sockaddr*>(&address);
  if (socket >= 0 && ::bind(socket, generic, size) == 0 && ::getsockname(socket, generic, &size) == 0 &&
      ::setsockopt(socket, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) == 0) {
    return uint16_t{ntohs(address.sin_port)};
  }
  Error error{ErrorCode::kIo, fmt::format("no free port was found: {}", std::strerror(errno))};
  if (socket >= 0) ::close(socket);
  return error;
}

pid_t parent_process() { return ::getppid(); }

Result<std::string> make_scratch_directory(std::string parent, std::string_view prefix, std::string_view setting) {
  if (const char* const usual = std::getenv("TMPDIR"); parent.empty())
    parent = usual != nullptr && *usual != '\0' ? usual : "/tmp";
  std::string path = fmt::format("{}/{}-XXXXXX", parent, prefix);
  if (::mkdtemp(path.data()) != nullptr) return path;
  return Error{ErrorCode::kIo, fmt::format("cannot create a directory in {}: {}. Give another as {}", parent,
                                           std::strerror(errno), setting)};
}

Result<std::unique_ptr<TemporaryFolder>> TemporaryFolder::create() {
  GRAFT_TRY_ASSIGN(const std::string path, make_scratch_directory("", "graft", "TMPDIR"));
  std::unique_ptr<TemporaryFolder> folder(new TemporaryFolder(path));
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0) return Error{ErrorCode::kIo, fmt::format("pipe: {}", std::strerror(errno))};
  folder->pipe_ = ends[1];
  folder->child_ = ::fork();
  const int failure = errno;
  if (folder->child_ == 0) {
    ::close(ends[1]);
    remove_when_closed(ends[0], path);
  }
  ::close(ends[0]);
  if (folder->child_ < 0) return Error{ErrorCode::kIo, fmt::format("fork: {}", std::strerror(failure))};
  return folder;
}

TemporaryFolder::~TemporaryFolder() {
  if (pipe_ >= 0) ::close(pipe_);
  if (child_ > 0) ::waitpid(child_, nullptr, 0);
  remove_temporary_folder(path_);  // if the child was killed
}

}  // namespace graft::env
