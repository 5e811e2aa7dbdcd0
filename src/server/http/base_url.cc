#include "server/http/base_url.h"

#include <algorithm>

#include <absl/strings/ascii.h>
#include <fmt/format.h>

namespace graft::server {
namespace {

// Each proxy in a chain appends its own value, so the first value is the client's.
std::string first_header_value(const env::HttpReader& request, const char* name) {
  const std::string_view all = request.header(name);
  std::string value(all.substr(0, all.find(',')));
  absl::StripAsciiWhitespace(&value);
  return std::ranges::all_of(value, absl::ascii_isgraph) ? value : std::string();
}

std::string authority_of(const env::HttpReader& request, const HttpAddresses& addresses) {
  if (std::string proxy = first_header_value(request, "X-Forwarded-Host"); !proxy.empty()) return proxy;
  const auto& [own, advertised] = addresses;
  if (!advertised.host.empty()) return advertised.to_string();
  if (request.host().empty())
    return env::Address{own.host, advertised.port != 0 ? advertised.port : own.port}.to_string();
  // The Host header has the port that the client used, however that port is mapped.
  return advertised.port == 0 ? first_header_value(request, "Host")
                              : fmt::format("{}:{}", request.host(), advertised.port);
}

}  // namespace

BaseUrl base_url(const env::HttpReader& request, bool is_tls, const HttpAddresses& addresses) {
  std::string scheme = absl::AsciiStrToLower(first_header_value(request, "X-Forwarded-Proto"));
  if (scheme != "http" && scheme != "https") scheme = is_tls ? "https" : "http";
  return {std::move(scheme), authority_of(request, addresses)};
}

}  // namespace graft::server
