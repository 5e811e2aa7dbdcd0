#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/result.h"

namespace graft::backup {

// Sends a GET for the bucket with this query, and returns the XML.
using FetchListPage = std::function<Result<std::string>(const std::string& query)>;

// All keys that begin with `prefix`, sorted and without the prefix, through ListObjectsV2 or else ListObjects. kIo: the
// service does not show that the listing is complete.
Result<std::vector<std::string>> list_s3_keys(const std::string& prefix, const FetchListPage& fetch);

}  // namespace graft::backup
