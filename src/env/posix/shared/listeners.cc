#include "env/posix/shared/listeners.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <sys/stat.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <map>

#include <fmt/format.h>

#include "env/posix/unix_socket.h"

namespace graft::env {
namespace {

std::map<uint16_t, int> lent_listeners;  // by port; written before any thread exists

Descriptor new_holder_socket() {
  return Descriptor(::socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
}

// The name is abstract, so it vanishes with its last process, and only those who can reach our ports see it. Every
// holder has the directory as its working directory, which keeps the inode's number from being used again.
Result<UnixAddress> address_for_holders() {
  struct stat directory{};
  if (::stat(".", &directory) != 0) return errno_error("stat");
  return UnixAddress(fmt::format("@graft-open-{}-{}", directory.st_dev, directory.st_ino));
}

bool is_of_own_account(const Descriptor& connection) {
  const std::optional<ucred> peer = peer_credentials(connection.get());
  return peer && peer->uid == ::geteuid();
}

Result<Descriptor> listen_on_loopback() {
  Descriptor listener(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const sockaddr_in address{.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
  if (!listener || ::bind(listener.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 ||
      ::listen(listener.get(), SOMAXCONN) != 0)
    return errno_error("cannot listen on 127.0.0.1");
  return listener;
}

uint16_t port_of_listener(const Descriptor& listener) {
  sockaddr_in address{};
  socklen_t size = sizeof address;
  const int result = ::getsockname(listener.get(), reinterpret_cast<sockaddr*>(&address), &size);
  GRAFT_CHECK(result == 0);
  return ntohs(address.sin_port);
}

// One byte, which carries the three descriptors (SCM_RIGHTS in unix(7)).
struct ListenersMessage {
  using Numbers = std::array<int, 3>;
  ListenersMessage() = default;
  ListenersMessage(const ListenersMessage&) = delete;  // it points into itself

  char byte = 0;
  iovec data{&byte, 1};
  alignas(cmsghdr) char control[CMSG_SPACE(sizeof(Numbers))] = {};
  msghdr header{.msg_iov = &data, .msg_iovlen = 1, .msg_control = control, .msg_controllen = sizeof control};
};

}  // namespace

Result<std::optional<SharedListeners>> SharedListeners::create() {
  GRAFT_TRY_ASSIGN(const UnixAddress address, address_for_holders());
  SharedListeners listeners{.holders = new_holder_socket()};
  if (!listeners.holders) return errno_error("socket");
  if (::bind(listeners.holders.get(), address.get(), address.size) != 0) {
    if (errno == EADDRINUSE) return std::optional<SharedListeners>();
    return errno_error("bind");
  }
  if (::listen(listeners.holders.get(), SOMAXCONN) != 0) return errno_error("listen");
  GRAFT_TRY_ASSIGN(listeners.bolt, listen_on_loopback());
  GRAFT_TRY_ASSIGN(listeners.http, listen_on_loopback());
  return std::optional(std::move(listeners));
}

Result<std::optional<SharedListeners>> SharedListeners::receive_from(const Descriptor& connection) {
  ListenersMessage message;
  if (::recvmsg(connection.get(), &message.header, MSG_CMSG_CLOEXEC) <= 0) return std::optional<SharedListeners>();
  ListenersMessage::Numbers numbers{};
  const cmsghdr* const rights = CMSG_FIRSTHDR(&message.header);
  if (rights == nullptr || rights->cmsg_type != SCM_RIGHTS || rights->cmsg_len != CMSG_LEN(sizeof numbers))
    return Error{ErrorCode::kIo, "the server's sockets have not arrived. Raise the limit on open files (ulimit -n)"};
  std::memcpy(numbers.data(), CMSG_DATA(rights), sizeof numbers);
  return std::optional(SharedListeners{Descriptor(numbers[0]), Descriptor(numbers[1]), Descriptor(numbers[2])});
}

bool SharedListeners::send_to(const Descriptor& connection) const {
  const ListenersMessage::Numbers numbers{holders.get(), bolt.get(), http.get()};
  ListenersMessage message;
  cmsghdr* const rights = CMSG_FIRSTHDR(&message.header);
  rights->cmsg_len = CMSG_LEN(sizeof numbers);
  rights->cmsg_level = SOL_SOCKET;
  rights->cmsg_type = SCM_RIGHTS;
  std::memcpy(CMSG_DATA(rights), numbers.data(), sizeof numbers);
  return ::sendmsg(connection.get(), &message.header, MSG_NOSIGNAL) == 1;
}

SharedPorts SharedListeners::ports() const { return {port_of_listener(bolt), port_of_listener(http)}; }

void SharedListeners::lend_to_transports() const {
  for (const Descriptor* listener : {&bolt, &http}) lent_listeners[port_of_listener(*listener)] = listener->get();
}

Result<Descriptor> connect_as_holder() {
  GRAFT_TRY_ASSIGN(const UnixAddress address, address_for_holders());
  Descriptor connection = new_holder_socket();
  if (!connection) return errno_error("socket");
  if (::connect(connection.get(), address.get(), address.size) != 0) {
    if (errno == ECONNREFUSED || errno == EAGAIN) return Descriptor();
    return errno_error("connect");
  }
  if (!is_of_own_account(connection))
    return Error{ErrorCode::kForbidden, "a process of another account holds it. End that process first"};
  return connection;
}

Descriptor accept_holder(const SharedListeners& listeners) {
  Descriptor connection(::accept4(listeners.holders.get(), nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK));
  return connection && is_of_own_account(connection) ? std::move(connection) : Descriptor();
}

Descriptor lent_listener(uint16_t port) {
  const auto lent = lent_listeners.find(port);
  return lent == lent_listeners.end() ? Descriptor() : Descriptor(::fcntl(lent->second, F_DUPFD_CLOEXEC, 0));
}

}  // namespace graft::env
