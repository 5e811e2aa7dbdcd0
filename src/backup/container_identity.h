#pragma once

// Temporary credentials for a role from the agent that serves a container, such as that of EKS Pod Identity. The caller
// sends the request.

#include "backup/web_identity.h"

namespace graft::backup {

struct ContainerIdentity {
  std::string url, token, token_file;

  // Returns nullopt if no agent is configured. Fails with kInvalidArgument if the URL is unsafe or the token unusable.
  static Result<std::optional<ContainerIdentity>> configured(const AwsConfig& config, env::FileSystem& fs);
  // The value of the header Authorization. Each call reads the token file, because Kubernetes replaces the token.
  Result<std::string> authorization(env::FileSystem& fs) const;
};

Result<RoleCredentials> parse_container_credentials(std::string_view json);  // kIo: the text is no agent's answer

}  // namespace graft::backup
