#include "backup/aws_config.h"

#include <algorithm>
#include <utility>
#include <vector>

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/str_split.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

namespace graft::backup {
namespace {

using IniSection = std::map<std::string, std::string>;

std::string without_outer_space(absl::string_view text) { return std::string(absl::StripAsciiWhitespace(text)); }

// Amazon's dialect of INI: the lines that are indented below a key without a value are that key's own settings.
std::map<std::string, IniSection> parse_aws_ini(const std::string& text) {
  std::map<std::string, IniSection> sections;
  std::string section, parent;
  size_t parent_indent = 0;
  for (const absl::string_view raw : absl::StrSplit(text, '\n')) {
    const std::string line = without_outer_space(raw);
    if (line.empty() || line[0] == '#' || line[0] == ';') continue;
    const size_t indent = raw.find(line[0]), equals = line.find('=');
    if (line[0] == '[' || indent <= parent_indent) parent.clear();
    if (line[0] == '[') {
      const std::string name = line.substr(1, line.find(']') - 1);
      const std::vector<std::string> words = absl::StrSplit(name, absl::ByAnyChar(" \t\""), absl::SkipEmpty());
      section = fmt::format("{}", fmt::join(words, " "));
      sections.try_emplace(section);
    } else if (equals != std::string::npos) {
      const std::string key = absl::AsciiStrToLower(without_outer_space(line.substr(0, equals)));
      const std::string value = without_outer_space(line.substr(equals + 1));
      sections[section][parent + key] = value;
      if (!value.empty() || !parent.empty()) continue;
      parent = key + ".";
      parent_indent = indent;
    }
  }
  return sections;
}

std::string ini_value(const IniSection& section, const std::string& key) {
  const auto found = section.find(key);
  return found == section.end() ? std::string() : found->second;
}

std::string first_given(std::initializer_list<std::string> values) {
  const auto* found = std::ranges::find_if(values, [](const std::string& value) { return !value.empty(); });
  return found == values.end() ? std::string() : *found;
}

}  // namespace

Result<std::map<std::string, AwsConfig::Section>> AwsConfig::read_sections(env::FileSystem& fs, const char* variable,
                                                                           const char* default_name) const {
  const std::string named = environment_(variable), home = environment_("HOME");
  std::string path = named.empty() ? std::string("~/.aws/") + default_name : named;
  if (path.starts_with("~/")) path.replace(0, 1, home);
  const Result<std::string> text = fs.read_file(path);
  if (text.ok()) return parse_aws_ini(*text);
  // A server that has given up root's rights still has root's HOME, so the default files may be out of reach.
  const Result<bool> exists = fs.exists(path);
  if (named.empty() || path == "/dev/null" || (exists.ok() && !*exists)) return std::map<std::string, Section>();
  return Error{ErrorCode::kInvalidArgument, fmt::format("{} cannot be read: {}", variable, text.error().message)};
}

Result<AwsConfig> AwsConfig::load(Environment environment, env::FileSystem& fs) {
  const std::string named = first_given({environment("AWS_PROFILE"), environment("AWS_DEFAULT_PROFILE")});
  AwsConfig config(std::move(environment));
  const std::string name = config.profile_name_ = first_given({named, "default"});
  GRAFT_TRY_ASSIGN(auto credentials, config.read_sections(fs, "AWS_SHARED_CREDENTIALS_FILE", "credentials"));
  GRAFT_TRY_ASSIGN(auto sections, config.read_sections(fs, "AWS_CONFIG_FILE", "config"));
  const std::string section = name == "default" && !sections.contains("profile default") ? name : "profile " + name;
  if (name != "default" && !credentials.contains(name) && !sections.contains(section)) {
    return Error{ErrorCode::kInvalidArgument,
                 fmt::format("the profile '{}' is neither in the shared credentials file nor in the config file: check "
                             "AWS_PROFILE, AWS_SHARED_CREDENTIALS_FILE and AWS_CONFIG_FILE",
                             name)};
  }
  config.credentials_ = credentials[name];
  config.profile_ = sections[section];
  config.services_ = sections["services " + ini_value(config.profile_, "services")];
  return config;
}

std::string AwsConfig::setting(const char* variable, const std::string& key) const {
  return first_given({environment_(variable), ini_value(credentials_, key), ini_value(profile_, key)});
}

bool AwsConfig::is_on(const char* variable, const std::string& key) const {
  return absl::EqualsIgnoreCase(setting(variable, key), "true");
}

std::string AwsConfig::region() const {
  return first_given({environment_("AWS_REGION"), setting("AWS_DEFAULT_REGION", "region"), "us-east-1"});
}

std::string AwsConfig::endpoint(const std::string& service) const {
  if (is_on("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS", "ignore_configured_endpoint_urls")) return {};
  const std::string variable = "AWS_ENDPOINT_URL_" + absl::AsciiStrToUpper(service);
  return first_given({environment_(variable.c_str()), environment_("AWS_ENDPOINT_URL"),
                      ini_value(services_, service + ".endpoint_url"), setting("AWS_ENDPOINT_URL", "endpoint_url")});
}

// The keys and the token always come from the same source, because a mixture would not be valid credentials.
Result<env::AwsCredentials> AwsConfig::credentials() const {
  env::AwsCredentials found{environment_("AWS_ACCESS_KEY_ID"), environment_("AWS_SECRET_ACCESS_KEY"),
                            environment_("AWS_SESSION_TOKEN")};
  // The keys in a profile with a role only serve to assume that role.
  const bool has_role = credentials_.contains("role_arn") || profile_.contains("role_arn");
  for (const Section* section : {&credentials_, &profile_}) {
    if (!found.access_key.empty() || has_role) break;
    found = {ini_value(*section, "aws_access_key_id"), ini_value(*section, "aws_secret_access_key"),
             ini_value(*section, "aws_session_token")};
  }
  if (!found.access_key.empty() && !found.secret_key.empty()) return found;
  return Error{ErrorCode::kInvalidArgument,
               fmt::format("S3 needs credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or put "
                           "aws_access_key_id and aws_secret_access_key under [{}] in ~/.aws/credentials or in "
                           "AWS_SHARED_CREDENTIALS_FILE. For a role, set AWS_ROLE_ARN and AWS_WEB_IDENTITY_TOKEN_FILE, "
                           "or use EKS Pod Identity. "
                           "Instance roles, SSO and credential_process are not supported",
                           profile_name_)};
}

}  // namespace graft::backup
