#pragma once

// Temporary ports and directories for throw-away servers and tools. Main thread only.

#include <sys/types.h>

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "base/result.h"

namespace graft::env {

// Reserves a free TCP port on which a transport can listen. While this process lives, the kernel does not assign the
// port to another socket as an ephemeral port.
Result<uint16_t> reserve_port();

// The parent's process id. Poll it to detect the parent's exit. PR_SET_PDEATHSIG is unsuitable, because that signal
// comes as soon as the parent's spawning thread exits.
pid_t parent_process();

// Creates the directory `parent`/`prefix`-XXXXXX with mode 0700, and returns its path. An empty `parent` means TMPDIR,
// or else /tmp. The error message names `setting` as the way to choose another parent.
Result<std::string> make_scratch_directory(std::string parent, std::string_view prefix, std::string_view setting);

// A new private folder in TMPDIR. A child process removes the folder, even if this process is killed.
class TemporaryFolder {
 public:
  // Forks; call before any thread exists.
  static Result<std::unique_ptr<TemporaryFolder>> create();
  ~TemporaryFolder();  // returns when the folder is gone
  TemporaryFolder(const TemporaryFolder&) = delete;
  TemporaryFolder& operator=(const TemporaryFolder&) = delete;

  const std::string& path() const { return path_; }

 private:
  explicit TemporaryFolder(std::string path) : path_(std::move(path)) {}
  const std::string path_;
  int pipe_ = -1;  // closing this pipe tells the child to remove the folder
  pid_t child_ = -1;
};

}  // namespace graft::env
