#include "server/bolt/remote_client.h"

#include <algorithm>
#include <utility>

#include "server/bolt/replies.h"
#include "server/bolt/value_codec.h"

namespace graft::server {
namespace {

constexpr size_t kVersionBytes = 4;
constexpr size_t kLongestAnswer = size_t{1} << 30;  // the other member limits what it sends

std::string version_bytes(BoltVersion version) {
  return {0, 0, static_cast<char>(version.minor), static_cast<char>(version.major)};
}

graph::Value only_field(std::string_view message) {
  PackReader in(message);
  in.next();
  DecodeLimits limits{.depth = kReplyLimits.depth};
  Result<graph::Value> field = decode_value(&in, &limits);
  return field.ok() ? std::move(*field) : graph::Value();
}

}  // namespace

bool is_success(std::string_view answer) {
  return answer.size() > 1 && static_cast<ReplyTag>(answer[1]) == ReplyTag::kSuccess;
}

graph::Value metadata_of(std::string_view answer) {
  const graph::Value field = only_field(answer);
  return field.type() == graph::ValueType::kMap ? field : graph::Value::map({});
}

graph::List values_of(std::string_view record) {
  const graph::Value field = only_field(record);
  return field.type() == graph::ValueType::kList ? field.as_list() : graph::List();
}

void RemoteBoltClient::open(std::shared_ptr<env::Connection> connection) {
  GRAFT_CHECK(io_.is_current());
  connection_ = std::move(connection);
  reader_.set_limit(kLongestAnswer);
  last_heard_ = clock_.monotonic();
  out_ = std::string("\x60\x60\xB0\x17", 4) + version_bytes(version_) + std::string(3 * kVersionBytes, '\0');
}

void RemoteBoltClient::ask(std::string_view request, Answered done) {
  GRAFT_CHECK(io_.is_current());
  if (answers_.empty()) last_heard_ = clock_.monotonic();
  append_message(request, &out_);
  answers_.push_back(std::move(done));
}

void RemoteBoltClient::flush() {
  GRAFT_CHECK(io_.is_current());
  if (connection_ != nullptr) connection_->send(std::exchange(out_, {}));
}

void RemoteBoltClient::hang_up() {
  answers_.clear();
  if (const auto connection = std::exchange(connection_, nullptr)) connection->abort();
}

void RemoteBoltClient::pause_reading(bool pause) {
  GRAFT_CHECK(io_.is_current());
  if (std::exchange(paused_, pause) == pause) return;
  last_heard_ = clock_.monotonic();
  pause ? connection_->pause_reading() : connection_->resume_reading();
}

void RemoteBoltClient::on_data(std::string_view bytes) {
  GRAFT_CHECK(io_.is_current());
  if (connection_ == nullptr) return;
  last_heard_ = clock_.monotonic();
  const size_t rest = std::min(bytes.size(), kVersionBytes - handshake_.size());
  handshake_ += bytes.substr(0, rest);
  if (handshake_.size() == kVersionBytes && handshake_ != version_bytes(version_))
    return end("it does not speak the client's version of Bolt");
  std::vector<std::string> messages;
  if (!reader_.feed(bytes.substr(rest), &messages).ok()) return end("it sent a message that is too long");
  for (std::string& message : messages) take(std::move(message));
}

void RemoteBoltClient::take(std::string message) {
  if (answers_.empty()) return;  // an earlier reply's callback disconnected
  if (message.size() > 1 && static_cast<ReplyTag>(message[1]) == ReplyTag::kRecord) return on_record_(message);
  const Answered done = std::move(answers_.front());
  answers_.pop_front();
  done(std::move(message));
}

void RemoteBoltClient::on_closed(const Error& reason) {
  GRAFT_CHECK(io_.is_current());
  end(reason.message);
}

void RemoteBoltClient::end(const std::string& why) {
  const std::deque<Answered> answers = std::exchange(answers_, {});
  hang_up();
  for (const Answered& done : answers) done(Error{ErrorCode::kUnavailable, why});
}

}  // namespace graft::server
