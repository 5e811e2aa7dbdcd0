#include "server/bolt/channel.h"

#include <utility>
#include <vector>

#include "env/trace_limited.h"
#include "server/bolt/conversation.h"
#include "server/bolt/messages.h"
#include "server/bolt/replies.h"

namespace graft::server {
namespace {

constexpr size_t kMessageLimitBeforeLogin = 64 * 1024;
// Beyond these, reading pauses until the queue is half empty.
constexpr size_t kMaxQueuedMessages = 256;
constexpr size_t kMaxQueuedBytes = size_t{1} << 20;
constexpr size_t kMaxUnsentBytes = size_t{1} << 20;
// A higher limit, so that a RESET and the messages it causes to be ignored get through sooner.
constexpr size_t kMaxUnsentBytesBeforeReset = size_t{4} << 20;
constexpr env::Duration kKeepAliveAfter = std::chrono::seconds(1);

}  // namespace

BoltChannel::BoltChannel(std::shared_ptr<env::Connection> connection, const env::TaskRunner& io,
                         const env::Clock& clock, cypher::MemoryPool* memory)
    : connection_(std::move(connection)), io_(io), clock_(clock), memory_(memory) {
  reader_.set_limit(kMessageLimitBeforeLogin);
}

// ---- bytes in ----

BoltChannel::Input BoltChannel::feed(std::string_view bytes) {
  GRAFT_CHECK(io_.is_current());
  if (handshake_done_) return feed_messages(bytes);
  handshake_bytes_.append(bytes);
  switch (handshake_.feed(&handshake_bytes_, &out_)) {
    case Handshake::State::kWaiting: return Input::kTaken;
    case Handshake::State::kRefused:
      env::trace(env::TraceLevel::kDebug, "bolt", "{}: {}", peer(), handshake_.reason());
      return Input::kRefused;
    case Handshake::State::kDone: break;
  }
  handshake_done_ = true;
  return feed_messages(std::exchange(handshake_bytes_, {}));
}

BoltChannel::Input BoltChannel::feed_messages(std::string_view bytes) {
  std::vector<std::string> messages;
  messages.reserve(4);  // drivers send up to BEGIN, RUN and PULL at once
  const Status status = reader_.feed(bytes, &messages);
  for (std::string& message : messages) {
    if (is_reset(message)) ++resets_waiting_;
    queued_bytes_ += message.size();
    queue_.push_back(std::move(message));
  }
  if (!account_memory()) return Input::kNoMemory;
  if (!status.ok()) {
    env::trace_limited(env::TraceLevel::kWarning, "bolt", "a request from {} is refused: {}", peer(),
                       status.error().message);
    return Input::kTooLong;
  }
  if (!reading_paused_ && (queue_.size() > kMaxQueuedMessages || queued_bytes_ > kMaxQueuedBytes)) {
    reading_paused_ = true;
    connection_->pause_reading();
  }
  return Input::kTaken;
}

bool BoltChannel::account_memory() {
  const size_t bytes = queued_bytes_ + reader_.buffered();
  return memory_.resize(bytes > kMaxQueuedBytes ? bytes : 0);
}

std::string BoltChannel::next_message() {
  GRAFT_CHECK(io_.is_current());
  std::string message = std::move(queue_.front());
  queue_.pop_front();
  queued_bytes_ -= message.size();
  if (is_reset(message)) --resets_waiting_;
  return message;
}

void BoltChannel::put_back(std::string message) {
  GRAFT_CHECK(io_.is_current() && !is_reset(message));
  queued_bytes_ += message.size();
  queue_.push_front(std::move(message));
}

// ---- bytes out ----

void BoltChannel::filter_records() {
  if (filter_ != nullptr && filtered_bytes_ < out_.size())
    out_.erase(filtered_bytes_, filter_->filter_records(std::string_view(out_).substr(filtered_bytes_)));
  filtered_bytes_ = out_.size();
}

template <class Append>
void BoltChannel::reply(Append append) {
  constexpr size_t kUsualReplyBytes = 256;  // of the replies to a statement and its first PULL
  filter_records();
  if (out_.empty()) out_.reserve(kUsualReplyBytes);
  append();
  if (filter_ != nullptr) filter_->filter_reply(&out_, filtered_bytes_);
  filtered_bytes_ = out_.size();
}

void BoltChannel::succeed(const graph::Map& metadata) {
  reply([&] { append_success(metadata, &out_); });
}
void BoltChannel::fail(const Error& error) {
  reply([&] { append_failure(error, version(), &out_); });
}
void BoltChannel::ignore() {
  reply([&] { append_ignored(&out_); });
}
void BoltChannel::relay(std::string_view message) {
  reply([&] { append_message(message, &out_); });
}

void BoltChannel::send_unasked(std::string_view message) {
  filter_records();
  append_message(message, &out_);
  filtered_bytes_ = out_.size();
}

void BoltChannel::flush() {
  GRAFT_CHECK(io_.is_current());
  filter_records();
  if (out_.empty()) return;
  filtered_bytes_ = 0;
  last_sent_ = clock_.monotonic();
  connection_->send(std::exchange(out_, {}));
}

bool BoltChannel::is_clogged() {
  filter_records();
  const size_t most = resets_waiting_ == 0 ? kMaxUnsentBytes : kMaxUnsentBytesBeforeReset;
  return connection_->unsent_bytes() + out_.size() > most;
}

void BoltChannel::keep_alive(env::Duration now) {
  GRAFT_CHECK(io_.is_current());
  if (now - last_sent_ < kKeepAliveAfter) return;
  last_sent_ = now;
  connection_->send(std::string(kNoop));
}

void BoltChannel::settle() {
  account_memory();
  flush();
  if (reading_paused_ && queue_.size() <= kMaxQueuedMessages / 2 && queued_bytes_ <= kMaxQueuedBytes / 2) {
    reading_paused_ = false;
    connection_->resume_reading();
  }
}

void BoltChannel::close(bool at_once) {
  flush();
  queue_.clear();
  queued_bytes_ = resets_waiting_ = 0;
  memory_.resize(0);
  at_once ? connection_->abort() : connection_->close();
}

}  // namespace graft::server
