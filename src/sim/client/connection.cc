#include "sim/client/connection.h"

#include <utility>

#include "server/bolt/value_codec.h"

namespace graft::sim {
namespace {

constexpr Duration kConnectTimeout = std::chrono::seconds(1);
constexpr Duration kReceiveTimeout = std::chrono::seconds(3);  // the timeout that the server suggests to drivers

// decode_value refuses nodes, relationships and paths, so each becomes the list of its fields.
std::string with_entities_as_lists(std::string_view record) {
  std::string out;
  for (server::PackReader in(record); !in.done();) {
    const std::string_view rest = record.substr(record.size() - in.remaining());
    const server::PackItem item = in.next();
    if (item.type == server::PackType::kInvalid) return out.append(rest);
    const bool is_entity = item.type == server::PackType::kStructure &&
                           std::string_view("NRrP").find(static_cast<char>(item.tag)) != std::string_view::npos;
    if (is_entity) server::PackWriter(&out).list_header(item.size);
    else out += rest.substr(0, rest.size() - in.remaining());
  }
  return out;
}

Result<server::BoltReply> decode_reply(std::string_view message) {
  if (!server::is_reply(message, server::ReplyTag::kRecord)) return server::BoltReply::decode(message);
  const std::string record = with_entities_as_lists(message);
  server::PackReader in(record);
  in.next();
  server::DecodeLimits limits = server::kReplyLimits;
  GRAFT_TRY_ASSIGN(graph::Value row, server::decode_value(&in, &limits));
  if (row.type() != graph::ValueType::kList || !in.done())
    return Error{ErrorCode::kRequestInvalid, "a record is not one list"};
  return server::BoltReply{server::ReplyTag::kRecord, std::move(row)};
}

}  // namespace

ClientConnection::ClientConnection(SimScheduler& scheduler)
    : scheduler_(scheduler), conversation_(server::BoltVersion{5, 8}) {}

void ClientConnection::connect(env::Transport& transport, const env::Address& address) {
  transport.connect(address, kConnectTimeout, shared_from_this(),
                    [self = shared_from_this()](std::shared_ptr<env::Connection> connection) {
                      if (self->lost_) return connection->abort();
                      self->connection_ = std::move(connection);
                      self->connection_->send(self->conversation_.take_output());
                    });
}

void ClientConnection::abort() {
  lost_ = true;
  done_ = nullptr;
  if (connection_ != nullptr) std::exchange(connection_, nullptr)->abort();
}

void ClientConnection::lose(const Error& reason) {
  const Answered done = std::exchange(done_, nullptr);
  abort();
  if (done != nullptr) done(reason);
}

void ClientConnection::exchange(const std::vector<std::string>& requests, Answered done) {
  GRAFT_CHECK(done_ == nullptr);
  if (lost_) return done(Error{ErrorCode::kUnavailable, "the connection has ended"});
  done_ = std::move(done);
  requests_ = requests.size();
  for (const std::string& request : requests) conversation_.send(request);
  if (connection_ != nullptr) connection_->send(conversation_.take_output());
  silent_since_ = scheduler_.now();
  watch_silence();
}

void ClientConnection::watch_silence() {
  if (std::exchange(watching_, true)) return;
  scheduler_.after(silent_since_ + kReceiveTimeout - scheduler_.now(), [weak = weak_from_this()] {
    const std::shared_ptr<ClientConnection> self = weak.lock();
    if (self == nullptr) return;
    self->watching_ = false;
    if (self->done_ == nullptr) return;
    if (self->scheduler_.now() < self->silent_since_ + kReceiveTimeout) return self->watch_silence();
    self->lose({ErrorCode::kUnavailable, "the server is silent"});
  });
}

void ClientConnection::on_data(std::string_view bytes) {
  if (lost_) return;
  silent_since_ = scheduler_.now();
  received_ += bytes;
  if (const Status status = conversation_.receive(bytes); !status.ok())
    return lose({ErrorCode::kRequestInvalid, status.error().message});
  while (conversation_.has_reply()) {
    Result<server::BoltReply> reply = decode_reply(conversation_.take_reply());
    if (!reply.ok()) return lose({ErrorCode::kRequestInvalid, reply.error().message});
    // A server that closes a connection may say why, unasked.
    if (responses_.size() >= requests_) return lose({ErrorCode::kUnavailable, "a reply without a request"});
    if (reply->tag == server::ReplyTag::kRecord) rows_.push_back(reply->body.as_list());
    else responses_.push_back({std::exchange(rows_, {}), std::move(reply).value()});
  }
  if (done_ == nullptr || responses_.size() < requests_) return;
  requests_ = 0;
  std::exchange(done_, nullptr)(std::exchange(responses_, {}));
}

}  // namespace graft::sim
