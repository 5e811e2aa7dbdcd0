#include "backup/container_identity.h"

#include <algorithm>

#include <absl/strings/ascii.h>
#include <nlohmann/json.hpp>

namespace graft::backup {
namespace {

// Like Amazon's libraries, Graft sends the token without TLS only to this machine and to the agents of ECS and EKS.
bool is_safe_agent_url(std::string_view url) {
  constexpr std::string_view kPlainOrigins[] = {"http://127.0.0.1",      "http://localhost",
                                                "http://[::1]",          "http://169.254.170.2",
                                                "http://169.254.170.23", "http://[fd00:ec2::23]"};
  return url.starts_with("https://") || std::ranges::any_of(kPlainOrigins, [url](std::string_view origin) {
           if (!url.starts_with(origin)) return false;
           const std::string_view rest = url.substr(origin.size()), port = rest.substr(0, rest.find('/'));
           return port.empty() || (port[0] == ':' && std::ranges::all_of(port.substr(1), absl::ascii_isdigit));
         });
}

}  // namespace

Result<std::optional<ContainerIdentity>> ContainerIdentity::configured(const AwsConfig& config, env::FileSystem& fs) {
  ContainerIdentity identity{config.variable("AWS_CONTAINER_CREDENTIALS_FULL_URI"),
                             config.variable("AWS_CONTAINER_AUTHORIZATION_TOKEN"),
                             config.variable("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE")};
  if (identity.url.empty()) return std::optional<ContainerIdentity>();
  if (!is_safe_agent_url(identity.url)) {
    return Error{
        ErrorCode::kInvalidArgument,
        "AWS_CONTAINER_CREDENTIALS_FULL_URI must use https, unless its host is localhost or the agent of EKS or ECS"};
  }
  GRAFT_TRY(identity.authorization(fs));
  return std::optional(std::move(identity));
}

Result<std::string> ContainerIdentity::authorization(env::FileSystem& fs) const {
  const Result<std::string> read = token_file.empty() ? Result<std::string>(token) : fs.read_file(token_file);
  if (!read.ok()) {
    return Error{ErrorCode::kInvalidArgument,
                 "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE must name a file with a token: " + read.error().message};
  }
  std::string text(absl::StripAsciiWhitespace(*read));
  if (std::ranges::all_of(text, absl::ascii_isprint)) return text;
  return Error{ErrorCode::kInvalidArgument,
               "the token of AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE or AWS_CONTAINER_AUTHORIZATION_TOKEN must be one "
               "line of ASCII"};
}

Result<RoleCredentials> parse_container_credentials(std::string_view json) {
  constexpr size_t kMaxBytes = 64 << 10;
  const auto answer = nlohmann::json::parse(json.substr(0, kMaxBytes), nullptr, /*allow_exceptions=*/false);
  const auto text_of = [&](const std::string& name) {
    const auto found = answer.find(name);
    return found != answer.end() && found->is_string() ? found->get<std::string>() : std::string();
  };
  if (std::optional<RoleCredentials> role = role_credentials_from(text_of, "Token")) return *std::move(role);
  return Error{ErrorCode::kIo, "the answer holds no credentials: check AWS_CONTAINER_CREDENTIALS_FULL_URI"};
}

}  // namespace graft::backup
