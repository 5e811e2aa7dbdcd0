#pragma once

// Announces that server_cert or client_ca expires, from 30 days ahead.

#include <optional>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "env/clock.h"
#include "env/posix/certificate.h"
#include "server/config/config.h"

namespace graft::server {

struct CertificateWarning {
  bool invalid = false;  // now; otherwise soon
  std::string text;      // with the remedy
  bool operator==(const CertificateWarning&) const = default;
};
std::vector<CertificateWarning> certificate_warnings(const Config& config, const env::TlsValidity& validity,
                                                     env::Duration now);

// Knows the certificates in use, which differ from the files after a reload has been refused. Any thread.
class CertificateWatch {
 public:
  // Both outlive the watch.
  CertificateWatch(const Config& config, const env::Clock& clock) : config_(config), clock_(clock) {}

  // Call periodically. Traces the warnings when they change, and once a day.
  void note(const std::optional<env::TlsValidity>& validity);

  std::optional<env::TlsValidity> validity() const;  // nothing without TLS
  std::vector<CertificateWarning> warnings() const;

 private:
  const Config& config_;
  const env::Clock& clock_;
  mutable Mutex mutex_;
  std::optional<env::TlsValidity> validity_ ABSL_GUARDED_BY(mutex_);
  std::vector<CertificateWarning> warnings_ ABSL_GUARDED_BY(mutex_);
  env::Duration traced_at_ ABSL_GUARDED_BY(mutex_){0};
};

}  // namespace graft::server
