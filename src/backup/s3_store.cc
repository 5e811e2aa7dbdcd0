#include "backup/s3_store.h"

#include <algorithm>
#include <cstdlib>
#include <utility>
#include <variant>

#include <absl/strings/str_replace.h>
#include <fmt/format.h>

#include "backup/container_identity.h"
#include "backup/lease.h"
#include "backup/s3_listing.h"
#include "backup/web_identity.h"
#include "backup/xml_answer.h"
#include "env/checked_text.h"
#include "env/duration_text.h"
#include "env/posix/clock.h"
#include "env/printable.h"

namespace graft::backup {
namespace {

struct Patience {
  env::Duration retry_for;
  std::chrono::seconds stall_timeout;  // of a retry
};
// Short, so that a silent endpoint is reported soon. Retries give a slow one more time.
constexpr std::chrono::seconds kFirstStallTimeout{15};
// Throttling and outages last minutes, and giving up costs a whole backup or restore.
constexpr Patience kAfterAnAnswer{std::chrono::minutes(3), std::chrono::seconds(60)};
// An endpoint that has not answered yet is more likely a wrong address.
constexpr Patience kBeforeAnAnswer{std::chrono::seconds(20), kFirstStallTimeout};
// Pauses are random up to a limit that doubles ("full jitter"), so that throttled clients do not return together.
constexpr env::Duration kFirstBackoff = std::chrono::milliseconds(200), kMaxBackoff = std::chrono::seconds(20);
constexpr env::Duration kDelayWorthReporting = std::chrono::seconds(5);
constexpr env::Duration kRenewalRetryInterval = std::chrono::seconds(30);
constexpr uint64_t kInvalidTokenAttempts = 5;
static_assert(kAfterAnAnswer.retry_for < Lease::kLifetime / 2 - Lease::kLifetime / 10, "the lease must outlast it");

std::string process_variable(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? "" : value;
}

struct S3Failure {
  Error error;
  bool is_transient = false;
  env::Duration retry_after{0};
  bool may_be_stale = false;           // new credentials may help
  uint64_t max_attempts = UINT64_MAX;  // of a transient failure that is more likely to be permanent
};

// The codes that Amazon's clients retry whatever the status, and those of an upload that was damaged on its way.
bool is_transient_refusal(long status, std::string_view code) {
  constexpr std::string_view kCodes[] = {
      "RequestTimeout",       "RequestTimeoutException", "PriorRequestNotComplete", "SlowDown",
      "Throttling",           "ThrottlingException",     "RequestThrottled",        "RequestLimitExceeded",
      "OperationAborted",     "BandwidthLimitExceeded",  "IncompleteBody",          "BadDigest",
      "IDPCommunicationError"};
  return (status >= 500 && status != 501) || status == 408 || status == 429 || std::ranges::count(kCodes, code) != 0;
}

std::string_view sts_remedy(long status, std::string_view code) {
  if (is_transient_refusal(status, code)) return {};
  return "check AWS_ROLE_ARN, the role's trust policy, and the token in AWS_WEB_IDENTITY_TOKEN_FILE";
}

std::string_view agent_remedy(long status, std::string_view code) {
  if (is_transient_refusal(status, code)) return {};
  return "check the pod identity association of the service account, the role's trust policy, and the token in "
         "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE";
}

std::string_view s3_remedy(long status, std::string_view code) {
  if (code == "ExpiredToken" || code == "TokenRefreshRequired")
    return "renew the credentials: those in the shared credentials file are read anew for each request";
  if (code == "RequestTimeTooSkewed") return "set this machine's clock";
  if (code == "SecondLevelDomainForbidden" || code == "PathStyleDomainForbidden")
    return "set AWS_S3_ADDRESSING_STYLE=virtual";
  if (status == 301 || status == 307 || code == "AuthorizationHeaderMalformed")
    return "set AWS_REGION to the bucket's region";
  if (code == "InvalidAccessKeyId" || code == "SignatureDoesNotMatch" || code == "InvalidToken")
    return "check AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_SESSION_TOKEN, or the profile";
  if (status == 403)
    return "check the credentials and the bucket's policy; some providers need AWS_S3_ADDRESSING_STYLE=virtual";
  return {};
}

S3Failure s3_failure(const Result<env::AwsClient::Response>& response, decltype(&s3_remedy) remedy_for = s3_remedy) {
  if (!response.ok())
    return {{ErrorCode::kIo, response.error().message}, response.error().code == ErrorCode::kUnavailable};
  const XmlAnswer refusal(response->body);  // a proxy's answer may be anything
  const std::string path = refusal.has("Error") ? "Error/" : "ErrorResponse/Error/";
  const std::string code = refusal.text(path + "Code");
  std::string text = fmt::format("HTTP {}", response->status);
  for (const char* element : {"Code", "Message"}) {
    if (const std::string part = refusal.text(path + element); !part.empty()) text += ", " + env::printable(part);
  }
  // EKS's agent and some proxies explain a refusal in plain text.
  const std::string_view first_line = std::string_view(response->body).substr(0, response->body.find_first_of("\r\n"));
  if (code.empty() && !first_line.empty() && !first_line.starts_with('<'))
    text += fmt::format(", \"{}\"", env::printable(first_line));
  if (const std::string_view remedy = remedy_for(response->status, code); !remedy.empty())
    text += fmt::format(" ({})", remedy);
  // STS also gives this answer while it briefly cannot fetch the keys of the token's issuer.
  if (code == "InvalidIdentityToken")
    return {.error = {ErrorCode::kIo, text}, .is_transient = true, .max_attempts = kInvalidTokenAttempts};
  return {{response->status == 404 ? ErrorCode::kNotFound : ErrorCode::kIo, text},
          is_transient_refusal(response->status, code),
          response->retry_after,
          response->status == 400 || response->status == 403};
}

class S3Store final : public ObjectStore {
 public:
  struct Options {
    S3Location location;
    std::string bucket_url;
    env::AwsClient::Options client;
    env::AwsCredentials credentials;
    std::optional<WebIdentity> identity;         // if set, the credentials come from STS
    std::optional<ContainerIdentity> container;  // if set, they come from the container's agent
    uint64_t max_attempts = 0;                   // of a request; 0: only time limits them
    RetryHooks hooks;
  };

