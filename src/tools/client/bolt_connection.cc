#include "tools/client/bolt_connection.h"

namespace graft::tools {
namespace {

// A busy server sends a keep-alive every second.
constexpr env::Duration kLongestServerSilence = std::chrono::seconds(20);

}  // namespace

Result<std::unique_ptr<BoltConnection>> BoltConnection::open(const env::Address& address, env::ClientTls tls,
                                                             const env::ClientCertificate& own) {
  GRAFT_TRY_ASSIGN(auto socket, env::ClientSocket::connect(address, tls, own, kLongestServerSilence));
  std::unique_ptr<BoltConnection> self(new BoltConnection(address, std::move(socket)));
  GRAFT_TRY(self->socket_->write(self->talk_.take_output()));
  while (!self->talk_.is_agreed()) {
    const Status received = self->receive();
    if (received.ok()) continue;
    if (received.error().code == ErrorCode::kForbidden) return received.error();
    return Error{ErrorCode::kUnavailable, "no Bolt server answers there, or it requires TLS (neo4j+s://)"};
  }
  return self;
}

Result<server::BoltReply> BoltConnection::ask(std::string_view request, const RowHandler& on_row) {
  talk_.send(request);
  if (const Status sent = socket_->write(talk_.take_output()); !sent.ok()) return lose(sent.error());
  while (true) {
    while (!talk_.has_reply()) {
      if (const Status received = receive(); !received.ok()) return lose(received.error());
    }
    Result<server::BoltReply> reply = server::BoltReply::decode(talk_.take_reply());
    if (!reply.ok()) return reply.error().code == ErrorCode::kUnavailable ? lose(reply.error()) : reply.error();
    if (reply->tag == server::ReplyTag::kSuccess) return reply;
    if (reply->tag != server::ReplyTag::kRecord) return reply->error();
    if (on_row) GRAFT_TRY(on_row(reply->body.as_list()));
  }
}

Status BoltConnection::receive() {
  char buffer[64 << 10];
  GRAFT_TRY_ASSIGN(const size_t count, socket_->read(buffer, sizeof buffer));
  return talk_.receive({buffer, count});
}

Error BoltConnection::lose(const Error& reason) {
  lost_ = true;
  return {ErrorCode::kUnavailable, "the connection to " + address_.to_string() + " was lost: " + reason.message};
}

}  // namespace graft::tools
