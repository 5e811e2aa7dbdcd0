#pragma once

// A connection on which this member runs statements on another one, one at a time, under a client's login: the other
// member checks the password and the privileges itself. Any failure ends it. Io role.

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "server/cluster/leader_client.h"

namespace graft::server {

class MemberLink : public std::enable_shared_from_this<MemberLink> {
 public:
  // Takes what one statement returns.
  struct Reader {
    int64_t records_at_once = -1;  // -1: all. Otherwise on_pause is called after so many, and pull() asks for more
    std::function<void(const graph::Value& names)> on_columns;
    std::function<void(std::string_view record)> on_record;
    std::function<void()> on_pause;
    std::function<void(Status)> on_end;  // once. kUnavailable: the member cannot be reached, or cannot serve
  };

  // client: "address:port".
  static std::shared_ptr<MemberLink> open(const StatementServices& services, raft::MemberId member,
                                          const std::string& client, ClientLogin login);
  MemberLink(const StatementServices& services, ClientLogin login);
  ~MemberLink() { remote_->hang_up(); }

  bool is_busy() const { return reader_ != nullptr; }
  bool is_ready() const { return !is_busy() && is_open(); }
  // request: a RUN. The link must be ready, or new. Never calls the reader from inside this call.
  void run(std::string request, Reader reader);
  void pull();
  // Ends the statement under way, if there is one.
  void finish(Status status);

 private:
  bool is_open() const { return !remote_->has_ended(); }
  void log_in(std::shared_ptr<env::Connection> connection);
  void send();
  // then: takes the metadata of a SUCCESS.
  void ask(std::string_view request, std::function<void(const graph::Value&)> then);

  const ClientLogin login_;
  const std::shared_ptr<RemoteBoltClient> remote_;
  std::string request_;
  std::shared_ptr<const Reader> reader_;  // null: no statement is under way
};

}  // namespace graft::server
