#pragma once

#include <cstdlib>

namespace graft {

// A number from the environment, by which a random test runs longer or begins at another seed.
template <typename Number>
Number test_setting(const char* variable, Number otherwise) {
  const char* text = std::getenv(variable);
  return text == nullptr ? otherwise : static_cast<Number>(std::strtoull(text, nullptr, 10));
}

}  // namespace graft
