#include "server/auth/token_claims.h"

#include <algorithm>
#include <set>

#include <absl/strings/str_split.h>
#include <nlohmann/json.hpp>

#include "base/check.h"
#include "base/user_text.h"
#include "env/trace_limited.h"

namespace graft::server {
namespace {

constexpr env::Duration kClockLeeway = std::chrono::seconds(60);  // for a provider whose clock is ahead
constexpr size_t kLongestUsername = 255;

// Finds a claim by its name, or by a path such as realm_access.roles. The names along a path may contain dots
// themselves, so each dot is tried as the separator. Returns null if the claim is absent.
const nlohmann::json* find_claim(const nlohmann::json& claims, const std::string& name) {
  if (const auto found = claims.find(name); found != claims.end()) return &*found;
  for (size_t dot = name.find('.'); dot != std::string::npos; dot = name.find('.', dot + 1)) {
    const auto outer = claims.find(name.substr(0, dot));
    if (outer == claims.end()) continue;
    if (const nlohmann::json* inner = find_claim(*outer, name.substr(dot + 1))) return inner;
  }
  return nullptr;
}

// Returns the strings of a claim that is a string or a list.
std::vector<std::string> claim_texts(const nlohmann::json& claims, const std::string& name) {
  std::vector<std::string> texts;
  const nlohmann::json* claim = find_claim(claims, name);
  if (claim == nullptr || claim->is_object()) return texts;
  for (const nlohmann::json& item : *claim)  // iterating over a JSON string yields the string itself
    if (item.is_string()) texts.push_back(item.get<std::string>());
  return texts;
}

std::string claim_text(const nlohmann::json& claims, const std::string& name) {
  const nlohmann::json* claim = find_claim(claims, name);
  return claim != nullptr && claim->is_string() ? claim->get<std::string>() : std::string();
}

std::optional<env::Duration> claim_time(const nlohmann::json& claims, const std::string& name) {
  constexpr double kLatestSeconds = 9e9;  // still fits as nanoseconds
  const nlohmann::json* claim = find_claim(claims, name);
  if (claim == nullptr || !claim->is_number()) return std::nullopt;
  const std::chrono::duration<double> seconds(std::clamp(claim->get<double>(), 0.0, kLatestSeconds));
  return std::chrono::duration_cast<env::Duration>(seconds);
}

bool has_audience(const nlohmann::json& claims, const OidcProvider& provider) {
  // Amazon Cognito's access tokens have no aud, and name the application in client_id.
  const std::vector<std::string> given = claim_texts(claims, claims.contains("aud") ? "aud" : "client_id");
  return std::ranges::find_first_of(given, provider.audiences) != given.end();
}

// Not every provider marks tokens that are not meant for logins in the header. Logout tokens and other security events
// have the claim events (RFC 8417), and Keycloak states the purpose in the claim typ.
bool has_other_purpose(const nlohmann::json& claims) {
  const std::string type = claim_text(claims, "typ");
  return (claims.contains("events") && claims["events"].is_object()) || type == "Logout" || type == "Refresh" ||
         type == "Offline";
}

// Users can enter any address or number, and email_verified or phone_number_verified says whether it is theirs. Some
// providers write the flag as a string, and providers whose administrators assign the addresses leave the flag out.
bool is_unverified(const nlohmann::json& claims, const std::string& name) {
  const nlohmann::json* flag = find_claim(claims, name + "_verified");
  if (flag == nullptr && name.ends_with("email")) flag = find_claim(claims, "email_verified");
  return flag != nullptr && *flag != true && *flag != "true";
}

// Every claim that admits a user or grants a role is read here, so that an unverified claim counts as absent.
std::vector<std::string> verified_values(const nlohmann::json& claims, const std::string& name) {
  if (is_unverified(claims, name)) return {};
  const nlohmann::json* claim = find_claim(claims, name);
  if (claim != nullptr && claim->is_string() && (name == "scope" || name == "scp")) {
    // OAuth separates scopes by spaces (RFC 6749, section 3.3). A configuration may also name the whole text.
    const std::string text = claim->get<std::string>();
    std::vector<std::string> scopes = absl::StrSplit(text, ' ', absl::SkipEmpty());
    scopes.push_back(text);
    return scopes;
  }
  return claim != nullptr && claim->is_boolean() ? std::vector{claim->dump()} : claim_texts(claims, name);
}

void warn_of_missing_groups(const nlohmann::json& claims, const OidcProvider& provider, const std::string& name) {
  if (is_unverified(claims, provider.groups_claim)) {
    return env::trace_limited(env::TraceLevel::kWarning, "auth",
                              "{}:{} gets no role: the provider has not verified the claim '{}'", provider.name, name,
                              provider.groups_claim);
  }
  if (provider.roles_of_group.empty() || find_claim(claims, provider.groups_claim) != nullptr) return;
  if (find_claim(claims, "_claim_names." + provider.groups_claim) != nullptr || claims.contains("hasgroups")) {
    return env::trace_limited(
        env::TraceLevel::kWarning, "auth",
        "{}:{} gets no role: the provider left out the claim '{}', because the user has too many groups "
        "(group overage). Let it send only the groups assigned to the application, or map app roles",
        provider.name, name, provider.groups_claim);
  }
  env::trace_limited(env::TraceLevel::kWarning, "auth",
                     "{}:{} gets no role: the token has no claim '{}'. Check the user's groups, and claims.groups",
                     provider.name, name, provider.groups_claim);
}

std::vector<std::string> mapped_roles(const nlohmann::json& claims, const OidcProvider& provider) {
  std::set<std::string> roles;
  for (const std::string& group : verified_values(claims, provider.groups_claim)) {
    if (const auto mapped = provider.roles_of_group.find(group); mapped != provider.roles_of_group.end())
      roles.insert(mapped->second.begin(), mapped->second.end());
  }
  return {roles.begin(), roles.end()};
}

}  // namespace

std::optional<size_t> provider_of(std::string_view text, std::span<const OidcProvider> providers) {
  const nlohmann::json claims = nlohmann::json::parse(text, nullptr, false);
  std::optional<size_t> found;
  for (size_t i = 0; i < providers.size(); ++i) {
    if (claim_text(claims, "iss") != providers[i].issuer) continue;
    if (has_audience(claims, providers[i])) return i;
    found = i;
  }
  return found;
}

Result<User> user_of_claims(std::string_view text, const OidcProvider& provider, env::Duration now) {
  const auto refused = [](std::string why) { return Error{ErrorCode::kUnauthorized, std::move(why)}; };
  const nlohmann::json claims = nlohmann::json::parse(text, nullptr, false);
  GRAFT_CHECK(claim_text(claims, "iss") == provider.issuer);
  if (!has_audience(claims, provider)) return refused("its audience (aud) is not the configured one");
  if (has_other_purpose(claims))
    return refused("it is a logout, event or refresh token. Send an access token or ID token");
  const std::optional<env::Duration> expiry = claim_time(claims, "exp");
  if (!expiry) return refused("it has no time of expiry (exp)");
  if (claims.contains("nbf") && claim_time(claims, "nbf").value_or(env::Duration::max()) > now + kClockLeeway)
    return refused("it is not valid yet (nbf): compare the clocks");
  const std::string name = claim_text(claims, provider.username_claim);
  if (name.empty() || name.size() > kLongestUsername || escape_controls(name) != name)
    return refused("its claim " + provider.username_claim + " is no user name of 1 to 255 printable bytes");
  if (is_unverified(claims, provider.username_claim))
    return refused("the provider has not verified its claim " + provider.username_claim + ". Verify that claim there");
  for (const auto& [claim, accepted] : provider.required_claims) {
    const std::vector<std::string> given = verified_values(claims, claim);
    if (std::ranges::find_first_of(given, accepted) == given.end())
      return refused("its claim " + claim + " is missing, unverified, or not one that required_claims accepts");
  }
  if (*expiry <= now) return token_expired_error();
  warn_of_missing_groups(claims, provider, name);
  std::vector<std::string> roles = mapped_roles(claims, provider);
  if (provider.require_role && roles.empty())
    return refused("its claim " + provider.groups_claim +
                   " gives no role (require_role). Ask an administrator for one");
  // No local user has a colon in the name.
  return User{provider.name + ":" + name, false,
              std::make_shared<const ExternalLogin>(ExternalLogin{std::move(roles), *expiry})};
}

Error token_expired_error() {
  return {ErrorCode::kTokenExpired,
          "The token has expired: get a new one from the identity provider, and log in again."};
}

}  // namespace graft::server
