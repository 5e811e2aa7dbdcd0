#pragma once

#include <cstdint>
#include <memory>

#include "env/origin_check.h"
#include "env/posix/asio_transport.h"

namespace graft::env {

// A transport whose clients may also use WebSocket (RFC 6455, by Boost.Beast), plain or over TLS; the first byte tells
// them apart. Handlers see the same byte stream either way. A plain HTTP request is answered with the address of the
// page.
class WebSocketTransport final : public Transport {
 public:
  // `transport` outlives this. page_port: where the same host serves HTTP.
  WebSocketTransport(AsioTransport& transport, uint16_t page_port, OriginCheck check_origin)
      : transport_(transport), page_port_(page_port), check_origin_(std::move(check_origin)) {}

  Result<std::unique_ptr<Listener>> listen_spread(const Address& address, const TlsFiles* tls,
                                                  std::vector<Accept> accepts) override;
  void connect(const Address& address, Duration timeout, std::shared_ptr<ConnectionHandler> handler,
               std::function<void(std::shared_ptr<Connection>)> connected) override;

 private:
  AsioTransport& transport_;
  const uint16_t page_port_;
  const OriginCheck check_origin_;
};

}  // namespace graft::env
