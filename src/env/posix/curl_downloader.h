#pragma once

#include "env/downloader.h"

namespace graft::env {

// With libcurl: the system's certificate authorities, and the proxy that the environment names.
class CurlDownloader final : public Downloader {
 public:
  Download get(const Request& request) override;
};

}  // namespace graft::env
