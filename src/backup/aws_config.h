#pragma once

// Settings and credentials from where Amazon's own tools take them: environment variables first, then a profile in the
// shared credentials file and the config file. The network is never asked for them. docs/operate/s3.md lists the
// settings.

#include <functional>
#include <map>
#include <string>

#include "env/file.h"
#include "env/posix/aws_client.h"

namespace graft::backup {

// A snapshot: load it again to see renewed credentials.
class AwsConfig {
 public:
  using Environment = std::function<std::string(const char* name)>;  // empty: not set

  // kInvalidArgument: a file or profile that the environment names cannot be read.
  static Result<AwsConfig> load(Environment environment, env::FileSystem& fs);

  // The variable, or else the profile's key; empty if neither is set. A nested key is written "s3.addressing_style".
  std::string setting(const char* variable, const std::string& key) const;
  std::string variable(const char* name) const { return environment_(name); }  // for settings that no profile has
  bool is_on(const char* variable, const std::string& key) const;
  std::string region() const;
  // `service` is "s3" or "sts". An empty result means Amazon's own endpoint.
  std::string endpoint(const std::string& service) const;
  Result<env::AwsCredentials> credentials() const;  // kInvalidArgument says how to provide them

 private:
  using Section = std::map<std::string, std::string>;

  explicit AwsConfig(Environment environment) : environment_(std::move(environment)) {}
  Result<std::map<std::string, Section>> read_sections(env::FileSystem& fs, const char* variable,
                                                       const char* default_name) const;

  Environment environment_;
  std::string profile_name_;
  Section credentials_;  // the profile in the credentials file
  Section profile_;      // the profile in the config file
  Section services_;     // the section that the profile's key `services` names
};

}  // namespace graft::backup
