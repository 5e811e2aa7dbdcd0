#pragma once

#include <filesystem>
#include <string>
#include <system_error>

#include "env/posix/temporary.h"

namespace graft {

// A new, empty directory for one test. The destructor removes the directory with its contents, so declare this object
// before the objects that keep files there.
class TestDirectory {
 public:
  TestDirectory() = default;
  ~TestDirectory() {
    std::error_code ignored;
    std::filesystem::remove_all(path_, ignored);
  }
  TestDirectory(const TestDirectory&) = delete;
  TestDirectory& operator=(const TestDirectory&) = delete;

  [[nodiscard]] const std::string& path() const { return path_; }

 private:
  const std::string path_ = env::make_scratch_directory("", "graft-test", "TMPDIR").value();
};

}  // namespace graft
