#include "server/cluster/first_password.h"

#include "env/trace.h"
#include "graph/access/access_records.h"
#include "replication/members/member_records.h"
#include "server/auth/users.h"
#include "server/bolt/conversation.h"

namespace graft::server {
namespace {

uint64_t stamp_of_admin(const graph::GraphView& records) {
  return password_stamp(records.system_record(replication::kDefaultUserKey));
}

bool has_unused_password(const graph::GraphView& records) {
  const uint64_t unused = password_stamp(records.system_record(replication::kUnusedPasswordKey));
  return unused != 0 && unused == stamp_of_admin(records);
}

class SettlePassword final : public replication::ClientWrite {
 public:
  // An empty `chosen_record` leaves the password as it is, and so does any other password than that of `stamp`.
  SettlePassword(uint64_t stamp, std::string chosen_record) : stamp_(stamp), chosen_record_(std::move(chosen_record)) {}
  bool is_short() const override { return false; }
  bool is_administrative() const override { return true; }

  Result<Outcome> run(graph::GraphTransaction& transaction, Budget) override {
    std::optional<graph::UserRecord> admin = graph::find_user(transaction.view(), kDefaultUser);
    const std::optional<graph::UserRecord> chosen = graph::decode_user(chosen_record_);
    if (admin && chosen && stamp_of_admin(transaction.view()) == stamp_) {
      admin->password_hash = chosen->password_hash;
      transaction.set_system_record(replication::kDefaultUserKey, graph::encode_user(*admin));
    }
    transaction.set_system_record(replication::kUnusedPasswordKey, "");
    return Outcome::kDone;
  }

 private:
  const uint64_t stamp_;
  const std::string chosen_record_;
};

}  // namespace

FirstPassword::FirstPassword(std::shared_ptr<const StatementServices> services, std::string_view password,
                             std::string record)
    : services_(std::move(services)),
      chosen_(password == kDefaultPassword ? env::KeptSecret() : env::KeptSecret(password)),
      chosen_record_(has_choice() ? std::move(record) : "") {}

bool FirstPassword::is_being_replaced(const graph::GraphView& records) const {
  if (!has_choice() || is_settled_) return false;
  return has_unused_password(records) || (unused_stamp_ != 0 && unused_stamp_ == stamp_of_admin(records));
}

void FirstPassword::note_public_login() {
  if (!is_settled_ && !was_used_.exchange(true)) post_check();
}

void FirstPassword::post_check() {
  services_->io.post([self = shared_from_this()] { self->check(); });
}

void FirstPassword::check() {
  GRAFT_CHECK(services_->io.is_current());
  if (is_busy_ || is_settled_ || (!has_choice() && !was_used_)) return;
  if (const replication::ReadVersion applied = services_->replica.applied(); applied.version && unused_stamp_ == 0) {
    const graph::GraphView records(applied.version);
    // Only the founding entry makes a password unused.
    is_settled_ = !replication::cluster_record(records).id.empty() && !has_unused_password(records);
    if (is_settled_) return;
  }
  is_busy_ = true;
  services_->replica.read({.linearizable = true},
                          [self = shared_from_this()](Result<replication::ReadVersion> current) {
                            self->services_->io.post([self, current = std::move(current)] {
                              if (current.ok()) self->act(*current);
                              else self->ended(Error{ErrorCode::kUnavailable, current.error().message});
                            });
                          });
}

void FirstPassword::act(const replication::ReadVersion& current) {
  const graph::GraphView records(current.version);
  if (replication::cluster_record(records).id.empty()) return ended(Error{ErrorCode::kUnavailable, "not founded"});
  if (!has_unused_password(records) && !is_being_replaced(records)) {
    is_settled_ = true;
    return;
  }
  unused_stamp_ = stamp_of_admin(records);
  if (services_->replica.leader_hint() != services_->replica.self()) return ask_leader();
  services_->replica.autocommit(std::make_shared<SettlePassword>(unused_stamp_, chosen_record_),
                                [self = shared_from_this()](const Result<replication::CommitOutcome>& committed) {
                                  const Status outcome = committed.ok() ? Status() : Status(committed.error());
                                  self->services_->io.post([self, outcome] { self->ended(outcome); });
                                });
}

// Without a chosen password, the login alone tells the leader what it has to know.
void FirstPassword::ask_leader() {
  const ClientLogin login{{5, 4},
                          env::KeptSecret(bolt_request::hello("lgraph_server")),
                          env::KeptSecret(bolt_request::logon(kDefaultUser, kDefaultPassword))};
  link_ = MemberLink::open(*services_, services_->replica.leader_hint(), "127.0.0.1:0", login);
  const bolt_request::Options options{.database = std::string(graph::kSystemDatabase)};
  std::string request = has_choice() ? bolt_request::run("CALL dbms.security.changePassword($public, $chosen)",
                                                         {{"chosen", graph::Value::string(chosen_.view())},
                                                          {"public", graph::Value::string(kDefaultPassword)}},
                                                         options)
                                     : bolt_request::run("CALL db.ping()", {}, options);
  const env::TimerId timer = services_->io.post_after(std::chrono::seconds(5), [weak = std::weak_ptr(link_)] {
    if (const auto late = weak.lock()) late->finish(Error{ErrorCode::kUnavailable, "the leader does not answer"});
  });
  MemberLink::Reader reader;
  reader.on_record = [](std::string_view) {};
  reader.on_end = [this, timer](const Status& outcome) {  // this object owns the link
    services_->io.cancel(timer);
    ended(outcome);
  };
  link_->run(std::move(request), std::move(reader));
}

// The next check finds out whether the work is done.
void FirstPassword::ended(const Status& outcome) {
  link_ = nullptr;
  if (outcome.ok() && has_choice())
    env::trace(env::TraceLevel::kInfo, "auth", "GRAFT_PASSWORD has replaced the public password of {}", kDefaultUser);
  if (!outcome.ok() && outcome.error().code == ErrorCode::kArgument) {
    env::trace(env::TraceLevel::kError, "auth", "GRAFT_PASSWORD is refused: {}", outcome.error().message);
    is_settled_ = true;
  }
  services_->io.post_after(std::chrono::milliseconds(100), [self = shared_from_this()] {
    self->is_busy_ = false;
    self->check();
  });
}

}  // namespace graft::server
