#pragma once

// From s3://BUCKET/PREFIX to the URL that requests go to. Pure functions.

#include <string>
#include <string_view>

#include "backup/aws_config.h"

namespace graft::backup {

inline constexpr std::string_view kS3Scheme = "s3://";

struct S3Location {
  std::string bucket;
  std::string prefix;  // empty, or with a slash at its end
  std::string text() const;
};
Result<S3Location> parse_s3_location(const std::string& text);  // kInvalidArgument

// Returns the URL without a trailing slash. Fails with kInvalidArgument for an unusable region or addressing style.
Result<std::string> s3_bucket_url(const std::string& bucket, const AwsConfig& config);
// The address of the Security Token Service, by default in the configured region.
std::string sts_url(const AwsConfig& config);

// Whether the key has only letters, digits and - . _ ~ /, like the keys of all Graft's files. Such a key is the same
// in a URL's path, in a signature and in an XML answer.
bool is_plain_key(std::string_view key);
std::string percent_encoded(std::string_view text);

}  // namespace graft::backup
