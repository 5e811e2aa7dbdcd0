#pragma once

#include <cstdlib>

namespace graft {

// Reads a number from an environment variable. Randomised tests use this to override their length or first seed.
template <typename Number>
Number test_setting(const char* variable, Number otherwise) {
  const char* text = std::getenv(variable);
  return text == nullptr ? otherwise : static_cast<Number>(std::strtoull(text, nullptr, 10));
}

}  // namespace graft
