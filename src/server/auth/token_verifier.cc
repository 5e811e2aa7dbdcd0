#include "server/auth/token_verifier.h"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "env/printable.h"
#include "env/trace_limited.h"
#include "server/audit/audit_log.h"
#include "server/audit/audited.h"
#include "server/auth/token_claims.h"

namespace graft::server {
namespace {

using std::chrono::seconds;

constexpr env::Duration kKeyRefreshInterval = seconds(300), kKeyRetryInterval = seconds(10);
// Rate limits. Unauthenticated clients can name any key, and must not be able to make us flood the provider.
constexpr env::Duration kKeyDemandInterval = seconds(10), kFirstKeyDemandInterval = seconds(1);
constexpr env::Duration kKeyDownloadTime = seconds(5);
constexpr uint64_t kKeyDocumentBytes = 1 << 20;
constexpr size_t kMaxWaitingTokens = 1024;

struct DownloadCancelled {};

Result<User> token_refused(std::string why) { return Error{ErrorCode::kUnauthorized, std::move(why)}; }

}  // namespace

void TokenVerifier::start() {
  for (size_t provider = 0; provider < providers_.size(); ++provider)
    services_.downloading.post([this, provider] { refresh_now_and_later(provider); });
}

// ---- tokens

void TokenVerifier::verify(Secret token, std::string client, Done done) {
  post_check({std::move(token), std::move(client), std::move(done)});
}

void TokenVerifier::post_check(Attempt attempt) {
  services_.verifying.post([this, attempt = std::move(attempt)]() mutable {
    if (std::optional<Result<User>> user = check(attempt)) finish(attempt, *std::move(user));
  });
}

std::optional<Result<User>> TokenVerifier::check(Attempt& attempt) {
  const Result<SignedToken> token = SignedToken::parse(attempt.token.view());
  if (!token.ok()) return Result<User>(token.error());
  const std::optional<size_t> provider = provider_of(token->claims(), providers_);
  if (!provider) return token_refused("its issuer (iss) is not among the providers in the server's key oidc");
  std::shared_ptr<const std::vector<SigningKey>> keys;
  {
    const MutexLock lock(mutex_);
    keys = keys_[*provider].known;
  }
  if (keys != nullptr && std::ranges::any_of(*keys, [&](const SigningKey& key) { return token->is_signed_by(key); }))
    return user_of_claims(token->claims(), providers_[*provider], services_.clock.wall());
  const bool is_known =
      keys != nullptr && !token->key_id().empty() && std::ranges::count(*keys, token->key_id(), &SigningKey::id) > 0;
  if (!is_known && wait_for_keys(*provider, keys.get(), attempt)) return std::nullopt;
  if (keys != nullptr) return token_refused("its signature is not by a key that the provider lists");
  return Result<User>(Error{ErrorCode::kUnavailable, "The token cannot be checked yet: the keys of the provider '" +
                                                         providers_[*provider].name +
                                                         "' could not be loaded. The server's log has the cause."});
}

// Queues the attempt for another check with newer keys than `tried`. Returns false if the attempt may not wait.
bool TokenVerifier::wait_for_keys(size_t provider, const std::vector<SigningKey>* tried, Attempt& attempt) {
  if (std::exchange(attempt.has_waited, true)) return false;
  const env::Duration now = services_.clock.monotonic();
  const MutexLock lock(mutex_);
  Keys& keys = keys_[provider];
  if (keys.known.get() != tried) {
    post_check(std::move(attempt));
    return true;
  }
  if (keys.waiting.size() >= kMaxWaitingTokens) return false;
  if (!keys.downloading) {
    if (keys.demanded_at && now - *keys.demanded_at < (tried == nullptr ? kFirstKeyDemandInterval : kKeyDemandInterval))
      return false;
    keys.demanded_at = now;
    keys.downloading = true;
    services_.downloading.post([this, provider] { refresh(provider); });
  }
  keys.waiting.push_back(std::move(attempt));
  return true;
}

// Audits the login before the reply is sent. No part of a refused token is logged.
void TokenVerifier::finish(const Attempt& attempt, Result<User> user) const {
  if (!user.ok() && user.error().code == ErrorCode::kUnauthorized)
    user = token_refused("The token is refused: " + user.error().message + ".");
  if (!user.ok()) {
    env::trace_limited(env::TraceLevel::kWarning, "auth", "login from {} refused: {}", attempt.client,
                       user.error().message);
  }
  if (services_.audit == nullptr) return attempt.done(std::move(user));
  if (!user.ok()) {
    services_.audit->write(audit_entry(AuditEvent::kLogin, "", attempt.client, "", user.error()));
    return attempt.done(std::move(user));
  }
  services_.audit->write(audit_entry(AuditEvent::kLogin, user->name, attempt.client, "", {}),
                         [done = attempt.done, user] { done(user); });
}

// ---- keys

void TokenVerifier::refresh_now_and_later(size_t provider) {
  services_.downloading.post_after(refresh(provider) ? kKeyRefreshInterval : kKeyRetryInterval,
                                   [this, provider] { refresh_now_and_later(provider); });
}

bool TokenVerifier::refresh(size_t provider) {
  {
    const MutexLock lock(mutex_);
    keys_[provider].downloading = true;
  }
  Result<std::vector<SigningKey>> downloaded = download_keys(providers_[provider]);
  const bool ok = downloaded.ok();
  if (!ok && !cancelled_) {
    env::trace_limited(env::TraceLevel::kWarning, "auth", "the keys of the provider '{}' cannot be loaded: {}",
                       providers_[provider].name, env::printable(downloaded.error().message));
  }
  const bool usable = ok && !downloaded->empty();
  if (ok && !usable) {
    env::trace_limited(env::TraceLevel::kWarning, "auth",
                       "the provider '{}' lists no key for {} (RSA needs 2048 bits), so all its tokens are refused",
                       providers_[provider].name, kSignatureAlgorithms);
  }
  const MutexLock lock(mutex_);
  Keys& keys = keys_[provider];
  if (ok && keys.known == nullptr) keys.demanded_at.reset();
  if (ok) keys.known = std::make_shared<const std::vector<SigningKey>>(std::move(downloaded).value());
  keys.downloading = false;
  for (Attempt& attempt : std::exchange(keys.waiting, {})) post_check(std::move(attempt));
  return usable;
}

Result<std::vector<SigningKey>> TokenVerifier::download_keys(const OidcProvider& provider) const {
  const bool in_file = !provider.jwks_file.empty();
  std::string source = in_file ? provider.jwks_file : provider.jwks_uri;
  if (source.empty()) {
    GRAFT_TRY_ASSIGN(const std::string text, download(provider.discovery_uri));
    const nlohmann::json document = nlohmann::json::parse(text, nullptr, false);
    const auto issuer = document.find("issuer"), keys = document.find("jwks_uri");
    if (issuer == document.end() || *issuer != provider.issuer || keys == document.end() || !keys->is_string()) {
      return Error{ErrorCode::kInvalidArgument,
                   provider.discovery_uri + " does not name the configured issuer exactly, or has no jwks_uri"};
    }
    source = keys->get<std::string>();
  }
  GRAFT_TRY_ASSIGN(const std::string text, in_file ? services_.files.read_file(source) : download(source));
  Result<std::vector<SigningKey>> keys = parse_signing_keys(text);
  return keys.ok() ? keys : Error{keys.error().code, source + ": " + keys.error().message};
}

// Follows no redirect to another origin.
Result<std::string> TokenVerifier::download(const std::string& url) const {
  const auto failed = [&](const std::string& why) { return Error{ErrorCode::kUnavailable, url + ": " + why}; };
  const std::string origin = secure_origin(url);
  if (origin.empty()) return failed("it is no URL with https");
  GRAFT_TRY_ASSIGN(const env::AllowedHosts hosts, env::AllowedHosts::parse(origin));
  try {
    env::Download got = services_.downloader.get({url, hosts, kKeyDocumentBytes, kKeyDownloadTime, [this] {
                                                    if (cancelled_) throw DownloadCancelled();
                                                  }});
    switch (got.outcome) {
      case env::Download::kDone: return std::move(got.body);
      case env::Download::kNotAllowed: return failed(got.detail + " is another origin");
      case env::Download::kTooLarge: return failed("the answer is longer than 1 MiB");
      case env::Download::kTooSlow: return failed("there was no answer within 5 s");
      default: return failed(got.detail);
    }
  } catch (const DownloadCancelled&) {
    return failed("the server stops");
  } catch (const std::bad_alloc&) {
    return failed("there is not enough memory");
  }
}

}  // namespace graft::server
