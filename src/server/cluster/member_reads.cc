#include "server/cluster/member_reads.h"

#include <condition_variable>
#include <deque>
#include <map>
#include <mutex>
#include <optional>
#include <utility>

namespace graft::server {
namespace {

using graph::Value;

class MemberReadLink;

// Passes one read's records from the io role to the statement.
struct MemberReadInbox {
  std::mutex mutex;
  std::condition_variable changed;
  std::deque<std::string> records;
  bool paused = false;  // there are more, which nobody has asked for
  std::optional<Status> outcome;
  std::shared_ptr<MemberReadLink> link;  // io role; null at the end

  void update(const auto& change) {
    const std::lock_guard lock(mutex);
    change();
    changed.notify_one();
  }
};

// Limits and refusals keep their codes.
Error error_in_failure(const BoltReply& reply) {
  for (const ErrorCode code : {ErrorCode::kForbidden, ErrorCode::kQueryMemory, ErrorCode::kOutOfMemory,
                               ErrorCode::kTimeout, ErrorCode::kTransactionTerminated, ErrorCode::kUnavailable}) {
    if (neo4j_status(code) == reply.status()) return {code, std::string(reply.text("message"))};
  }
  return {ErrorCode::kProcedureCallFailed, std::string(reply.text("message"))};
}

// A connection to one member, for one read at a time. Any failure ends it. Io role.
class MemberReadLink : public std::enable_shared_from_this<MemberReadLink> {
 public:
  // on_idle: gets the link when a read has succeeded.
  MemberReadLink(const StatementServices& services, ClientLogin login,
                 std::function<void(std::shared_ptr<MemberReadLink>)> on_idle)
      : login_(std::move(login)),
        on_idle_(std::move(on_idle)),
        remote_(std::make_shared<RemoteBoltClient>(
            login_.version, services.io, services.clock,
            [this](std::string_view record) { inbox_->update([&] { inbox_->records.emplace_back(record); }); })) {}
  ~MemberReadLink() { remote_->hang_up(); }

  bool is_open() const { return !remote_->has_ended(); }

  void connect(const StatementServices& services, raft::MemberId member, const std::string& client) {
    using Made = Result<std::shared_ptr<env::Connection>>;
    services.replica.reach_member(
        member, client, services.io, remote_, [weak = weak_from_this(), &io = services.io](Made made) {
          io.post([weak, made = std::move(made)] {
            const auto self = weak.lock();
            if (self != nullptr && self->inbox_ != nullptr)
              return made.ok() ? self->log_in(*made)
                               : self->finish(Error{ErrorCode::kUnavailable, made.error().message});
            if (made.ok()) (*made)->abort();
          });
        });
  }

  void run(std::string request, std::shared_ptr<MemberReadInbox> inbox) {
    request_ = std::move(request);
    inbox_ = std::move(inbox);
    inbox_->link = shared_from_this();
    if (is_open()) send();
  }

  void pull() {
    constexpr int64_t kRecordsAtOnce = 8;
    if (!is_open()) return finish(Error{ErrorCode::kUnavailable, "the connection was closed"});
    ask(bolt_request::pull(kRecordsAtOnce), [this](const Value& metadata) {
      const Value* more = metadata.find("has_more");
      if (more == nullptr || !graph::identical(*more, Value::boolean(true))) return finish({});
      inbox_->update([&] { inbox_->paused = true; });
    });
  }

  // The caller keeps the link alive.
  void finish(Status status) {
    const std::shared_ptr<MemberReadInbox> inbox = std::exchange(inbox_, nullptr);
    if (inbox == nullptr) return;
    inbox->link = nullptr;
    status.ok() ? on_idle_(shared_from_this()) : remote_->hang_up();
    inbox->update([&] { inbox->outcome = std::move(status); });
  }

 private:
  void log_in(std::shared_ptr<env::Connection> connection) {
    remote_->open(std::move(connection));
    ask(login_.hello.view(), [this](const Value&) {
      if (login_.logon.view().empty()) return send();
      ask(login_.logon.view(), [this](const Value&) { send(); });
    });
  }

  void send() {
    ask(std::exchange(request_, {}), [](const Value&) {});
    pull();
  }

  // then: takes the metadata of a SUCCESS.
  void ask(std::string_view request, std::function<void(const Value&)> then) {
    remote_->ask(request, [weak = weak_from_this(), then = std::move(then)](const Result<std::string>& answer) {
      const auto self = weak.lock();
      if (self == nullptr || self->inbox_ == nullptr) return;
      if (!answer.ok()) return self->finish(answer.error());
      const Result<BoltReply> reply = BoltReply::decode(*answer);
      if (!reply.ok()) return self->finish(reply.error());
      reply->tag == ReplyTag::kSuccess ? then(reply->body) : self->finish(error_in_failure(*reply));
    });
    remote_->flush();
  }

