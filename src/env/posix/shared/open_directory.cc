#include "env/posix/shared/open_directory.h"

#include <fcntl.h>
#include <spawn.h>
#include <sys/wait.h>

#include <cerrno>
#include <cstring>
#include <filesystem>

#include <absl/strings/ascii.h>
#include <absl/strings/strip.h>
#include <fmt/format.h>

#include "env/posix/descriptor.h"
#include "env/posix/process.h"

namespace graft::env {
namespace {

struct HolderPipe {
  Descriptor reader, writer;
};

Result<HolderPipe> make_holder_pipe() {
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0) return errno_error("pipe");
  return HolderPipe{Descriptor(ends[0]), Descriptor(ends[1])};
}

// The holder gets a process group of its own, because a tool may still need the server after a Ctrl-C.
Result<pid_t> spawn_holder(const std::string& directory, Descriptor output, Descriptor errors) {
  std::error_code ignored;
  std::string program = std::filesystem::read_symlink("/proc/self/exe", ignored).replace_filename("lgraph_server");
  std::string flag = "--open=" + directory;
  char* const arguments[] = {program.data(), flag.data(), nullptr};
  posix_spawn_file_actions_t files;
  ::posix_spawn_file_actions_init(&files);
  ::posix_spawn_file_actions_adddup2(&files, output.get(), STDOUT_FILENO);
  ::posix_spawn_file_actions_adddup2(&files, errors.get(), STDERR_FILENO);
  ::posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
  posix_spawnattr_t attributes;
  ::posix_spawnattr_init(&attributes);
  ::posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP);
  pid_t holder = 0;
  const int failure = ::posix_spawn(&holder, program.c_str(), &files, &attributes, arguments, environ);
  ::posix_spawnattr_destroy(&attributes);
  ::posix_spawn_file_actions_destroy(&files);
  if (failure == 0) return holder;
  return Error{ErrorCode::kInvalidArgument, fmt::format("--open runs {}: {}. Install the server beside this program",
                                                        program, std::strerror(failure))};
}

}  // namespace

Result<std::string> open_directory(const std::string& directory, bool needs_data) {
  std::error_code unreadable;  // the holder gives the reason
  if (needs_data && !std::filesystem::exists(directory + "/store", unreadable) && !unreadable)
    return Error{ErrorCode::kInvalidArgument, fmt::format("cannot open {}: it has no data. Check the path", directory)};
  GRAFT_TRY_ASSIGN(HolderPipe output, make_holder_pipe());
  GRAFT_TRY_ASSIGN(HolderPipe errors, make_holder_pipe());
  GRAFT_TRY_ASSIGN(const pid_t holder, spawn_holder(directory, std::move(output.writer), std::move(errors.writer)));
  std::string uri;
  for (char next = 0;;) {
    const ssize_t size = ::read(output.reader.get(), &next, 1);
    if (size < 0 && errno == EINTR) continue;
    if (size <= 0) break;
    if (next == '\n') return uri;
    uri += next;
  }
  const std::string complaint = read_to_end(errors.reader.get());
  ::waitpid(holder, nullptr, 0);
  const std::string reason(absl::StripPrefix(absl::StripAsciiWhitespace(complaint), "lgraph_server: "));
  return Error{ErrorCode::kInvalidArgument,
               reason.empty() ? "lgraph_server was ended before it had opened " + directory : reason};
}

}  // namespace graft::env
