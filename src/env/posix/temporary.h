#pragma once

// What a throw-away server or a tool borrows from the machine. Main thread only.

#include <sys/types.h>

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "base/result.h"

namespace graft::env {

// A free TCP port. The kernel picks it for nobody else while this process lives, and a transport can listen on it.
Result<uint16_t> reserve_port();

// Changes when the parent ends. PR_SET_PDEATHSIG would fire as soon as the thread that started this process ends.
pid_t parent_process();

// Makes a directory that only its owner can read, and returns its path: the prefix, a hyphen and random letters.
// parent: empty for TMPDIR, or else /tmp. setting: how the user names another parent, for the error.
Result<std::string> make_scratch_directory(std::string parent, std::string_view prefix, std::string_view setting);

// A new private folder in TMPDIR. A child process removes it, so that it also goes when this one is killed.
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
  int pipe_ = -1;  // the child waits until it is closed
  pid_t child_ = -1;
};

}  // namespace graft::env
