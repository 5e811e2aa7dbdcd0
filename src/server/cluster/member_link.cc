#include "server/cluster/member_link.h"

#include <utility>

namespace graft::server {
namespace {

// Errors about limits, privileges and availability keep their codes. All other errors become kProcedureCallFailed.
Error error_in_failure(const BoltReply& reply) {
  for (const ErrorCode code : {ErrorCode::kForbidden, ErrorCode::kQueryMemory, ErrorCode::kOutOfMemory,
                               ErrorCode::kTimeout, ErrorCode::kTransactionTerminated, ErrorCode::kUnavailable}) {
    if (neo4j_status(code) == reply.status()) return {code, std::string(reply.text("message"))};
  }
  return {ErrorCode::kProcedureCallFailed, std::string(reply.text("message"))};
}

}  // namespace

MemberLink::MemberLink(const StatementServices& services, ClientLogin login)
    : login_(std::move(login)),
      remote_(std::make_shared<RemoteBoltClient>(login_.version, services.io, services.clock,
                                                 [this](std::string_view record) {
                                                   if (reader_ != nullptr) reader_->on_record(record);
                                                 })) {}

std::shared_ptr<MemberLink> MemberLink::open(const StatementServices& services, raft::MemberId member,
                                             const std::string& client, ClientLogin login) {
  auto link = std::make_shared<MemberLink>(services, std::move(login));
  using Made = Result<std::shared_ptr<env::Connection>>;
  auto connected = [weak = std::weak_ptr(link), &io = services.io](Made made) {
    io.post([weak, made = std::move(made)] {
      const auto self = weak.lock();
      if (self != nullptr && self->reader_ != nullptr)
        return made.ok() ? self->log_in(*made) : self->finish(Error{ErrorCode::kUnavailable, made.error().message});
      if (made.ok()) (*made)->abort();
    });
  };
  services.replica.reach_member(member, client, false, services.io, link->remote_, std::move(connected));
  return link;
}

void MemberLink::run(std::string request, Reader reader) {
  GRAFT_CHECK(reader_ == nullptr);
  request_ = std::move(request);
  reader_ = std::make_shared<const Reader>(std::move(reader));
  if (is_open()) send();
}

void MemberLink::pull() {
  if (reader_ == nullptr) return;
  if (!is_open()) return finish(Error{ErrorCode::kUnavailable, "the connection was closed"});
  ask(bolt_request::pull(reader_->records_at_once), [this](const graph::Value& metadata) {
    const graph::Value* more = metadata.find("has_more");
    if (more == nullptr || !graph::identical(*more, graph::Value::boolean(true))) return finish({});
    if (reader_->on_pause) reader_->on_pause();
  });
}

void MemberLink::finish(Status status) {
  // The reader's callback may drop the last reference to this link.
  const std::shared_ptr<MemberLink> self = shared_from_this();
  const std::shared_ptr<const Reader> reader = std::exchange(reader_, nullptr);
  if (reader == nullptr) return;
  if (!status.ok()) remote_->hang_up();
  reader->on_end(std::move(status));
}

void MemberLink::log_in(std::shared_ptr<env::Connection> connection) {
  remote_->open(std::move(connection));
  ask(login_.hello.view(), [this](const graph::Value&) {
    if (login_.logon.view().empty()) return send();
    ask(login_.logon.view(), [this](const graph::Value&) { send(); });
  });
}

void MemberLink::send() {
  ask(std::exchange(request_, {}), [this](const graph::Value& metadata) {
    if (const graph::Value* names = metadata.find("fields"); names != nullptr && reader_->on_columns)
      reader_->on_columns(*names);
  });
  pull();
}

void MemberLink::ask(std::string_view request, std::function<void(const graph::Value&)> then) {
  remote_->ask(request, [weak = weak_from_this(), then = std::move(then)](const Result<std::string>& answer) {
    const auto self = weak.lock();
    if (self == nullptr || self->reader_ == nullptr) return;
    if (!answer.ok()) return self->finish(answer.error());
    const Result<BoltReply> reply = BoltReply::decode(*answer);
    if (!reply.ok()) return self->finish(reply.error());
    reply->tag == ReplyTag::kSuccess ? then(reply->body) : self->finish(error_in_failure(*reply));
  });
  remote_->flush();
}

}  // namespace graft::server
