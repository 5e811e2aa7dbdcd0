#include "server/cluster/member_reads.h"

#include <condition_variable>
#include <deque>
#include <map>
#include <mutex>
#include <optional>
#include <utility>

#include "server/cluster/member_link.h"

namespace graft::server {
namespace {

constexpr int64_t kRecordsAtOnce = 8;

// Passes one read's records from the io role to the statement.
struct MemberReadInbox {
  std::mutex mutex;
  std::condition_variable changed;
  std::deque<std::string> records;
  bool paused = false;  // there are more, which nobody has asked for
  std::optional<Status> outcome;
  std::shared_ptr<MemberLink> link;  // io role; null at the end

  void update(const auto& change) {
    const std::lock_guard lock(mutex);
    change();
    changed.notify_one();
  }
};

class MemberReadRows final : public cypher::MemberRows {
 public:
  MemberReadRows(std::shared_ptr<const StatementServices> services, raft::MemberId member,
                 std::shared_ptr<MemberReadInbox> inbox)
      : services_(std::move(services)), member_(member), inbox_(std::move(inbox)) {}
  ~MemberReadRows() override {
    on_link([](MemberLink& link) { link.finish(Error{ErrorCode::kCancelled, "it is not needed"}); });
  }

  Result<Step> next(graph::List* row, env::Duration patience) override {
    MemberReadInbox& inbox = *inbox_;
    std::unique_lock lock(inbox.mutex);
    inbox.changed.wait_for(lock, patience, [&] { return !inbox.records.empty() || inbox.paused || inbox.outcome; });
    if (inbox.records.size() <= 1 && std::exchange(inbox.paused, false)) on_link([](MemberLink& l) { l.pull(); });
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
  void on_link(void (*act)(MemberLink&)) {
    services_->io.post([inbox = inbox_, act] {
      if (const std::shared_ptr<MemberLink> link = inbox->link) act(*link);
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
      inbox->link = self->link_to(member);
      inbox->link->run(std::move(request), self->reader_for(member, inbox));
    });
    return rows;
  }

 private:
  std::shared_ptr<MemberLink> link_to(raft::MemberId member) {
    if (auto idle = idle_.extract(member); !idle.empty() && idle.mapped()->is_ready()) return idle.mapped();
    return MemberLink::open(*services_, member, client_, login_);
  }

  MemberLink::Reader reader_for(raft::MemberId member, const std::shared_ptr<MemberReadInbox>& inbox) {
    MemberLink::Reader reader{.records_at_once = kRecordsAtOnce};
    reader.on_record = [inbox](std::string_view record) {
      inbox->update([&] { inbox->records.emplace_back(record); });
    };
    reader.on_pause = [inbox] { inbox->update([&] { inbox->paused = true; }); };
    reader.on_end = [weak = weak_from_this(), member, inbox](Status status) {
      std::shared_ptr<MemberLink> link = std::exchange(inbox->link, nullptr);
      if (const auto self = weak.lock(); self != nullptr && status.ok()) self->idle_[member] = std::move(link);
      inbox->update([&] { inbox->outcome = std::move(status); });
    };
    return reader;
  }

  const std::shared_ptr<const StatementServices> services_;
  const std::string client_;
  const ClientLogin login_;
  std::map<raft::MemberId, std::shared_ptr<MemberLink>> idle_;  // io role
};

}  // namespace

std::shared_ptr<cypher::OtherMembers> make_other_members(std::shared_ptr<const StatementServices> services,
                                                         std::string client, ClientLogin login) {
  return std::make_shared<MemberReads>(std::move(services), std::move(client), std::move(login));
}

}  // namespace graft::server
