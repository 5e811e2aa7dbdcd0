#include "env/host.h"

#include <arpa/inet.h>

#include <string>

namespace graft::env {

bool is_host(std::string_view text) {
  constexpr size_t kLongestName = 253;
  if (text.empty() || text.size() > kLongestName) return false;
  unsigned char address[16];
  if (text.find(':') != std::string_view::npos)
    return ::inet_pton(AF_INET6, std::string(text.substr(0, text.find('%'))).c_str(), address) == 1;
  if (text.find_first_not_of("0123456789.") == std::string_view::npos)
    return ::inet_pton(AF_INET, std::string(text).c_str(), address) == 1;
  bool label_begins = true;
  for (const char c : text) {
    const bool letter =
        (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' || c == '_';
    if (!letter && (c != '.' || label_begins)) return false;
    label_begins = c == '.';
  }
  return true;
}

bool is_wildcard_address(std::string_view text) {
  in6_addr address{};
  if (::inet_pton(AF_INET6, std::string(text.substr(0, text.find('%'))).c_str(), &address) != 1)
    return text == "0.0.0.0";
  char shortest[INET6_ADDRSTRLEN];
  const std::string_view written = ::inet_ntop(AF_INET6, &address, shortest, sizeof(shortest));
  return written == "::" || written == "::ffff:0.0.0.0";
}

std::string canonical_ip(std::string_view text) {
  if (text.find('\0') != std::string_view::npos) return "";
  const int family = text.find(':') == std::string_view::npos ? AF_INET : AF_INET6;
  in6_addr address{};
  if (::inet_pton(family, std::string(text.substr(0, text.find('%'))).c_str(), &address) != 1) return "";
  char shortest[INET6_ADDRSTRLEN];
  const std::string_view written = ::inet_ntop(family, &address, shortest, sizeof(shortest));
  constexpr std::string_view kMapped = "::ffff:";
  const bool mapped = written.starts_with(kMapped) && written.find('.') != std::string_view::npos;
  return std::string(written.substr(mapped ? kMapped.size() : 0));
}

}  // namespace graft::env
