#pragma once

// Authenticates users by OpenID Connect tokens. A provider's keys are downloaded at start-up, every few minutes, and
// when a token names an unknown key. Any well-formed key set replaces the previous set, even if it has no usable key.
// After a failed download the previous set is kept, so logins continue while a provider is down.

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "base/mutex.h"
#include "base/secret.h"
#include "env/file.h"
#include "env/input/downloader.h"
#include "env/task_runner.h"
#include "server/auth/signed_token.h"
#include "server/auth/user.h"
#include "server/config/oidc_config.h"

namespace graft::server {

class AuditLog;

// Thread-safe. Posted tasks refer to this object, so call cancel() and stop both runners before destroying it.
class TokenVerifier {
 public:
  struct Services {
    const env::Clock& clock;
    env::FileSystem& files;
    env::Downloader& downloader;
    env::TaskRunner& verifying;
    env::TaskRunner& downloading;  // may block on a slow provider
    AuditLog* audit = nullptr;
  };
  // Called on any role. Errors: kUnauthorized, kTokenExpired, or kUnavailable until the provider's keys are loaded.
  using Done = std::function<void(Result<User>)>;

  TokenVerifier(std::vector<OidcProvider> providers, const Services& services)
      : providers_(std::move(providers)), services_(services), keys_(providers_.size()) {}

  void start();
  void cancel() { cancelled_ = true; }  // aborts a download in progress
  void verify(Secret token, std::string client, Done done);

 private:
  struct Attempt {
    Secret token;
    std::string client;
    Done done;
    bool has_waited = false;  // an attempt waits for a key download at most once
  };
  struct Keys {
    std::shared_ptr<const std::vector<SigningKey>> known;  // null until the first successful download
    bool downloading = false;
    std::optional<env::Duration> demanded_at;  // when a token last triggered a download
    std::vector<Attempt> waiting;
  };

  void post_check(Attempt attempt);
  // Returns nullopt if the attempt was queued to wait for new keys.
  std::optional<Result<User>> check(Attempt& attempt);
  bool wait_for_keys(size_t provider, const std::vector<SigningKey>* tried, Attempt& attempt);
  void finish(const Attempt& attempt, Result<User> user) const;

  void refresh_now_and_later(size_t provider);
  bool refresh(size_t provider);
  Result<std::vector<SigningKey>> download_keys(const OidcProvider& provider) const;
  Result<std::string> download(const std::string& url) const;

  const std::vector<OidcProvider> providers_;
  const Services services_;
  std::atomic<bool> cancelled_{false};
  Mutex mutex_;
  std::vector<Keys> keys_ ABSL_GUARDED_BY(mutex_);  // parallel to providers_
};

}  // namespace graft::server
