#pragma once

#include <string>
#include <string_view>

#include "env/input/downloader.h"

namespace graft::env {

inline constexpr const char* kAcceptedEncodings = "gzip, zstd";

// Decompresses the body of an HTTP response, up to request.max_bytes. `encodings` is the value of the Content-Encoding
// header. Unlike libcurl's own decoder, this function reports a truncated body as an error.
Download decode_content(std::string body, std::string_view encodings, const Downloader::Request& request);

}  // namespace graft::env
