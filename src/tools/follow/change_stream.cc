#include "tools/follow/change_stream.h"

#include <tuple>

#include "tools/follow/messages.h"
#include "tools/relational/postgres_schema.h"
#include "tools/relational/sql_tables.h"

namespace graft::tools::follow {

Status ChangeStream::open(env::PostgresLogin* login, const std::string& slot, const std::string& publication,
                          Lsn from) {
  GRAFT_CHECK(session_ == nullptr);
  GRAFT_TRY_ASSIGN(session_, env::connect_to_postgres(login, env::PostgresMode::kReplication));
  GRAFT_TRY(configure_postgres_session(*session_));
  GRAFT_TRY(session_->execute("SET lc_monetary = 'C'"));
  GRAFT_TRY(session_->start_stream(
      fmt::format("START_REPLICATION SLOT {} LOGICAL {} (proto_version '1', publication_names {})", sql_quoted(slot),
                  lsn_text(from), sql_quoted(publication, '\''))));
  send_heartbeats();
  return {};
}

Result<const StreamMessage*> ChangeStream::next(env::Duration patience) {
  const std::lock_guard lock(mutex_);
  const Result<std::string_view> bytes = session_->receive(patience);
  if (!bytes.ok() && bytes.error().code == ErrorCode::kIo)
    return Error{ErrorCode::kIo, gap(bytes.error().message +
                                     ". The stream cannot pass this change, even after you have mended the cause")
                                     .message};
  if (!bytes.ok()) return bytes.error();
  if (bytes->empty()) return {nullptr};
  GRAFT_TRY(decode_stream_message(*bytes, &message_));
  if (message_.kind == StreamMessage::Kind::kKeepalive && message_.wants_reply)
    GRAFT_TRY(session_->send(encode_confirmation(confirmed_, false)));
  return &message_;
}

Status ChangeStream::confirm(Lsn stored) {
  const std::lock_guard lock(mutex_);
  GRAFT_CHECK(stored >= confirmed_);
  confirmed_ = stored;
  return session_->send(encode_confirmation(confirmed_, false));
}

Status ChangeStream::request_keepalive() {
  const std::lock_guard lock(mutex_);
  return session_->send(encode_confirmation(confirmed_, true));
}

void ChangeStream::send_heartbeats() {
  heartbeats_.post_after(std::chrono::milliseconds(250), [this] {
    // While next() holds the lock, next() answers the server. It also reports a lost connection.
    if (const std::unique_lock lock(mutex_, std::try_to_lock); lock)
      std::ignore = session_->send(encode_confirmation(confirmed_, false));
    send_heartbeats();
  });
}

}  // namespace graft::tools::follow
