#include "tools/client/bolt_connection.h"

#include "base/version.h"
#include "env/posix/clock.h"
#include "server/bolt/messages.h"

namespace graft::tools {
namespace {

// A busy Graft sends a keep-alive every second, a busy Neo4j every minute.
constexpr env::Duration kLongestServerSilence = std::chrono::seconds(20);
constexpr int kSilencesOfNeo4j = 4;
// A reply of this size, such as a pack of a backup, needs no new memory. Only the used part of the buffer is resident.
constexpr size_t kReplyBufferBytes = size_t{6} << 20;

// Bolt's mark, then 6.0 to 6.1, 5.0 to 5.8 and 4.3 to 4.4. The last range is proposed because only TuGraph repeats a
// range in its answer. TuGraph must be recognised before the login, since it logs the password of a wrong user.
constexpr std::string_view kProposedVersions{"\x60\x60\xB0\x17\0\1\1\6\0\x08\x08\5\0\1\4\4\0\0\0\0", 20};

}  // namespace

Result<std::unique_ptr<BoltConnection>> BoltConnection::open(const env::Address& address, env::ClientTls tls,
                                                             const env::ClientCertificate& own) {
  GRAFT_TRY_ASSIGN(auto socket, env::ClientSocket::connect(address, tls, own, kLongestServerSilence));
  std::unique_ptr<BoltConnection> self(new BoltConnection(address, std::move(socket)));
  GRAFT_TRY(self->shake_hands());
  self->reader_.set_limit(size_t{1} << 30);  // servers limit what they send
  std::string buffer;
  buffer.reserve(kReplyBufferBytes);
  self->reader_.reuse(std::move(buffer));
  return self;
}

Status BoltConnection::shake_hands() {
  const Error no_bolt{ErrorCode::kUnavailable, "no Bolt server answers there, or it requires TLS (neo4j+s://)"};
  GRAFT_TRY(socket_->write(kProposedVersions));
  char answer[4];
  for (size_t have = 0; have < sizeof answer;) {
    const Result<size_t> count = socket_->read(answer + have, sizeof answer - have);
    if (!count.ok()) return count.error().code == ErrorCode::kForbidden ? count.error() : no_bolt;
    have += *count;
  }
  is_tugraph_ = answer[1] == 1 && answer[3] == 4;
  if (answer[0] != 0 || (answer[1] != 0 && !is_tugraph_)) return no_bolt;
  version_ = {static_cast<uint8_t>(answer[3]), static_cast<uint8_t>(answer[2])};
  if (version_ < server::BoltVersion{4, 4} || version_ > server::BoltVersion{6, 1})
    return Error{ErrorCode::kForbidden, "it speaks none of Bolt 4.4 to 6.1: upgrade an older Neo4j to 4.4"};
  return {};
}

Status BoltConnection::log_in(const std::string& user, const std::string& password, const std::string& token) {
  using graph::Value;
  const std::string agent = "graft/" + std::string(kVersion);
  user_ = !user.empty() ? user : is_tugraph_ ? "admin" : "neo4j";
  std::string hello = server::bolt_request::hello(agent);
  if (!version_.has_logon()) {
    graph::Map fields{{"user_agent", Value::string(agent)},
                      {"scheme", Value::string(token.empty() ? "basic" : "bearer")},
                      {"principal", Value::string(user_)},
                      {"credentials", Value::string(token.empty() ? password : token)}};
    if (version_.major == 4) fields.emplace_back("patch_bolt", Value::list({Value::string("utc")}));
    hello = server::encode_request("HELLO", {Value::map(std::move(fields))});
  }
  const Result<server::BoltReply> answer = ask(hello);
  if (!answer.ok() && answer.error().message == "Authentication failed")  // TuGraph sends no status code
    return Error{ErrorCode::kUnauthorized, answer.error().message};
  GRAFT_TRY_ASSIGN(const server::BoltReply greeting, answer);
  is_tugraph_ = greeting.text("server") == "Neo4j/tugraph-db";
  is_graft_ = greeting.text("server").find("-graft.") != std::string_view::npos;
  sends_instants_ = version_.major > 4 || greeting.body.find("patch_bolt") != nullptr;
  if (!is_graft_) silences_ = kSilencesOfNeo4j;
  if (!version_.has_logon()) return {};
  if (user.empty() && is_graft_) user_ = "admin";
  GRAFT_TRY(
      ask(token.empty() ? server::bolt_request::logon(user_, password) : server::bolt_request::logon_by_token(token)));
  return {};
}

Result<server::BoltReply> BoltConnection::ask(std::string_view request, const RecordHandler& on_record) {
  GRAFT_TRY(send(request));
  return read_reply(on_record);
}

Status BoltConnection::send(std::string_view request) {
  std::string chunks;
  server::append_message(request, &chunks);
  if (const Status sent = socket_->write(chunks); !sent.ok()) return lose(sent.error());
  return {};
}

Result<server::BoltReply> BoltConnection::read_reply(const RecordHandler& on_record) {
  while (true) {
    while (next_reply_ == replies_.size()) {
      if (const Status received = receive(); !received.ok()) return lose(received.error());
    }
    const std::string& message = replies_[next_reply_++];
    if (server::is_reply(message, server::ReplyTag::kRecord)) {
      if (on_record) GRAFT_TRY(on_record(message));
      continue;
    }
    Result<server::BoltReply> reply = server::BoltReply::decode(message);
    if (!reply.ok()) return reply.error().code == ErrorCode::kUnavailable ? lose(reply.error()) : reply.error();
    if (reply->tag == server::ReplyTag::kSuccess) return reply;
    return reply->error();
  }
}

Status BoltConnection::receive() {
  for (std::string& reply : replies_) {
    if (reply.capacity() <= 2 * kReplyBufferBytes) reader_.reuse(std::move(reply));
  }
  replies_.clear();
  next_reply_ = 0;
  char buffer[64 << 10];
  const env::PosixClock clock;
  for (int left = silences_;;) {
    const env::Duration begun = clock.monotonic();
    const Result<size_t> count = socket_->read(buffer, sizeof buffer);
    if (count.ok()) return reader_.feed({buffer, *count}, &replies_);
    const bool silent = clock.monotonic() - begun > kLongestServerSilence / 2;
    if (!silent || --left == 0) return count.error();
  }
}

Error BoltConnection::lose(const Error& reason) {
  lost_ = true;
  return {ErrorCode::kUnavailable, "the connection to " + address_.to_string() + " was lost: " + reason.message};
}

}  // namespace graft::tools
