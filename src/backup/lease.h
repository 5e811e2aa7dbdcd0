#pragma once

// Keeps pruning from removing blobs that a backup in progress depends on. S3 has no locks, so each party writes a file
// and then looks for the others' files: of two that begin together, at least one sees the other. The lease of a killed
// process expires. The machines' clocks may differ by less than half the lifetime.
//
// A Repository object holds one lease at a time. If a lease could not be deleted, for example because the credentials
// had expired, the same object's next lease replaces the leftover instead of waiting for its expiry.

#include <string>

#include "backup/repository.h"
#include "env/clock.h"

namespace graft::backup {

class Lease {
 public:
  static constexpr std::chrono::minutes kLifetime{10};
  enum class Kind { kBackup, kPrune };  // backups may run side by side; pruning runs alone

  Lease(Repository& repository, Kind kind, const env::Clock& clock, env::Random& random)
      : repository_(repository), kind_(kind), clock_(clock), holder_(repository.begin_lease(random)) {}
  ~Lease();
  Lease(const Lease&) = delete;
  Lease& operator=(const Lease&) = delete;

  Status acquire();  // kConflict: another process holds a conflicting lease
  // Call before each step that needs the lease. kTimeout: others may have treated it as expired.
  Status renew();

 private:
  ObjectStore& store() { return repository_.store(); }
  Status write();

  Repository& repository_;
  const Kind kind_;
  const env::Clock& clock_;
  const uint64_t holder_;
  std::string name_;  // empty until it is written
  env::Duration written_{0};
};

}  // namespace graft::backup
