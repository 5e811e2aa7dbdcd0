#include "env/posix/local_network.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <netinet/in.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <fstream>

#include <absl/strings/str_split.h>

#include "env/host.h"
#include "env/subnet.h"

namespace graft::env {
namespace {

std::span<const unsigned char> bytes_of_address(const sockaddr* address, int family) {
  if (family == AF_INET6) return reinterpret_cast<const sockaddr_in6*>(address)->sin6_addr.s6_addr;
  return {reinterpret_cast<const unsigned char*>(&reinterpret_cast<const sockaddr_in*>(address)->sin_addr), 4};
}

std::string text_of_address(const void* bytes, int family) {
  char text[INET6_ADDRSTRLEN];
  return ::inet_ntop(family, bytes, text, sizeof text);
}

// proc(5) writes an endpoint as the hexadecimal words of its address, a colon and the port.
uint16_t listed_port(const std::string& endpoint) {
  return static_cast<uint16_t>(std::strtoul(endpoint.substr(endpoint.find(':') + 1).c_str(), nullptr, 16));
}

std::string listed_ip(const std::string& endpoint) {
  uint32_t words[4] = {};
  const size_t count = std::min<size_t>(endpoint.find(':') / 8, 4);
  for (size_t i = 0; i < count; ++i)
    words[i] = static_cast<uint32_t>(std::strtoul(endpoint.substr(8 * i, 8).c_str(), nullptr, 16));
  return canonical_ip(text_of_address(words, count == 1 ? AF_INET : AF_INET6));
}

}  // namespace

std::vector<std::string> local_addresses() {
  std::vector<std::string> addresses;
  ifaddrs* all = nullptr;
  if (::getifaddrs(&all) != 0) return addresses;
  for (const ifaddrs* each = all; each != nullptr; each = each->ifa_next) {
    const int family = each->ifa_addr == nullptr ? AF_UNSPEC : each->ifa_addr->sa_family;
    if (family == AF_INET || family == AF_INET6)
      addresses.push_back(text_of_address(bytes_of_address(each->ifa_addr, family).data(), family));
  }
  ::freeifaddrs(all);
  return addresses;
}

bool is_own_account(std::string_view peer, std::span<const uint16_t> ports) {
  constexpr size_t kLocal = 1, kRemote = 2, kUser = 7, kInode = 9;  // columns
  constexpr int kReadings = 3;  // a reading can miss a socket while others come and go
  const std::string ip = ip_of_peer(peer);
  const auto port = std::strtoul(std::string(peer.substr(peer.rfind(':') + 1)).c_str(), nullptr, 10);
  bool lists_sockets = false;
  for (int reading = 0; reading < kReadings; ++reading) {
    for (const char* path : {"/proc/net/tcp", "/proc/net/tcp6"}) {
      std::ifstream table(path);
      std::string line;
      for (std::getline(table, line); std::getline(table, line);) {
        lists_sockets = true;
        const std::vector<std::string> row = absl::StrSplit(line, ' ', absl::SkipEmpty());
        // A socket that has been closed has no inode, and is listed as root's.
        if (row.size() <= kInode || row[kInode] == "0" || listed_port(row[kLocal]) != port ||
            std::ranges::count(ports, listed_port(row[kRemote])) == 0 || listed_ip(row[kLocal]) != ip)
          continue;
        return row[kUser] == "0" || row[kUser] == std::to_string(::geteuid());
      }
    }
  }
  return !lists_sockets;
}

}  // namespace graft::env
