#include "backup/web_identity.h"

#include <algorithm>

#include <absl/strings/ascii.h>
#include <absl/time/time.h>
#include <fmt/format.h>

#include "backup/s3_location.h"
#include "backup/xml_answer.h"

namespace graft::backup {

Result<std::optional<WebIdentity>> WebIdentity::configured(const AwsConfig& config, env::FileSystem& fs) {
  WebIdentity identity{sts_url(config), config.setting("AWS_ROLE_ARN", "role_arn"),
                       config.setting("AWS_ROLE_SESSION_NAME", "role_session_name"),
                       config.setting("AWS_WEB_IDENTITY_TOKEN_FILE", "web_identity_token_file")};
  if (identity.token_file.empty()) return std::optional<WebIdentity>();
  if (identity.role_arn.empty())
    return Error{ErrorCode::kInvalidArgument, "AWS_WEB_IDENTITY_TOKEN_FILE needs a role: set AWS_ROLE_ARN"};
  if (identity.session_name.empty()) identity.session_name = "graft-backup";
  GRAFT_TRY(identity.request_form(fs));
  return std::optional(std::move(identity));
}

Result<std::string> WebIdentity::request_form(env::FileSystem& fs) const {
  const Result<std::string> read = fs.read_file(token_file);
  const std::string token(read.ok() ? absl::StripAsciiWhitespace(*read) : "");
  if (token.empty()) {
    return Error{ErrorCode::kInvalidArgument, "AWS_WEB_IDENTITY_TOKEN_FILE must name a file with a token: " +
                                                  (read.ok() ? token_file + " is empty" : read.error().message)};
  }
  return fmt::format(
      "Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleArn={}&RoleSessionName={}&WebIdentityToken={}",
      percent_encoded(role_arn), percent_encoded(session_name), percent_encoded(token));
}

std::optional<RoleCredentials> role_credentials_from(const std::function<std::string(const std::string&)>& text_of,
                                                     const std::string& token_field) {
  bool complete = true;
  const auto field = [&](const std::string& name) {
    std::string text = text_of(name);
    absl::StripAsciiWhitespace(&text);
    complete &= !text.empty() && std::ranges::all_of(text, absl::ascii_isgraph);  // the text goes into an HTTP header
    return text;
  };
  env::AwsCredentials keys{field("AccessKeyId"), field("SecretAccessKey"), field(token_field)};
  absl::Time expiry;
  if (!absl::ParseTime(absl::RFC3339_full, field("Expiration"), &expiry, nullptr) || !complete) return std::nullopt;
  return RoleCredentials{std::move(keys), env::Duration(std::max<int64_t>(absl::ToUnixNanos(expiry), 0))};
}

Result<RoleCredentials> parse_role_credentials(std::string_view xml) {
  const XmlAnswer answer(xml);
  const auto text_of = [&](const std::string& name) {
    return answer.text("AssumeRoleWithWebIdentityResponse/AssumeRoleWithWebIdentityResult/Credentials/" + name);
  };
  if (std::optional<RoleCredentials> role = role_credentials_from(text_of, "SessionToken")) return *std::move(role);
  return Error{ErrorCode::kIo, "the endpoint does not answer like STS: check AWS_ENDPOINT_URL_STS"};
}

}  // namespace graft::backup
