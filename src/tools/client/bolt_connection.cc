#include "tools/client/bolt_connection.h"

#include <algorithm>

#include "server/bolt/messages.h"
#include "server/bolt/replies.h"
#include "server/bolt/value_codec.h"

namespace graft::tools {
namespace {

// A busy server sends a keep-alive every second.
constexpr env::Duration kLongestServerSilence = std::chrono::seconds(20);

std::string failure_field(const graph::Value& metadata, std::string_view key) {
  const graph::Value* field = metadata.find(key);
  return field != nullptr && field->type() == graph::ValueType::kString ? std::string(field->as_string()) : "";
}

Error error_of_failure(const graph::Value& metadata) {
  const std::string status = failure_field(metadata, "neo4j_code");
  Error error{ErrorCode::kInternal, failure_field(metadata, "message")};
  for (int code = static_cast<int>(ErrorCode::kCredentialsExpired); code >= 0; --code) {
    if (neo4j_status(static_cast<ErrorCode>(code)) == status) error.code = static_cast<ErrorCode>(code);
  }
  return error;
}

}  // namespace

Result<std::unique_ptr<BoltConnection>> BoltConnection::open(const env::Address& address, env::ClientTls tls,
                                                             const env::ClientCertificate& own) {
  const std::string version{0, 0, 1, 6};
  GRAFT_TRY_ASSIGN(auto socket, env::ClientSocket::connect(address, tls, own, kLongestServerSilence));
  GRAFT_TRY(socket->write("\x60\x60\xB0\x17" + version + std::string(12, '\0')));
  for (const char expected : version) {
    char byte = 0;
    const Result<size_t> count = socket->read(&byte, 1);
    if (!count.ok() && count.error().code == ErrorCode::kForbidden) return count.error();
    if (!count.ok() || byte != expected)
      return Error{ErrorCode::kUnavailable, "no Bolt server answers there, or it requires TLS (neo4j+s://)"};
  }
  return std::unique_ptr<BoltConnection>(new BoltConnection(address, std::move(socket)));
}

BoltConnection::BoltConnection(env::Address address, std::unique_ptr<env::ClientSocket> socket)
    : address_(std::move(address)), socket_(std::move(socket)) {
  reader_.set_limit(size_t{1} << 30);
}

Result<graph::Value> BoltConnection::ask(std::string_view name, const graph::List& fields, const RowHandler& on_row) {
  std::string request;
  server::append_message(server::encode_request(name, fields), &request);
  if (const Status sent = socket_->write(request); !sent.ok()) return lose(sent.error());
  while (true) {
    const Result<std::string> message = next_message();
    if (!message.ok()) return lose(message.error());
    server::PackReader in(*message);
    const auto tag = static_cast<server::ReplyTag>(in.next().tag);
    server::DecodeLimits limits = server::kReplyLimits;
    GRAFT_TRY_ASSIGN(graph::Value body, server::decode_value(&in, &limits));
    if (body.type() != (tag == server::ReplyTag::kRecord ? graph::ValueType::kList : graph::ValueType::kMap))
      return lose({ErrorCode::kUnavailable, "a malformed answer"});
    if (tag == server::ReplyTag::kSuccess) return body;
    if (tag != server::ReplyTag::kRecord) return error_of_failure(body);
    if (on_row) GRAFT_TRY(on_row(body.as_list()));
  }
}

Result<std::string> BoltConnection::next_message() {
  while (messages_.empty()) {
    char buffer[64 << 10];
    GRAFT_TRY_ASSIGN(const size_t count, socket_->read(buffer, sizeof buffer));
    std::vector<std::string> whole;
    GRAFT_TRY(reader_.feed({buffer, count}, &whole));
    std::ranges::move(whole, std::back_inserter(messages_));
  }
  std::string message = std::move(messages_.front());
  messages_.pop_front();
  return message;
}

Error BoltConnection::lose(const Error& reason) {
  lost_ = true;
  return {ErrorCode::kUnavailable, "the connection to " + address_.to_string() + " was lost: " + reason.message};
}

}  // namespace graft::tools
