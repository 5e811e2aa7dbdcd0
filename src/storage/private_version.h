#pragma once

// A version outside the chain, for readers: it is never applied or written to disk, and pins the one it came from.

#include <memory>

#include "storage/store.h"

namespace graft::storage {

class PrivateVersion {
 public:
  static std::unique_ptr<Fork> fork(const VersionRef& base);  // bound like `base`, which is not private itself
  // Bound like the fork. Its pages are freed with the last pin.
  static VersionRef seal(std::unique_ptr<Fork> fork);
};

}  // namespace graft::storage
