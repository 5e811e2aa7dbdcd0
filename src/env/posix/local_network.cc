#include "env/posix/local_network.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <optional>

#include <absl/strings/str_split.h>

#include "env/host.h"
#include "env/posix/descriptor.h"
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

// Asks for one socket (sock_diag(7)), whereas a reading of /proc/net/tcp walks the kernel's whole table for several
// milliseconds. Finds only the usual client, whose connection has the same IPv4 address at both ends.
std::optional<uid_t> look_up_owner(const std::string& ip, uint16_t port, uint16_t server_port) {
  struct {
    nlmsghdr header;
    inet_diag_req_v2 query;
  } request{{.nlmsg_len = sizeof request, .nlmsg_type = SOCK_DIAG_BY_FAMILY, .nlmsg_flags = NLM_F_REQUEST},
            {.sdiag_family = AF_INET, .sdiag_protocol = IPPROTO_TCP}};
  inet_diag_sockid& id = request.query.id;
  id = {.idiag_sport = htons(port),
        .idiag_dport = htons(server_port),
        .idiag_cookie = {INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE}};
  if (::inet_pton(AF_INET, ip.c_str(), id.idiag_src) != 1) return std::nullopt;
  id.idiag_dst[0] = id.idiag_src[0];
  struct {
    nlmsghdr header;
    inet_diag_msg socket;
  } reply{};
  const Descriptor kernel(::socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG));
  if (::send(kernel.get(), &request, sizeof request, 0) != sizeof request ||
      ::recv(kernel.get(), &reply, sizeof reply, MSG_DONTWAIT) != sizeof reply)
    return std::nullopt;
  // Without such a connection, the kernel may answer with a listener. A closed socket has no inode, and shows as
  // root's.
  if (reply.header.nlmsg_type != SOCK_DIAG_BY_FAMILY || reply.socket.id.idiag_dport != id.idiag_dport ||
      reply.socket.idiag_inode == 0)
    return std::nullopt;
  return reply.socket.idiag_uid;
}

std::optional<uid_t> search_for_owner(const std::string& ip, uint16_t port, std::span<const uint16_t> server_ports) {
  constexpr size_t kLocal = 1, kRemote = 2, kUser = 7, kInode = 9;  // columns
  constexpr int kReadings = 3;  // a reading can miss a socket while others come and go
  for (int reading = 0; reading < kReadings; ++reading) {
    for (const char* path : {"/proc/net/tcp", "/proc/net/tcp6"}) {
      std::ifstream table(path);
      std::string line;
      for (std::getline(table, line); std::getline(table, line);) {
        const std::vector<std::string> row = absl::StrSplit(line, ' ', absl::SkipEmpty());
        // A socket that has been closed has no inode, and is listed as root's.
        if (row.size() <= kInode || row[kInode] == "0" || listed_port(row[kLocal]) != port ||
            std::ranges::count(server_ports, listed_port(row[kRemote])) == 0 || listed_ip(row[kLocal]) != ip)
          continue;
        return static_cast<uid_t>(std::strtoul(row[kUser].c_str(), nullptr, 10));
      }
    }
  }
  return std::nullopt;
}

// A user namespace shows all accounts that it does not map as one user id, usually that of `nobody`.
bool stands_for_many(uid_t user) {
  uid_t overflow_user = 65534;
  std::ifstream("/proc/sys/kernel/overflowuid") >> overflow_user;
  if (user != overflow_user) return false;
  uint64_t inside = 0, outside = 0, mapped = 0;
  std::ifstream("/proc/self/uid_map") >> inside >> outside >> mapped;
  return mapped != UINT32_MAX;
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
  const std::string ip = ip_of_peer(peer);
  const auto port =
      static_cast<uint16_t>(std::strtoul(std::string(peer.substr(peer.rfind(':') + 1)).c_str(), nullptr, 10));
  std::optional<uid_t> owner;
  for (const uint16_t server_port : ports) {
    if (!owner) owner = look_up_owner(ip, port, server_port);
  }
  if (!owner) owner = search_for_owner(ip, port, ports);
  return owner && (*owner == 0 || (*owner == ::geteuid() && !stands_for_many(*owner)));
}

}  // namespace graft::env
