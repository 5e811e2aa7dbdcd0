#pragma once

#include "base/result.h"
#include "env/crash/running_statement.h"

namespace graft::env {

// Lets the engine ask the server about a running statement. The ServerInformation of a server with a quarantine also
// implements this interface. Thread-safe.
class QuarantineCheck {
 public:
  virtual ~QuarantineCheck() = default;
  virtual Status check_quarantine(const StatementIdentity& statement) const = 0;
};

}  // namespace graft::env
