#pragma once

#include <string>

namespace graft::tools {

// Quotes a word for a shell, if it needs that.
std::string shell_word(const std::string& text);

}  // namespace graft::tools
