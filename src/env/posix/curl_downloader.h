#pragma once

#include "env/input/downloader.h"

namespace graft::env {

// A Downloader based on libcurl. Uses the system's certificate authorities and the proxy environment variables.
class CurlDownloader final : public Downloader {
 public:
  Download get(const Request& request) override;
};

}  // namespace graft::env
