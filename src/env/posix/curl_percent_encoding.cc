#include "env/percent_encoding.h"

#include <curl/curl.h>

#include <algorithm>
#include <climits>
#include <memory>
#include <new>

#include "base/check.h"

namespace graft::env {

std::string percent_decoded(std::string_view text) {
  if (text.empty()) return {};  // libcurl takes the length 0 for a text that ends with a zero byte
  GRAFT_CHECK(text.size() <= INT_MAX);
  int length = 0;
  const std::unique_ptr<char, decltype(&curl_free)> bytes(
      curl_easy_unescape(nullptr, text.data(), static_cast<int>(text.size()), &length), curl_free);
  if (bytes == nullptr) throw std::bad_alloc();
  return {bytes.get(), static_cast<size_t>(length)};
}

std::optional<std::string> strictly_percent_decoded(std::string_view text) {
  std::string bytes = percent_decoded(text);
  const size_t escapes = (text.size() - bytes.size()) / 2;
  if (escapes != static_cast<size_t>(std::ranges::count(text, '%'))) return std::nullopt;
  return bytes;
}

}  // namespace graft::env
