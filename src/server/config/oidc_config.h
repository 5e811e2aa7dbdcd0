#pragma once

// The key `oidc` of lgraph.json: the identity providers whose tokens are accepted (docs/secure/single-sign-on.md).

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace graft::server {

struct OidcProvider {
  std::string name;  // the prefix of user names, as in "name:alice"
  std::string issuer;
  std::vector<std::string> audiences;
  std::string discovery_uri;
  std::string jwks_uri, jwks_file;  // if both are empty, the discovery document says where the keys are
  std::string username_claim = "sub", groups_claim = "groups";
  std::map<std::string, std::vector<std::string>> roles_of_group;
  bool require_role = false;  // refuses a token whose groups are mapped to no role
  std::map<std::string, std::vector<std::string>> required_claims;  // each claim must have one of its listed values

  // The remaining fields configure the login on the browser page.
  std::string client_id;  // empty: the page does not offer this provider
  std::string display_name, scope = "openid", token_type = "access_token", token_endpoint;
  std::map<std::string, std::string> params, token_params;  // added to the authorization and the token requests
};

// Parses a JSON list of providers. Fails with kInvalidArgument, naming the invalid field and the remedy.
Result<std::vector<OidcProvider>> parse_oidc_providers(std::string_view json);

// Returns the origin ("https://host[:port]") of a URL that is safe from spoofing: https, or http on loopback. Returns
// "" for any other text.
std::string secure_origin(std::string_view url);

}  // namespace graft::server
