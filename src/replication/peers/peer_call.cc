#include "replication/peers/peer_call.h"

namespace graft::replication {
namespace {

// Opens a connection for one call, up to its Welcome.
class OpeningCall : public std::enable_shared_from_this<OpeningCall> {
 public:
  using Opened = std::function<void(Result<std::shared_ptr<FrameConnection>>)>;

  OpeningCall(std::shared_ptr<PeerShared> shared, Opened opened)
      : shared_(std::move(shared)), opened_(std::move(opened)) {}

  void start(const Member& to, Purpose purpose, std::string client = {}) {
    to_ = to;
    purpose_ = purpose;
    const env::Address address{to.ip, to.bolt_raft_port};
    where_ = address.to_string();
    connection_ = std::make_shared<FrameConnection>(shared_->raft_role, shared_->options.max_undelivered_bytes);
    shared_->end_with_transport(connection_);
    auto self = shared_from_this();  // the handlers keep it alive until the end
    connection_->set_handler([self](Frame frame) { self->take_frame(frame); },
                             [self](const Error& reason) { self->finish(unavailable(self->where_, reason.message)); });
    // A transport that stops drops the handlers. A client's session outlives that when the member is rebuilt.
    auto kept = purpose == Purpose::kClient ? self : nullptr;
    shared_->raft_role.post_after(shared_->options.call_timeout + shared_->allowance(to.id),
                                  [weak = weak_from_this(), kept = std::move(kept)] {
                                    if (auto opening = weak.lock())
                                      opening->finish(unavailable(opening->where_, "no answer in time"));
                                  });
    shared_->connect(address, to.id, connection_,
                     [weak = weak_from_this(), connection = connection_, purpose, client = std::move(client)] {
                       auto opening = weak.lock();
                       if (!opening || !opening->opened_) return connection->abort();
                       const Status greeted = opening->shared_->greet(*connection, purpose, opening->to_, client);
                       if (!greeted.ok()) opening->finish(greeted.error());
                     });
  }

  static Error unavailable(const std::string& where, const std::string& why) {
    return {ErrorCode::kUnavailable, where + ": " + why};
  }

 private:
  void take_frame(const Frame& frame) {
    if (frame.type == FrameType::kRefusal) {
      auto refusal = decode_refusal(frame.body);
      return finish(Error{ErrorCode::kInvalidArgument, refusal.ok() ? refusal->text : refusal.error().message});
    }
    const Status right = shared_->check_welcome(*connection_, frame, to_);
    if (!right.ok()) return finish(right.error());
    finish(connection_);
  }

  void finish(Result<std::shared_ptr<FrameConnection>> result) {
    auto opened = std::exchange(opened_, nullptr);
    if (!opened) return;
    auto self = shared_from_this();
    if (!result.ok()) connection_->abort();
    connection_->set_handler(nullptr, nullptr);
    connection_ = nullptr;
    if (shared_->handler != nullptr) return opened(std::move(result));
    if (purpose_ == Purpose::kClient) opened(unavailable(where_, "this member has stopped serving"));
  }

  std::shared_ptr<PeerShared> shared_;
  Opened opened_;
  Member to_;
  Purpose purpose_ = Purpose::kCall;
  std::string where_;
  std::shared_ptr<FrameConnection> connection_;
};

struct PendingCall : std::enable_shared_from_this<PendingCall> {
  std::function<void(Result<std::string>)> done;
  std::string where;
  std::shared_ptr<FrameConnection> connection;

  void finish(Result<std::string> result) {
    auto call = std::exchange(done, nullptr);
    if (connection) connection->close();
    connection = nullptr;
    if (call) call(std::move(result));
  }
};

}  // namespace

void start_call(const std::shared_ptr<PeerShared>& shared, const Member& to, CallKind kind, std::string request,
                std::function<void(Result<std::string>)> done) {
  auto call = std::make_shared<PendingCall>();
  call->done = std::move(done);
  call->where = env::Address{to.ip, to.bolt_raft_port}.to_string();
  std::string body(1, static_cast<char>(kind));
  body += request;
  const env::Duration timeout = shared->options.call_timeout + shared->allowance(to.id);
  auto opened = [shared, call, timeout, body = std::move(body)](Result<std::shared_ptr<FrameConnection>> connection) {
    if (!connection.ok()) return call->finish(connection.error());
    call->connection = *connection;
    call->connection->set_handler(
        [call](Frame frame) {
          if (frame.type == FrameType::kAnswer) return call->finish(std::move(frame.body));
          call->finish(OpeningCall::unavailable(call->where, "a frame out of order"));
        },
        [call](const Error& reason) { call->finish(OpeningCall::unavailable(call->where, reason.message)); });
    shared->raft_role.post_after(timeout, [weak = std::weak_ptr<PendingCall>(call)] {
      if (auto call = weak.lock()) call->finish(OpeningCall::unavailable(call->where, "no answer in time"));
    });
    call->connection->send(FrameType::kCall, body);
  };
  std::make_shared<OpeningCall>(shared, std::move(opened))->start(to, Purpose::kCall);
}

void start_channel(const std::shared_ptr<PeerShared>& shared, const Member& to,
                   std::function<void(Result<std::shared_ptr<FrameChannel>>)> done) {
  auto opened = [done = std::move(done)](Result<std::shared_ptr<FrameConnection>> connection) {
    if (!connection.ok()) return done(connection.error());
    (*connection)->trust();
    done(std::shared_ptr<FrameChannel>(*connection));
  };
  std::make_shared<OpeningCall>(shared, std::move(opened))->start(to, Purpose::kSnapshot);
}

void start_client_stream(const std::shared_ptr<PeerShared>& shared, const Member& to,
                         std::shared_ptr<ClientStream> stream, std::function<void(Status)> done) {
  const std::string client = stream->peer();
  auto opened = [stream = std::move(stream), done = std::move(done)](Result<std::shared_ptr<FrameConnection>> result) {
    if (!result.ok()) return done(result.error());
    (*result)->hand_over(stream);
    done({});
  };
  std::make_shared<OpeningCall>(shared, std::move(opened))->start(to, Purpose::kClient, client);
}

void ask_for_fence(const std::shared_ptr<PeerShared>& shared, raft::MemberId id,
                   const std::shared_ptr<FrameConnection>& connection) {
  shared->end_with_transport(connection);
  const auto take_answer = [shared, weak = std::weak_ptr(connection)](const Frame& frame) {
    if (const auto open = weak.lock()) open->abort();
    if (frame.type == FrameType::kAnswer && shared->handler != nullptr) shared->handler->on_fence(frame.body);
  };
  connection->set_handler(take_answer, nullptr);
  connection->send(FrameType::kCall, std::string(1, static_cast<char>(CallKind::kFence)));
  shared->raft_role.post_after(shared->options.call_timeout + shared->allowance(id),
                               [connection] { connection->abort(); });
}

void find_key_at(const std::shared_ptr<PeerShared>& shared, const env::Address& address,
                 std::function<void(Result<std::string>)> done) {
  const auto connection = std::make_shared<FrameConnection>(shared->raft_role, kMaxStrangerFrameBytes);
  const auto finish = [shared, done = std::move(done)](Result<std::string> key) {
    if (shared->handler != nullptr) done(std::move(key));
  };
  connection->set_handler(nullptr, [finish](const Error& reason) { finish(reason); });
  shared->connect(address, 0, connection, [finish, connection] {
    const std::string key = connection->peer_key();
    connection->close();
    finish(key);
  });
}

}  // namespace graft::replication
