#include "server/cluster/member_clients.h"

#include <utility>

namespace graft::server {
namespace {

constexpr env::Duration kMemberPatience = std::chrono::seconds(3);

}  // namespace

// A connection to one member. Any failure ends it.
class MemberClients::Link : public std::enable_shared_from_this<Link> {
 public:
  Link(std::shared_ptr<const StatementServices> services, ClientLogin login)
      : services_(std::move(services)),
        login_(std::move(login)),
        remote_(std::make_shared<RemoteBoltClient>(login_.version, services_->io, services_->clock,
                                                   [this](std::string_view record) { take_record(record); })) {}
  ~Link() { remote_->hang_up(); }

  bool is_ready() const { return done_ == nullptr && !remote_->has_ended(); }

  void connect(raft::MemberId member, const std::string& client) {
    using Made = Result<std::shared_ptr<env::Connection>>;
    services_->replica.reach_member(member, client, services_->io, remote_,
                                    [weak = weak_from_this(), &io = services_->io](Made made) {
                                      io.post([weak, made = std::move(made)] {
                                        const auto self = weak.lock();
                                        if (self != nullptr && self->done_ != nullptr)
                                          return made.ok() ? self->log_in(*made) : self->finish(made.error());
                                        if (made.ok()) (*made)->abort();
                                      });
                                    });
  }

  void run(std::string request, Done done) {
    request_ = std::move(request);
    done_ = std::move(done);
    timer_ = services_->io.post_after(kMemberPatience, [weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->finish(Error{ErrorCode::kUnavailable, "it does not answer"});
    });
    if (!remote_->has_ended()) send();
  }

 private:
  using Value = graph::Value;

  void log_in(std::shared_ptr<env::Connection> connection) {
    remote_->open(std::move(connection));
    ask(login_.hello.view(), [this](const Value&) {
      if (login_.logon.view().empty()) return send();
      ask(login_.logon.view(), [this](const Value&) { send(); });
    });
  }

  void send() {
    ask(request_, [this](const Value& metadata) {
      const Value* fields = metadata.find("fields");
      columns_ = fields != nullptr && fields->type() == graph::ValueType::kList ? fields->as_list() : graph::List();
    });
    ask(bolt_request::pull(), [this](const Value&) { finish(std::exchange(rows_, {})); });
  }

  // then: takes the metadata of a SUCCESS.
  void ask(std::string_view request, std::function<void(const Value&)> then) {
    remote_->ask(request, [weak = weak_from_this(), then = std::move(then)](const Result<std::string>& answer) {
      const auto self = weak.lock();
      if (self == nullptr) return;
      if (!answer.ok()) return self->finish(answer.error());
      const Result<BoltReply> reply = BoltReply::decode(*answer);
      if (!reply.ok()) return self->finish(reply.error());
      if (reply->tag == ReplyTag::kSuccess) return then(reply->body);
      self->finish(Error{ErrorCode::kProcedureCallFailed, std::string(reply->text("message"))});
    });
    remote_->flush();
  }

  void take_record(std::string_view record) {
    const Result<BoltReply> reply = BoltReply::decode(record);
    const graph::List values = reply.ok() ? reply->body.as_list() : graph::List();
    graph::Map row;
    for (size_t i = 0; i < std::min(values.size(), columns_.size()); ++i) {
      if (columns_[i].type() == graph::ValueType::kString) row.emplace_back(columns_[i].as_string(), values[i]);
    }
    rows_.push_back(Value::map(std::move(row)));
  }

  void finish(Result<Rows> rows) {
    if (done_ == nullptr) return;
    services_->io.cancel(timer_);
    if (!rows.ok()) remote_->hang_up();
    std::exchange(done_, nullptr)(std::move(rows));
  }

  const std::shared_ptr<const StatementServices> services_;
  const ClientLogin login_;
  const std::shared_ptr<RemoteBoltClient> remote_;

  // The statement under way.
  std::string request_;
  Done done_;
  env::TimerId timer_ = 0;
  graph::List columns_;
  Rows rows_;
};

void MemberClients::run(raft::MemberId member, std::string_view text, graph::Map parameters, Done done,
                        std::string_view bookmark) {
  GRAFT_CHECK(services_->io.is_current());
  std::shared_ptr<Link>& link = links_[member];
  if (link == nullptr || !link->is_ready()) {
    link = std::make_shared<Link>(services_, login_);
    link->connect(member, client_);
  }
  link->run(
      bolt_request::run(
          text, std::move(parameters),
          {.database = std::string(graph::kSystemDatabase), .bookmark = std::string(bookmark), .read_only = true}),
      std::move(done));
}

}  // namespace graft::server
