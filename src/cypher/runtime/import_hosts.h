#pragma once

#include <cstdint>

#include "env/input/downloader.h"

namespace graft::cypher {

// Where LOAD CSV and apoc.load.json may download from, and the limits of one download.
struct ImportHosts {
  env::Downloader* downloader = nullptr;
  env::AllowedHosts allowed;
  uint64_t max_bytes = 0;
  env::Duration timeout{0};
};

}  // namespace graft::cypher
