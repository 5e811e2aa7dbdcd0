#pragma once

#include <cstdlib>
#include <filesystem>
#include <string>
#include <system_error>

#include "base/check.h"

namespace graft {

// A new, empty directory for one test. The destructor removes the directory with its contents, so declare this object
// before the objects that keep files there.
class TestDirectory {
 public:
  TestDirectory() { GRAFT_CHECK(::mkdtemp(path_.data()) != nullptr); }
  ~TestDirectory() {
    std::error_code ignored;
    std::filesystem::remove_all(path_, ignored);
  }
  TestDirectory(const TestDirectory&) = delete;
  TestDirectory& operator=(const TestDirectory&) = delete;

  [[nodiscard]] const std::string& path() const { return path_; }

 private:
  std::string path_ = std::filesystem::temp_directory_path() / "graft-test-XXXXXX";
};

}  // namespace graft
