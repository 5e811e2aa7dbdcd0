#include "server/cluster/member_clients.h"

#include <algorithm>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <optional>
#include <utility>

namespace graft::server {
namespace {

constexpr env::Duration kMemberPatience = std::chrono::seconds(3);
constexpr int64_t kRecordsAtOnce = 8;

struct CollectedRows {
  graph::List columns;
  MemberClients::Rows rows;

  void add(std::string_view record) {
    const Result<BoltReply> reply = BoltReply::decode(record);
    const graph::List values = reply.ok() ? reply->body.as_list() : graph::List();
    graph::Map row;
    for (size_t i = 0; i < std::min(values.size(), columns.size()); ++i) {
      if (columns[i].type() == graph::ValueType::kString) row.emplace_back(columns[i].as_string(), values[i]);
    }
    rows.push_back(graph::Value::map(std::move(row)));
  }
};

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

MemberLink::Reader reader_into(const std::shared_ptr<MemberReadInbox>& inbox) {
  MemberLink::Reader reader{.records_at_once = kRecordsAtOnce};
  reader.on_record = [inbox](std::string_view record) { inbox->update([&] { inbox->records.emplace_back(record); }); };
  reader.on_pause = [inbox] { inbox->update([&] { inbox->paused = true; }); };
  reader.on_end = [inbox](Status status) {
    inbox->link = nullptr;
    inbox->update([&] { inbox->outcome = std::move(status); });
  };
  return reader;
}

}  // namespace

MemberClients::MemberClients(std::shared_ptr<const StatementServices> services, std::string client, ClientLogin login,
                             std::string_view impersonated_user)
    : services_(std::move(services)), client_(std::move(client)), login_(std::move(login)) {
  if (!impersonated_user.empty()) options_.emplace_back("imp_user", graph::Value::string(impersonated_user));
}

MemberClients::~MemberClients() {  // a worker may be the last owner
  if (!links_.empty()) services_->io.post([links = std::move(links_)] {});
}

void MemberClients::hang_up() {
  hung_up_ = true;
  links_.clear();
}

// Of those that are not in use, only one is kept.
std::shared_ptr<MemberLink> MemberClients::link_to(raft::MemberId member) {
  GRAFT_CHECK(services_->io.is_current());
  std::vector<std::shared_ptr<MemberLink>>& links = links_[member];
  const auto ready = std::ranges::find_if(links, &MemberLink::is_ready);
  std::shared_ptr<MemberLink> link =
      ready != links.end() ? *ready : MemberLink::open(*services_, member, client_, login_);
  std::erase_if(links, std::not_fn(&MemberLink::is_busy));
  return links.emplace_back(std::move(link));
}

std::vector<uint64_t> MemberClients::ids() const {
  std::vector<uint64_t> others;
  for (const replication::MemberHealth& health : services_->replica.health()) {
    if (health.member.id != services_->replica.self()) others.push_back(health.member.id);
  }
  return others;
}

std::unique_ptr<cypher::MemberRows> MemberClients::run(uint64_t member, std::string_view database,
                                                       std::string_view text, graph::Map parameters) {
  const auto id = static_cast<raft::MemberId>(member);
  std::string request = bolt_request::run(text, std::move(parameters),
                                          {.database = std::string(database), .read_only = true, .more = options_});
  const auto inbox = std::make_shared<MemberReadInbox>();
  auto rows = std::make_unique<MemberReadRows>(services_, id, inbox);
  services_->io.post([self = shared_from_this(), id, request = std::move(request), inbox]() mutable {
    inbox->link = self->link_to(id);
    inbox->link->run(std::move(request), reader_into(inbox));
  });
  return rows;
}

void MemberClients::collect(raft::MemberId member, std::string_view text, graph::Map parameters, Done done,
                            std::string_view bookmark) {
  if (hung_up_) return;
  env::TaskRunner& io = services_->io;
  const std::shared_ptr<MemberLink> link = link_to(member);
  const env::TimerId timer = io.post_after(kMemberPatience, [weak = std::weak_ptr(link)] {
    if (const auto late = weak.lock()) late->finish(Error{ErrorCode::kUnavailable, "it does not answer"});
  });
  const auto answer = std::make_shared<CollectedRows>();
  MemberLink::Reader reader;
  reader.on_columns = [answer](const graph::Value& names) {
    if (names.type() == graph::ValueType::kList) answer->columns = names.as_list();
  };
  reader.on_record = [answer](std::string_view record) { answer->add(record); };
  reader.on_end = [answer, timer, &io, done = std::move(done)](const Status& status) {
    io.cancel(timer);
    status.ok() ? done(std::move(answer->rows)) : done(status.error());
  };
  link->run(bolt_request::run(text, std::move(parameters),
                              {.database = std::string(graph::kSystemDatabase),
                               .bookmark = std::string(bookmark),
                               .read_only = true,
                               .more = options_}),
            std::move(reader));
}

}  // namespace graft::server
