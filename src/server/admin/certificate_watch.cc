#include "server/admin/certificate_watch.h"

#include <algorithm>

#include <fmt/format.h>

#include "env/trace.h"

namespace graft::server {
namespace {

constexpr env::Duration kExpiryNotice = std::chrono::days(30);
constexpr env::Duration kExpiryReminder = std::chrono::days(1);

void add_expiry_warning(const char* key, const std::string& what, const env::Validity& validity, env::Duration now,
                        std::vector<CertificateWarning>* out) {
  const auto add = [&](bool invalid, std::string_view state, env::Duration time, std::string_view remedy) {
    out->push_back({invalid, fmt::format("{} {} {}: {}", what, state, env::utc_time_text(time), remedy), key,
                    fmt::format("{} {}", state, env::utc_time_text(time))});
  };
  constexpr std::string_view kRenew = "replace the file; a running server takes it by itself";
  // A short-lived certificate is renewed after about two thirds of its lifetime.
  const env::Duration notice = std::min(kExpiryNotice, validity.end / 4 - validity.begin / 4);
  if (now > validity.end) add(true, "expired at", validity.end, kRenew);
  else if (now < validity.begin)
    add(true, "is not valid before", validity.begin, "check this machine's clock, or replace the file");
  else if (validity.end - now <= notice) add(false, "expires at", validity.end, kRenew);
}

void report_certificates(const std::vector<CertificateWarning>& warnings, replication::Problems& problems) {
  using replication::ProblemKind;
  for (const std::string_view key : {"server_cert", "client_ca"}) {
    const auto warning = std::ranges::find(warnings, key, &CertificateWarning::key);
    for (const bool invalid : {false, true}) {
      const ProblemKind kind = invalid ? ProblemKind::kCertificateInvalid : ProblemKind::kCertificateExpires;
      if (warning == warnings.end() || warning->invalid != invalid) problems.clear(kind, key);
      else problems.raise(kind, fmt::format("a certificate in '{}' {}", key, warning->state), {}, key);
    }
  }
}

}  // namespace

std::vector<CertificateWarning> certificate_warnings(const Config& config, const env::TlsValidity& validity,
                                                     env::Duration now) {
  std::vector<CertificateWarning> warnings;
  add_expiry_warning("server_cert", fmt::format("the certificate in 'server_cert' ({})", config.server_cert),
                     validity.certificate, now, &warnings);
  if (validity.client_ca)
    add_expiry_warning("client_ca", fmt::format("a certificate in 'client_ca' ({})", config.client_ca),
                       *validity.client_ca, now, &warnings);
  return warnings;
}

void CertificateWatch::note(const std::optional<env::TlsValidity>& validity) {
  if (!validity) return;
  const std::vector<CertificateWarning> warnings = certificate_warnings(config_, *validity, clock_.wall());
  report_certificates(warnings, problems_);
  {
    MutexLock lock(mutex_);
    validity_ = validity;
    if (warnings == warnings_ && clock_.monotonic() - traced_at_ < kExpiryReminder) return;
    warnings_ = warnings;
    traced_at_ = clock_.monotonic();
  }
  for (const CertificateWarning& warning : warnings)
    env::trace(warning.invalid ? env::TraceLevel::kError : env::TraceLevel::kWarning, "tls", "{}", warning.text);
}

std::optional<env::TlsValidity> CertificateWatch::validity() const {
  MutexLock lock(mutex_);
  return validity_;
}

}  // namespace graft::server
