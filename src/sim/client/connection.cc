#include "sim/client/connection.h"

#include <utility>

#include "server/bolt/value_codec.h"

namespace graft::sim {
namespace {

constexpr Duration kConnectTimeout = std::chrono::seconds(1);
constexpr Duration kReceiveTimeout = std::chrono::seconds(3);  // what the server's hint tells drivers

// Like decode_value, which refuses nodes, relationships and paths. Here each becomes the list of its fields.
Result<graph::Value> decode_with_entities(server::PackReader* in) {
  server::PackReader inside = *in;
  const server::PackItem item = inside.next();
  const bool is_map = item.type == server::PackType::kMap;
  const bool is_entity = item.type == server::PackType::kStructure &&
                         std::string_view("NRrP").find(static_cast<char>(item.tag)) != std::string_view::npos;
  if (!is_map && !is_entity && item.type != server::PackType::kList) {
    server::DecodeLimits limits = server::kReplyLimits;
    return server::decode_value(in, &limits);
  }
  *in = inside;
  graph::List items;
  graph::Map entries;
  for (uint32_t i = 0; i < item.size; i++) {
    const server::PackItem key = is_map ? in->next() : server::PackItem();
    if (is_map && key.type != server::PackType::kString)
      return Error{ErrorCode::kRequestInvalid, "a map key is not text"};
    GRAFT_TRY_ASSIGN(graph::Value value, decode_with_entities(in));
    if (is_map) entries.emplace_back(key.text, std::move(value));
    else items.push_back(std::move(value));
  }
  return is_map ? graph::Value::map(std::move(entries)) : graph::Value::list(std::move(items));
}

Result<server::BoltReply> decode_reply(std::string_view message) {
  if (!server::is_reply(message, server::ReplyTag::kRecord)) return server::BoltReply::decode(message);
  server::PackReader in(message);
  in.next();
  GRAFT_TRY_ASSIGN(graph::Value row, decode_with_entities(&in));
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