  S3Store(Options options, env::FileSystem& fs, env::Random& random)
      : options_(std::move(options)), fs_(fs), random_(random), client_(options_.client) {}

  std::string location() const override { return options_.location.text(); }

  Status put(const std::string& name, std::string_view bytes) override {
    GRAFT_TRY(request(name, {"PUT", url_of(name), bytes}));
    return {};
  }

  Result<std::string> get(const std::string& name) override { return request(name, {"GET", url_of(name)}); }

  Result<std::vector<std::string>> list(const std::string& folder) override {
    bool fetched = false;
    auto names = list_s3_keys(options_.location.prefix + folder + "/", [&](const std::string& query) {
      Result<std::string> page = request(folder, {"GET", options_.bucket_url + "/?" + query});
      fetched = page.ok();
      return page;
    });
    if (names.ok() || !fetched) return names;
    return Error{names.error().code, fmt::format("{}/{}: {}", location(), folder, names.error().message)};
  }

  Status remove(const std::string& name) override {
    const Result<std::string> removed = request(name, {"DELETE", url_of(name)});
    return removed.ok() || removed.error().code == ErrorCode::kNotFound ? Status() : removed.error();
  }

 private:
  std::string url_of(const std::string& name) const {
    return options_.bucket_url + "/" + options_.location.prefix + name;
  }

  // Returns whether they have changed. The last ones stay in use while the file is being rewritten.
  bool reload_credentials() {
    const Result<AwsConfig> config = AwsConfig::load(process_variable, fs_);
    if (!config.ok()) return false;
    const Result<env::AwsCredentials> found = config->credentials();
    return found.ok() && std::exchange(options_.credentials, *found) != *found;
  }

  std::optional<S3Failure> assume_role(const WebIdentity& identity) {
    const Result<std::string> form = identity.request_form(fs_);
    if (!form.ok()) return S3Failure{form.error()};
    const auto response = client_.post_form({"POST", identity.url, *form, kFirstStallTimeout});
    if (!response.ok() || response->status != 200) return s3_failure(response, sts_remedy);
    return use_role(parse_role_credentials(response->body));
  }

  std::optional<S3Failure> assume_role(const ContainerIdentity& identity) {
    const Result<std::string> token = identity.authorization(fs_);
    if (!token.ok()) return S3Failure{token.error()};
    auto response = client_.get_from_agent({"GET", identity.url, {}, kFirstStallTimeout}, *token);
    // A refusal is quoted in logs, and may repeat the token.
    if (response.ok() && response->status != 200) absl::StrReplaceAll({{*token, "(token)"}}, &response->body);
    if (!response.ok() || response->status != 200) return s3_failure(response, agent_remedy);
    return use_role(parse_container_credentials(response->body));
  }

  std::optional<S3Failure> use_role(const Result<RoleCredentials>& role) {
    if (!role.ok()) return S3Failure{role.error()};
    options_.credentials = role->keys;
    role_expiry_ = role->expiry;
    renew_at_ = role_expiry_ - (role_expiry_ - clock_.wall()) / 2;
    return std::nullopt;
  }

  std::optional<S3Failure> refresh_credentials() {
    if (const auto& web = options_.identity) return refresh_role(*web, "the role " + web->role_arn);
    if (options_.container) return refresh_role(*options_.container, "the container");
    reload_credentials();
    return std::nullopt;
  }

  // A role's credentials are renewed after half their lifetime, so that the other half can bridge an outage.
  std::optional<S3Failure> refresh_role(const auto& identity, const std::string& holder) {
    if (clock_.wall() < std::min(renew_at_, role_expiry_)) return std::nullopt;
    std::optional<S3Failure> failure = assume_role(identity);
    if (!failure) return std::nullopt;
    renew_at_ = clock_.wall() + kRenewalRetryInterval;
    if (clock_.wall() < role_expiry_) return std::nullopt;
    failure->error = {ErrorCode::kIo,
                      fmt::format("no credentials for {} from {}: {}", holder, identity.url, failure->error.message)};
    failure->may_be_stale = false;
    return failure;
  }

