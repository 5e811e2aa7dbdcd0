#pragma once

#include "backup/object_store.h"
#include "backup/s3_location.h"

namespace graft::backup {

// Region and endpoint are read now, credentials for each request: aws_config.h. Requests that fail for a passing reason
// are retried for minutes. `fs` and `random` must outlive the store.
Result<std::unique_ptr<ObjectStore>> open_s3_store(const std::string& location, env::FileSystem& fs,
                                                   env::Random& random, RetryHooks hooks);

}  // namespace graft::backup
