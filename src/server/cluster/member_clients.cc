#include "server/cluster/member_clients.h"

#include <utility>

namespace graft::server {
namespace {

constexpr env::Duration kMemberPatience = std::chrono::seconds(3);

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

}  // namespace

void MemberClients::run(raft::MemberId member, std::string_view text, graph::Map parameters, Done done,
                        std::string_view bookmark) {
  env::TaskRunner& io = services_->io;
  GRAFT_CHECK(io.is_current());
  std::shared_ptr<MemberLink>& link = links_[member];
  if (link == nullptr || !link->is_ready()) link = MemberLink::open(*services_, member, client_, login_);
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
  link->run(
      bolt_request::run(
          text, std::move(parameters),
          {.database = std::string(graph::kSystemDatabase), .bookmark = std::string(bookmark), .read_only = true}),
      std::move(reader));
}

}  // namespace graft::server
