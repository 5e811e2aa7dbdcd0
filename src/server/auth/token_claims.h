#pragma once

// Validates the claims of a JSON Web Token, and maps them to a user and roles.

#include <optional>
#include <span>
#include <string_view>

#include "server/auth/user.h"
#include "server/config/oidc_config.h"

namespace graft::server {

// Returns the index of the provider whose issuer matches the claims. If several match, prefers one whose audience
// matches too.
std::optional<size_t> provider_of(std::string_view claims, std::span<const OidcProvider> providers);

// The caller must have verified the provider's signature. `now` is the time since 1970. Fails with kTokenExpired, or
// with kUnauthorized and a message that names the offending claim.
Result<User> user_of_claims(std::string_view claims, const OidcProvider& provider, env::Duration now);

Error token_expired_error();

}  // namespace graft::server
