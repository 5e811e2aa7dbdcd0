#pragma once

#include <map>
#include <string>

#include "env/posix/aws_client.h"

namespace graft::env {

using HttpHeaders = std::map<std::string, std::string>;  // by lower-case name

// Adds the headers that authenticate a request to S3 with Signature Version 4. The URL's path must be percent-encoded,
// and its query encoded and sorted. Fails with kIo if the URL is malformed.
//
// libcurl can sign too, but its versions 8.14 to 8.18, which include Debian 13's, sign an encoded '+' in a query
// wrongly. Amazon's continuation tokens contain that character.
Result<HttpHeaders> sign_s3_request(const AwsClient::Request& request, HttpHeaders headers,
                                    const AwsCredentials& credentials, const std::string& region);

}  // namespace graft::env
