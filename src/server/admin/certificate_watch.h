#pragma once

// Warns about the expiry of server_cert and client_ca, in the last 30 days or the last quarter of the lifetime.

#include <optional>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "env/clock.h"
#include "env/posix/certificate.h"
#include "replication/members/problems.h"
#include "server/config/config.h"

namespace graft::server {

struct CertificateWarning {
  bool invalid = false;    // true: the certificate is invalid now; false: it expires soon
  std::string text;        // the message, including the remedy
  std::string key, state;  // "server_cert", "expires at ..."
  bool operator==(const CertificateWarning&) const = default;
};
std::vector<CertificateWarning> certificate_warnings(const Config& config, const env::TlsValidity& validity,
                                                     env::Duration now);

// Tracks the certificates in use, which differ from the files on disk after a failed reload. Thread-safe.
class CertificateWatch {
 public:
  // The arguments must outlive this object.
  CertificateWatch(const Config& config, const env::Clock& clock, replication::Problems& problems)
      : config_(config), clock_(clock), problems_(problems) {}

  // Call periodically. Raises the warnings as problems. Logs them when they change, and once a day.
  void note(const std::optional<env::TlsValidity>& validity);

  std::optional<env::TlsValidity> validity() const;  // nullopt without TLS

 private:
  const Config& config_;
  const env::Clock& clock_;
  replication::Problems& problems_;
  mutable Mutex mutex_;
  std::optional<env::TlsValidity> validity_ ABSL_GUARDED_BY(mutex_);
  std::vector<CertificateWarning> warnings_ ABSL_GUARDED_BY(mutex_);
  env::Duration traced_at_ ABSL_GUARDED_BY(mutex_){0};
};

}  // namespace graft::server
