#pragma once

#include <string>
#include <string_view>

#include "env/downloader.h"

namespace graft::env {

inline constexpr const char* kAcceptedEncodings = "gzip, zstd";

// Undoes the Content-Encoding of an HTTP answer, within the request's size. encodings: the header's list. A body that
// ends within a frame fails, which libcurl's own decoding does not notice.
Download decode_content(std::string body, std::string_view encodings, const Downloader::Request& request);

}  // namespace graft::env
