#pragma once

// What a token's claims make of its bearer.

#include <optional>
#include <span>
#include <string_view>

#include "server/auth/user.h"
#include "server/config/oidc_config.h"

namespace graft::server {

// The position of the provider that the claims name as their issuer; of several, one with their audience.
std::optional<size_t> provider_of(std::string_view claims, std::span<const OidcProvider> providers);

// For claims that this provider has signed. now: since 1970. Errors: kUnauthorized, which names the claim;
// kTokenExpired.
Result<User> user_of_claims(std::string_view claims, const OidcProvider& provider, env::Duration now);

Error token_expired_error();

}  // namespace graft::server