  const ClientLogin login_;
  const std::function<void(std::shared_ptr<MemberReadLink>)> on_idle_;
  const std::shared_ptr<RemoteBoltClient> remote_;
  std::string request_;
  std::shared_ptr<MemberReadInbox> inbox_;  // null: it is idle
};

class MemberReadRows final : public cypher::MemberRows {
 public:
  MemberReadRows(std::shared_ptr<const StatementServices> services, raft::MemberId member,
                 std::shared_ptr<MemberReadInbox> inbox)
      : services_(std::move(services)), member_(member), inbox_(std::move(inbox)) {}
  ~MemberReadRows() override {
    on_link([](MemberReadLink& link) { link.finish(Error{ErrorCode::kCancelled, "it is not needed"}); });
  }

  Result<Step> next(graph::List* row, env::Duration patience) override {
    MemberReadInbox& inbox = *inbox_;
    std::unique_lock lock(inbox.mutex);
    inbox.changed.wait_for(lock, patience, [&] { return !inbox.records.empty() || inbox.paused || inbox.outcome; });
    if (inbox.records.size() <= 1 && std::exchange(inbox.paused, false)) on_link([](MemberReadLink& l) { l.pull(); });
    if (!inbox.records.empty()) {
      const std::string record = std::move(inbox.records.front());
      inbox.records.pop_front();
      lock.unlock();
      GRAFT_TRY_ASSIGN(const BoltReply reply, BoltReply::decode(record));
      *row = reply.body.as_list();
      return Step::kRow;
    }
    if (inbox.outcome) return inbox.outcome->ok() ? Result<Step>(Step::kEnd) : inbox.outcome->error();
    lock.unlock();
    for (const replication::MemberHealth& health : services_->replica.health()) {
      if (health.member.id == member_ && health.health != replication::Health::kAway) return Step::kNotYet;
    }
    return Error{ErrorCode::kUnavailable, "it is away"};
  }

 private:
  void on_link(void (*act)(MemberReadLink&)) {
    services_->io.post([inbox = inbox_, act] {
      if (const std::shared_ptr<MemberReadLink> link = inbox->link) act(*link);
    });
  }

  const std::shared_ptr<const StatementServices> services_;
  const raft::MemberId member_;
  const std::shared_ptr<MemberReadInbox> inbox_;
};

// Keeps one connection to each member open, so that the client's password is checked only once there.
class MemberReads final : public cypher::OtherMembers, public std::enable_shared_from_this<MemberReads> {
 public:
  MemberReads(std::shared_ptr<const StatementServices> services, std::string client, ClientLogin login)
      : services_(std::move(services)), client_(std::move(client)), login_(std::move(login)) {}
  ~MemberReads() override {  // a worker may be the last owner
    if (!idle_.empty()) services_->io.post([idle = std::move(idle_)] {});
  }

  std::vector<uint64_t> ids() const override {
    std::vector<uint64_t> others;
    for (const replication::MemberHealth& health : services_->replica.health()) {
      if (health.member.id != services_->replica.self()) others.push_back(health.member.id);
    }
    return others;
  }

  std::unique_ptr<cypher::MemberRows> run(uint64_t id, std::string_view database, std::string_view text,
                                          graph::Map parameters) override {
    const auto member = static_cast<raft::MemberId>(id);
    std::string request =
        bolt_request::run(text, std::move(parameters), {.database = std::string(database), .read_only = true});
    const auto inbox = std::make_shared<MemberReadInbox>();
    auto rows = std::make_unique<MemberReadRows>(services_, member, inbox);
    services_->io.post([self = shared_from_this(), member, request = std::move(request), inbox]() mutable {
      self->link_to(member)->run(std::move(request), inbox);
    });
    return rows;
  }

 private:
  std::shared_ptr<MemberReadLink> link_to(raft::MemberId member) {
    if (auto idle = idle_.extract(member); !idle.empty() && idle.mapped()->is_open()) return idle.mapped();
    auto keep = [weak = weak_from_this(), member](std::shared_ptr<MemberReadLink> link) {
      if (const auto self = weak.lock()) self->idle_[member] = std::move(link);
    };
    auto link = std::make_shared<MemberReadLink>(*services_, login_, std::move(keep));
    link->connect(*services_, member, client_);
    return link;
  }

  const std::shared_ptr<const StatementServices> services_;
  const std::string client_;
  const ClientLogin login_;
  std::map<raft::MemberId, std::shared_ptr<MemberReadLink>> idle_;  // io role
};

}  // namespace

std::shared_ptr<cypher::OtherMembers> make_other_members(std::shared_ptr<const StatementServices> services,
                                                         std::string client, ClientLogin login) {
  return std::make_shared<MemberReads>(std::move(services), std::move(client), std::move(login));
}

}  // namespace graft::server