  // Returns whether another attempt would have other credentials. A role's session can be revoked before its expiry, so
  // each request may ask for a new one once.
  bool replace_credentials(const S3Failure& failure, bool* has_replaced) {
    if (!options_.identity && !options_.container) return reload_credentials();
    if (!failure.may_be_stale || std::exchange(*has_replaced, true)) return false;
    role_expiry_ = {};
    return true;
  }

  // Returns the body of the answer, or the failure.
  std::variant<std::string, S3Failure> attempt(const env::AwsClient::Request& request) {
    if (std::optional<S3Failure> failure = refresh_credentials()) return *std::move(failure);
    Result<env::AwsClient::Response> response = client_.send(request, options_.credentials);
    if (response.ok()) patience_ = kAfterAnAnswer;
    if (!response.ok() || response->status / 100 != 2) return s3_failure(response);
    has_given_up_ = false;
    return std::move(response->body);
  }

  // All our requests are idempotent.
  Result<std::string> request(const std::string& name, env::AwsClient::Request request) {
    const env::Duration begun = clock_.monotonic();
    request.stall_timeout = kFirstStallTimeout;
    env::Duration backoff = kFirstBackoff;
    bool reported = false, has_replaced = false;
    for (uint64_t attempts = 1;; ++attempts, backoff = std::min(2 * backoff, kMaxBackoff)) {
      std::variant<std::string, S3Failure> outcome = attempt(request);
      if (auto* body = std::get_if<std::string>(&outcome)) return std::move(*body);
      S3Failure& failure = std::get<S3Failure>(outcome);
      std::string& reason = failure.error.message;
      reason = fmt::format("{}/{}: {}: {}", location(), name, request.method, reason);
      if (!failure.is_transient && !replace_credentials(failure, &has_replaced)) return failure.error;
      const env::Duration spent = clock_.monotonic() - begun, left = patience_.retry_for - spent;
      if (has_given_up_ || left <= env::Duration(0) || attempts == options_.max_attempts ||
          attempts >= failure.max_attempts || client_.is_cancelled()) {
        has_given_up_ = true;
        if (attempts > 1) reason += fmt::format(" ({} attempts in {})", attempts, env::duration_text(spent));
        return failure.error;
      }
      if (spent >= kDelayWorthReporting && options_.hooks.on_delay && !std::exchange(reported, true))
        options_.hooks.on_delay(fmt::format("{}; retrying for up to {}", reason, env::duration_text(left)));
      const env::Duration jitter(random_.next() % static_cast<uint64_t>(backoff.count()));
      client_.pause(std::min(left, failure.retry_after + jitter));
      request.stall_timeout = patience_.stall_timeout;
    }
  }

  Options options_;
  env::FileSystem& fs_;
  env::Random& random_;
  const env::PosixClock clock_{};
  env::AwsClient client_;
  env::Duration role_expiry_{0}, renew_at_{0};  // by the wall clock
  Patience patience_ = kBeforeAnAnswer;
  bool has_given_up_ =
      false;  // then nothing is retried until a request succeeds: cleaning up must not take minutes too
};

}  // namespace

Result<std::unique_ptr<ObjectStore>> open_s3_store(const std::string& location, env::FileSystem& fs,
                                                   env::Random& random, RetryHooks hooks) {
  S3Store::Options options;
  GRAFT_TRY_ASSIGN(options.location, parse_s3_location(location));
  GRAFT_TRY_ASSIGN(const AwsConfig config, AwsConfig::load(process_variable, fs));
  if (const Result<env::AwsCredentials> keys = config.credentials(); keys.ok()) {
    options.credentials = *keys;
  } else {
    GRAFT_TRY_ASSIGN(options.identity, WebIdentity::configured(config, fs));
    if (!options.identity) {
      GRAFT_TRY_ASSIGN(options.container, ContainerIdentity::configured(config, fs));
      if (!options.container) return keys.error();
    }
  }
  GRAFT_TRY_ASSIGN(options.bucket_url, s3_bucket_url(options.location.bucket, config));
  const std::string attempts = config.setting("AWS_MAX_ATTEMPTS", "max_attempts");
  if (!attempts.empty() && (!env::parse_text_number(attempts, &options.max_attempts) || options.max_attempts == 0))
    return Error{ErrorCode::kInvalidArgument, fmt::format("AWS_MAX_ATTEMPTS is '{}': give 1 or more", attempts)};
  options.client = {config.region(), config.setting("AWS_CA_BUNDLE", "ca_bundle"), hooks.cancelled};
  options.hooks = std::move(hooks);
  return std::unique_ptr<ObjectStore>(std::make_unique<S3Store>(std::move(options), fs, random));
}

}  // namespace graft::backup
