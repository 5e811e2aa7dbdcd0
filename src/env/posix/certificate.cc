#include "env/posix/certificate.h"

#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509.h>

#include <algorithm>
#include <ctime>
#include <memory>
#include <vector>

namespace graft::env {
namespace {

// Duration ends in 2262, and a certificate without expiry names the year 9999.
Duration certificate_time(const ASN1_TIME* time) {
  constexpr std::time_t kLatest = 9'000'000'000;
  std::tm fields{};
  if (ASN1_TIME_to_tm(time, &fields) != 1) return Duration(0);
  return std::chrono::seconds(std::clamp<std::time_t>(::timegm(&fields), 0, kLatest));
}

std::vector<Validity> validities_in(const std::string& path) {
  std::vector<Validity> all;
  const std::unique_ptr<BIO, decltype(&BIO_free_all)> file(BIO_new_file(path.c_str(), "r"), &BIO_free_all);
  while (file != nullptr) {
    const std::unique_ptr<X509, decltype(&X509_free)> one(PEM_read_bio_X509_AUX(file.get(), nullptr, nullptr, nullptr),
                                                          &X509_free);
    if (one == nullptr) break;
    all.push_back({certificate_time(X509_get0_notBefore(one.get())), certificate_time(X509_get0_notAfter(one.get()))});
  }
  ERR_clear_error();  // the end of the file counts as one
  return all;
}

}  // namespace

std::optional<TlsValidity> read_validity(const std::string& certificate, const std::string& client_ca, Duration now) {
  const std::vector<Validity> chain = validities_in(certificate);
  if (chain.empty()) return std::nullopt;
  TlsValidity validity{
      {std::ranges::max(chain, {}, &Validity::begin).begin, std::ranges::min(chain, {}, &Validity::end).end}, {}};
  if (client_ca.empty()) return validity;
  std::vector<Validity> authorities = validities_in(client_ca);
  if (authorities.empty()) return std::nullopt;
  std::ranges::sort(authorities, {}, &Validity::end);
  const auto valid = std::ranges::find_if(authorities, [now](const Validity& one) { return one.covers(now); });
  validity.client_ca = valid != authorities.end() ? *valid : authorities.back();
  return validity;
}

std::string utc_time_text(Duration time) {
  const std::time_t seconds = std::chrono::duration_cast<std::chrono::seconds>(time).count();
  std::tm fields{};
  char text[32];
  return {text, std::strftime(text, sizeof text, "%FT%TZ", ::gmtime_r(&seconds, &fields))};
}

}  // namespace graft::env
