#pragma once

#include <string>
#include <string_view>

namespace graft {

// The absolute path of a file of the source tree, such as "tests/sim_seeds.txt". The tree is found from the running
// program, because a path that was compiled in would keep checkouts from sharing their objects.
std::string source_path(std::string_view relative);

}  // namespace graft
