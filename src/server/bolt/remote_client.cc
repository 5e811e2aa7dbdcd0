#include "server/bolt/remote_client.h"

#include <utility>

#include "server/bolt/continuation.h"

namespace graft::server {

void RemoteBoltClient::open(std::shared_ptr<env::Connection> connection) {
  GRAFT_CHECK(io_.is_current());
  connection_ = std::move(connection);
  last_heard_ = clock_.monotonic();
}

void RemoteBoltClient::ask(std::string_view request, Answered done) {
  GRAFT_CHECK(io_.is_current());
  if (answers_.empty()) last_heard_ = clock_.monotonic();
  talk_.send(request);
  answers_.push_back(std::move(done));
}

void RemoteBoltClient::flush() {
  GRAFT_CHECK(io_.is_current());
  if (connection_ != nullptr) connection_->send(talk_.take_output());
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
  if (const Status received = talk_.receive(bytes); !received.ok()) return end(received.error().message);
  while (talk_.has_reply()) {
    std::string message = talk_.take_reply();
    if (has_ended()) return;  // an earlier reply's callback has disconnected
    if (is_note(message) || is_reply(message, ReplyTag::kRecord)) {
      on_record_(message);
      continue;
    }
    if (answers_.empty()) continue;  // see Session::close_as_member
    const Answered done = std::move(answers_.front());
    answers_.pop_front();
    done(std::move(message));
  }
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
