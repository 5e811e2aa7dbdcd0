#pragma once

// Temporary credentials for a role, which Amazon's Security Token Service (STS) gives in exchange for an OpenID Connect
// token, such as the token of a Kubernetes service account (AssumeRoleWithWebIdentity). The caller sends the request.

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "backup/aws_config.h"

namespace graft::backup {

struct WebIdentity {
  std::string url, role_arn, session_name, token_file;

  // nullopt: no token file is configured. kInvalidArgument: the role is missing, or the token cannot be read.
  static Result<std::optional<WebIdentity>> configured(const AwsConfig& config, env::FileSystem& fs);
  // The form to post to `url`. Each call reads the token file, because Kubernetes replaces the token before it expires.
  Result<std::string> request_form(env::FileSystem& fs) const;
};

struct RoleCredentials {
  env::AwsCredentials keys;
  env::Duration expiry{0};  // since 1970
};
// Reads the fields of an answer by their names. Returns nullopt if a field is missing or malformed.
std::optional<RoleCredentials> role_credentials_from(const std::function<std::string(const std::string&)>& text_of,
                                                     const std::string& token_field);
Result<RoleCredentials> parse_role_credentials(std::string_view xml);  // kIo: the text is not an answer of STS

}  // namespace graft::backup
