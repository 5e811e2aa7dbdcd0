#include "env/subnet.h"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <optional>

#include <absl/strings/numbers.h>

#include "env/host.h"

namespace graft::env {
namespace {

// IPv4 is mapped into IPv6.
struct SubnetBits {
  std::array<unsigned char, 16> address{};
  unsigned length = 128;
};

std::optional<SubnetBits> parse_subnet(std::string_view text) {
  const size_t slash = text.find('/');
  const std::string ip = canonical_ip(text.substr(0, slash));
  const bool is_v4 = ip.find(':') == std::string::npos;
  SubnetBits subnet;
  if (::inet_pton(AF_INET6, (is_v4 ? "::ffff:" + ip : ip).c_str(), subnet.address.data()) != 1) return std::nullopt;
  if (slash == std::string_view::npos) return subnet;
  if (!absl::SimpleAtoi(std::string(text.substr(slash + 1)), &subnet.length) || subnet.length > (is_v4 ? 32U : 128U))
    return std::nullopt;
  if (is_v4) subnet.length += 96;
  return subnet;
}

}  // namespace

bool is_subnet(std::string_view text) { return parse_subnet(text).has_value(); }

bool is_in_subnet(std::string_view ip, std::string_view subnet) {
  const std::optional<SubnetBits> member = parse_subnet(ip), all = parse_subnet(subnet);
  if (!member || !all) return false;
  for (unsigned bit = 0; bit < all->length; ++bit) {
    if (((member->address[bit / 8] ^ all->address[bit / 8]) & (0x80U >> bit % 8)) != 0) return false;
  }
  return true;
}

bool is_loopback(std::string_view ip) { return is_in_subnet(ip, "127.0.0.0/8") || is_in_subnet(ip, "::1"); }

bool is_private_address(std::string_view ip) {
  constexpr std::string_view kPrivate[] = {"10.0.0.0/8",    "172.16.0.0/12", "192.168.0.0/16", "169.254.0.0/16",
                                           "100.64.0.0/10", "fc00::/7",      "fe80::/10"};
  return is_loopback(ip) ||
         std::ranges::any_of(kPrivate, [&](std::string_view subnet) { return is_in_subnet(ip, subnet); });
}

std::string ip_of_peer(std::string_view peer) {
  return canonical_ip(peer.starts_with('[') ? peer.substr(1, peer.find(']') - 1) : peer.substr(0, peer.find(':')));
}

}  // namespace graft::env
