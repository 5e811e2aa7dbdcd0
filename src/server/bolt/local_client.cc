#include "server/bolt/local_client.h"

#include <algorithm>
#include <deque>
#include <utility>

#include "base/check.h"
#include "base/secret.h"
#include "server/bolt/conversation.h"
#include "server/bolt/messages.h"

namespace graft::server {
namespace {

constexpr BoltVersion kLocalVersion{5, 4};  // the last whose notifications and failures have no GQL statuses
constexpr size_t kBytesPerDelivery = 256 << 10;

}  // namespace

// Like a transport, calls the handler from separate tasks. The tasks that close the connection own the handler, so
// nothing leaks if they never run.
class LocalBoltClient::Wire final : public env::Connection, public std::enable_shared_from_this<Wire> {
 public:
  Wire(env::TaskRunner& io, std::string peer, env::WebHeaders headers)
      : io_(io), peer_(std::move(peer)), headers_(std::move(headers)) {}

  void open(const Accept& accept) {
    handler_ = accept(shared_from_this());
    ended_ = handler_ == nullptr;
    ask(BoltConversation(kLocalVersion).take_output());
  }
  void set_listener(std::function<void()> listener) {
    listener_ = std::move(listener);
    if (!answers_.empty() || ended_) notify();
  }

  void ask(std::string request) {
    if (requests_.empty()) deliver_later();
    requests_.push_back(std::move(request));
  }
  std::string take() {
    std::string answers = std::exchange(answers_, {});
    unread_ += answers.size();
    const size_t skip = std::min(answers.size(), BoltConversation::kVersionBytes - skipped_);
    skipped_ += skip;
    return answers.erase(0, skip);
  }
  void read_on() {
    if (std::exchange(unread_, 0) == 0 || !answers_.empty()) return;
    io_.post([self = shared_from_this()] {
      if (const auto handler = self->handler_) handler->on_sent();
    });
  }
  bool has_ended() const { return ended_; }
  void hang_up() {
    listener_ = nullptr;
    abort();
  }

  void send(std::string bytes) override {
    GRAFT_CHECK(io_.is_current());
    if (ended_) return;
    answers_ += bytes;
    notify();
  }
  size_t unsent_bytes() const override { return answers_.size() + unread_; }
  void pause_reading() override {}  // there are never more than a few requests
  void resume_reading() override {}
  void close() override { abort(); }
  void abort() override {
    if (std::exchange(ended_, true)) return;
    notify();
    io_.post([handler = std::exchange(handler_, nullptr)] {
      handler->on_closed({ErrorCode::kCancelled, "the client has hung up"});
    });
  }
  std::string peer() const override { return peer_; }
  env::WebHeaders web_headers() const override { return headers_; }

 private:
  void deliver_later() {
    io_.post([self = shared_from_this()] { self->deliver(); });
  }
  // Hands a long request over in pieces, so that other clients are served in between.
  void deliver() {
    while (!requests_.empty()) {
      std::string& request = requests_.front();
      const size_t size = std::min(request.size() - delivered_, kBytesPerDelivery);
      if (const auto handler = handler_) handler->on_data({request.data() + delivered_, size});
      wipe(request.data() + delivered_, size);  // it may hold a password
      delivered_ += size;
      if (delivered_ < request.size()) return deliver_later();
      delivered_ = 0;
      requests_.pop_front();
    }
  }

  void notify() {
    if (listener_ == nullptr || std::exchange(notifying_, true)) return;
    io_.post([self = shared_from_this()] {
      self->notifying_ = false;
      if (const auto listener = self->listener_) listener();
    });
  }

  env::TaskRunner& io_;
  const std::string peer_;
  const env::WebHeaders headers_;
  std::shared_ptr<env::ConnectionHandler> handler_;
  std::function<void()> listener_;
  std::deque<std::string> requests_;
  size_t delivered_ = 0;  // bytes of the first request
  std::string answers_;
  size_t unread_ = 0;   // bytes taken, and not read yet
  size_t skipped_ = 0;  // of the handshake's answer
  bool notifying_ = false, ended_ = false;
};

LocalBoltClient::LocalBoltClient(env::TaskRunner& io, const Accept& accept, std::string peer, env::WebHeaders headers)
    : wire_(std::make_shared<Wire>(io, std::move(peer), std::move(headers))) {
  wire_->open(accept);
}

LocalBoltClient::~LocalBoltClient() { wire_->hang_up(); }

std::string LocalBoltClient::request(std::string_view name, const graph::List& fields) {
  std::string message = encode_request(name, fields), framed;
  framed.reserve(message.size() + message.size() / 1024 + 4);  // growing would leave copies of a password behind
  append_message(message, &framed);
  wipe(message.data(), message.size());
  return framed;
}

void LocalBoltClient::set_listener(std::function<void()> on_answers) { wire_->set_listener(std::move(on_answers)); }
void LocalBoltClient::ask(std::string request) { wire_->ask(std::move(request)); }
std::string LocalBoltClient::take_answers() { return wire_->take(); }
void LocalBoltClient::read_on() { wire_->read_on(); }
bool LocalBoltClient::has_ended() const { return wire_->has_ended(); }

}  // namespace graft::server
