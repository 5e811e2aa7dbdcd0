#include "testing/source_path.h"

#include <filesystem>

namespace graft {

std::string source_path(std::string_view relative) {
  const std::filesystem::path programs = std::filesystem::read_symlink("/proc/self/exe").parent_path();
  return (programs / GRAFT_SOURCE_DIR / relative).lexically_normal();
}

}  // namespace graft
