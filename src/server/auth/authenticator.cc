#include "server/auth/authenticator.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <algorithm>
#include <cstring>
#include <set>
#include <utility>

#include "base/codec.h"
#include "env/printable.h"
#include "env/trace_limited.h"
#include "graph/access/access_records.h"
#include "graph/access/password.h"
#include "server/audit/audit_log.h"
#include "server/auth/users.h"

namespace graft::server {
namespace {

using std::chrono::milliseconds;
using std::chrono::minutes;

constexpr env::Duration kRemembered = minutes(10);
constexpr env::Duration kForgiven = minutes(10);
constexpr env::Duration kFirstDelay = milliseconds(100);
constexpr env::Duration kLongestDelay = milliseconds(2000);
constexpr size_t kMaxVerified = 4096;
constexpr size_t kMaxSources = 10000;
constexpr ptrdiff_t kMaxChecks = 256, kMaxChecksOfSource = 8;
constexpr size_t kMaxSourcesOfUnverifiedProxy = 3;
constexpr size_t kMaxAttemptsOfCheck = 4096;
constexpr size_t kLongestPassword = 4096;
constexpr int kKeyBytes = 32;

env::Duration delay_after(uint32_t failures) {
  env::Duration delay = kFirstDelay;
  for (uint32_t i = 1; i < failures && delay < kLongestDelay; ++i) delay *= 2;
  return std::min(delay, kLongestDelay);
}

std::shared_ptr<unsigned char> make_key(env::Random& random) {
  const std::shared_ptr<unsigned char> key(static_cast<unsigned char*>(OPENSSL_malloc(kKeyBytes)),
                                           [](unsigned char* bytes) { OPENSSL_free(bytes); });
  for (int at = 0; at < kKeyBytes; at += sizeof(uint64_t)) {
    const uint64_t word = random.next();
    std::memcpy(key.get() + at, &word, sizeof(word));
  }
  return key;
}

Error wrong() { return {ErrorCode::kUnauthorized, "The client is unauthorized due to authentication failure."}; }
Error too_many() {
  return {ErrorCode::kAuthRateLimit,
          "Too many passwords wait to be checked, or too many wrong ones were given for this user from this address. "
          "Wait some seconds and try again."};
}

// "10.0.0.1:51234" and "[::1]:51234" without the port.
std::string host_of(const std::string& client) {
  const size_t colon = client.rfind(':');
  return colon == std::string::npos || client.back() == ']' ? client : client.substr(0, colon);
}

bool is_this_machine(const std::string& host) {
  return host.starts_with("127.") || host == "[::1]" || host.starts_with("[::ffff:127.");
}

std::string source_prefix(const LoginAttempt& attempt) {
  return attempt.name + '\0' + (attempt.unverified_proxy.empty() ? "" : host_of(attempt.unverified_proxy) + '\0');
}
std::string source_of(const LoginAttempt& attempt) { return source_prefix(attempt) + host_of(attempt.client); }

User user_of(const LoginAttempt& attempt) { return {attempt.name, attempt.password.view() == kDefaultPassword}; }

// A hash that no password has: checking it makes an unknown user take as long as a wrong password.
constexpr std::string_view kNobody =
    "$argon2id$v=19$m=19456,t=2,p=1$AAAAAAAAAAAAAAAAAAAAAA$AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA";

}  // namespace

Authenticator::Authenticator(env::Clock& clock, env::Random& random, env::TaskRunner& io, env::TaskRunner& hashing,
                             size_t max_at_once, AuditLog* audit)
    : clock_(clock), io_(io), hashing_(hashing), max_at_once_(max_at_once), audit_(audit), key_(make_key(random)) {}

std::string Authenticator::keyed_hash(const LoginAttempt& attempt) const {
  std::string text;
  text.reserve(attempt.name.size() + attempt.record.size() + attempt.password.size() + 3 * sizeof(uint64_t));
  ByteWriter writer(&text);
  writer.bytes(attempt.name);
  writer.bytes(attempt.record);
  writer.bytes(attempt.password.view());
  unsigned char mac[EVP_MAX_MD_SIZE];
  unsigned int size = 0;
  HMAC(EVP_sha256(), key_.get(), kKeyBytes, reinterpret_cast<const unsigned char*>(text.data()), text.size(), mac,
       &size);
  wipe(&text);
  return std::string(reinterpret_cast<char*>(mac), size);
}

bool Authenticator::remembered(const std::string& key) {
  const auto found = verified_.find(key);
  if (found == verified_.end()) return false;
  if (found->second > clock_.monotonic()) return true;
  verified_.erase(found);
  return false;
}

void Authenticator::check(LoginAttempt attempt) {
  io_.post([this, attempt = std::move(attempt)]() mutable { admit(std::move(attempt)); });
}

void Authenticator::admit(LoginAttempt attempt) {
  GRAFT_CHECK(io_.is_current());
  report_outcome(&attempt);
  if (attempt.refusal) return attempt.done(*attempt.refusal);
  if (attempt.password.size() > kLongestPassword) return attempt.done(wrong());
  std::string key = keyed_hash(attempt);
  if (remembered(key)) return attempt.done(user_of(attempt));
  if (!graph::decode_user(attempt.record)) key.clear();
  if (!attempt.unverified_proxy.empty() && !may_tell_apart(attempt))
    attempt.client = std::exchange(attempt.unverified_proxy, "");
  if (join(key, attempt)) return;
  std::string source = source_of(attempt);
  if (!has_room_for(source)) return attempt.done(too_many());
  checks_.push_back({std::move(key), std::move(source), {}, false});
  checks_.back().attempts.push_back(std::move(attempt));
  start_waiting();
}

// Records the login before the reply is sent.
void Authenticator::report_outcome(LoginAttempt* attempt) {
  attempt->done = [this, name = attempt->name, client = attempt->client, is_barred = attempt->refusal.has_value(),
                   done = std::move(attempt->done)](Result<User> user) {
    if (user.ok() && user->has_default_password && !is_this_machine(host_of(client))) {
      env::trace_limited(
          env::TraceLevel::kWarning, "auth",
          "{}: {} has logged in from another machine with the default password, which is publicly known: change "
          "it",
          client, name);
    }
    if (!user.ok()) {
      env::trace_limited(env::TraceLevel::kWarning, "auth", "login of '{}' from {} refused: {}",
                         env::printable(name, 64), client,
                         is_barred ? "the public password is not accepted from there"
                         : user.error().code == ErrorCode::kAuthRateLimit ? "too many attempts"
                                                                          : "wrong password, or no such active user");
    }
    if (audit_ == nullptr) return done(std::move(user));
    const AuditEntry entry =
        audit_entry(AuditEvent::kLogin, name, client, "", user.ok() ? Status() : Status(user.error()));
    if (!user.ok()) {
      audit_->write(entry);
      return done(std::move(user));
    }
    audit_->write(entry, [done, user] { done(user); });
  };
}

bool Authenticator::join(const std::string& key, LoginAttempt& attempt) {
  for (Check& check : checks_) {
    // Joining a running check for unknown names would finish early, revealing that the user does not exist.
    if (check.key != key || (key.empty() && check.running) || check.attempts.size() >= kMaxAttemptsOfCheck) continue;
    check.attempts.push_back(std::move(attempt));
    return true;
  }
  return false;
}

// A guesser who forges a new address for each password must not escape the delay. So only a few failing addresses
// behind such a proxy have delays of their own, and all further ones share that of the proxy.
bool Authenticator::may_tell_apart(const LoginAttempt& attempt) const {
  const std::string prefix = source_prefix(attempt);
  std::set<std::string> failing;
  for (auto it = sources_.lower_bound(prefix); it != sources_.end() && it->first.starts_with(prefix); ++it)
    if (clock_.monotonic() - it->second.last_failure <= kForgiven) failing.insert(it->first);
  for (const Check& check : checks_)
    if (check.source.starts_with(prefix)) failing.insert(check.source);
  return failing.size() < kMaxSourcesOfUnverifiedProxy || failing.contains(source_of(attempt));
}

bool Authenticator::has_room_for(const std::string& source) const {
  const auto of_source =
      std::count_if(checks_.begin(), checks_.end(), [&](const Check& check) { return check.source == source; });
  return std::ssize(checks_) < kMaxChecks && of_source < kMaxChecksOfSource;
}

void Authenticator::start_waiting() {
  GRAFT_CHECK(io_.is_current());
  const env::Duration now = clock_.monotonic();
  for (auto it = checks_.begin(); it != checks_.end() && running_ < max_at_once_;) {
    const auto check = it++;
    if (check->running) continue;
    std::erase_if(check->attempts, [](const LoginAttempt& attempt) { return !attempt.wanted(); });
    if (check->attempts.empty()) {
      checks_.erase(check);
      continue;
    }
    const auto source = sources_.find(check->source);
    if (source == sources_.end() || source->second.next_check <= now) start(check);
  }
}

void Authenticator::start(Checks::iterator check) {
  check->running = true;
  ++running_;
  hashing_.post([this, check, password = check->attempts.front().password, record = check->attempts.front().record] {
    const std::optional<graph::UserRecord> user = graph::decode_user(record);
    const bool right =
        graph::verify_password(user ? std::string_view(user->password_hash) : kNobody, password.view()) &&
        user.has_value() && !user->suspended;
    io_.post([this, check, right] { finish(check, right); });
  });
}

void Authenticator::finish(Checks::iterator check, bool right) {
  GRAFT_CHECK(io_.is_current());
  const Check ended = std::move(*check);
  checks_.erase(check);
  --running_;
  if (right) {
    if (verified_.size() >= kMaxVerified) verified_.clear();
    verified_[ended.key] = clock_.monotonic() + kRemembered;
  }
  std::map<std::string, env::Duration> delays;  // a password sent by many connections counts once
  for (const LoginAttempt& attempt : ended.attempts) {
    const std::string source = source_of(attempt);
    if (right) {
      sources_.erase(source);
      attempt.done(user_of(attempt));
      continue;
    }
    const auto [delay, first] = delays.try_emplace(source);
    if (first) delay->second = note_failure(source);
    io_.post_after(delay->second, [done = attempt.done] { done(wrong()); });
  }
  start_waiting();
}

// Returns how long the answer, and the next check from this source, have to wait.
env::Duration Authenticator::note_failure(const std::string& source_key) {
  const env::Duration now = clock_.monotonic();
  if (sources_.size() >= kMaxSources) {
    std::erase_if(sources_, [&](const auto& entry) { return now - entry.second.last_failure > kForgiven; });
    if (sources_.size() >= kMaxSources) return kLongestDelay;
  }
  Source& source = sources_[source_key];
  if (now - source.last_failure > kForgiven) source.failures = 0;
  const env::Duration delay = delay_after(++source.failures);
  source.last_failure = now;
  source.next_check = now + delay;
  io_.post_after(delay, [this] { start_waiting(); });
  return delay;
}

}  // namespace graft::server
