#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/error.h"

namespace graft::cypher {

struct Position {  // a place in the query text; line and column from 1, offset from 0, in Unicode code points
  uint32_t offset = 0, line = 1, column = 1;
  bool operator==(const Position&) const = default;
};

// Thrown inside cypher/ and caught in query.cc only.
struct QueryError {
  ErrorCode code = ErrorCode::kInternal;
  std::string message;  // with the caret picture appended when there is a position
  std::optional<Position> position;
  std::optional<ErrorCode> cause = std::nullopt;  // the code that a procedure has replaced with its own
  ErrorDetail detail{};
  ErrorEffect effect = usual_effect(code);

  static QueryError of(const Error& error) {
    return {error.code, error.message, std::nullopt, std::nullopt, error.detail, error.effect};
  }
  Error error() const { return {code, message, detail, effect}; }
};

enum class QueryMode : uint8_t { kNormal, kExplain, kProfile };

// Chosen by the prefix CYPHER 5 or CYPHER 25, where the two give one statement different meanings.
enum class LanguageVersion : uint8_t { kCypher5, kCypher25 };

}  // namespace graft::cypher
