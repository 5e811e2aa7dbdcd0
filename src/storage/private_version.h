#pragma once

// A read-only version outside the chain. A private version is never applied or written to disk, and pins the version
// from which it was forked.

#include <memory>

#include "storage/store.h"

namespace graft::storage {

class PrivateVersion {
 public:
  // Forks `base`, which must not be private itself. The fork is bound to the same root as `base`.
  static std::unique_ptr<Fork> fork(const VersionRef& base);
  // Returns a version bound to the fork's root. The fork's own pages are freed when the last pin is released.
  static VersionRef seal(std::unique_ptr<Fork> fork);
};

}  // namespace graft::storage
