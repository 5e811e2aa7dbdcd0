#pragma once

// Caches results that a write computed at great cost or fetched from outside, such as downloads, so that a retry after
// a conflict can reuse them. These "effects" are unrelated to the class Effects.

#include <algorithm>
#include <any>
#include <span>
#include <utility>

#include "cypher/runtime/execution.h"

namespace graft::cypher {

// Returns the next unused result of an earlier run for which `matches` holds, or null. The pointer is valid until the
// next call of take_kept_effect() or keep_effect().
template <class Kept, class Matches>
const Kept* take_kept_effect(const ExecutionOptions& options, Matches matches) {
  if (options.effects == nullptr) return nullptr;
  const std::span<std::any> ahead = std::span(*options.effects).subspan(options.effects_passed);
  const auto found = std::ranges::find_if(ahead, [&](const std::any& effect) {
    const auto* kept = std::any_cast<Kept>(&effect);
    return kept != nullptr && matches(*kept);
  });
  if (found == ahead.end()) return nullptr;
  std::rotate(ahead.begin(), found, found + 1);
  ++options.effects_passed;
  return std::any_cast<Kept>(&ahead.front());
}

inline void keep_effect(const ExecutionOptions& options, std::any effect) {
  if (options.effects == nullptr) return;
  const auto place = options.effects->begin() + static_cast<ptrdiff_t>(options.effects_passed++);
  options.effects->insert(place, std::move(effect));
}

}  // namespace graft::cypher
