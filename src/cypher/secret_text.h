#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "graph/value/value.h"

namespace graft::cypher {

// Finds a word of letters in any case. It looks at every statement, so it has to be quick: Horspool's search skips most
// of the text.
class WordSearch {
 public:
  constexpr explicit WordSearch(std::string_view lower_case) : word_(lower_case) {
    skip_.fill(static_cast<uint8_t>(word_.size()));
    for (size_t i = 0; i + 1 < word_.size(); ++i) {
      const auto c = static_cast<uint8_t>(word_[i]);
      skip_[c] = skip_[c - 32] = static_cast<uint8_t>(word_.size() - 1 - i);
    }
  }
  bool is_in(std::string_view text) const;

 private:
  std::string_view word_;
  std::array<uint8_t, 256> skip_{};
};

// Procedures that take passwords. They are known by parts of their names, so that a mistyped call gives none away.
struct SecretCall {
  std::string_view prefix;  // in lower case
  WordSearch word;
  int first_secret = 0;  // the arguments before this one stay
};

// Puts a parameter in the place of each password in a statement's text (CREATE USER, ALTER USER, the first of `calls`
// that fits), so that the text can be kept, shown and logged. False: the statement gives no password, by a parameter
// neither.
bool take_secrets(std::string* text, std::vector<std::pair<std::string, graph::Value>>* parameters,
                  std::span<const SecretCall> calls);
inline constexpr std::string_view kHiddenSecret = "******";  // begins the names of these parameters

}  // namespace graft::cypher
