#pragma once

// A Bolt connection on which this member runs statements on another member, one at a time, with a client's credentials.
// The other member checks the password and privileges itself. Any failure closes the link. Runs on an io role.

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "server/cluster/leader_client.h"

namespace graft::server {

class MemberLink : public std::enable_shared_from_this<MemberLink> {
 public:
  // Callbacks that receive one statement's result.
  struct Reader {
    // The fetch size; -1: all. After each batch on_pause is called, and pull() fetches the next.
    int64_t records_at_once = -1;
    std::function<void(const graph::Value& names)> on_columns;
    std::function<void(std::string_view record)> on_record;
    std::function<void()> on_pause;
    // Called once. kUnavailable means that the member is unreachable or cannot serve.
    std::function<void(Status)> on_end;
  };

  // `client` is the address of the original client, as "address:port".
  static std::shared_ptr<MemberLink> open(const StatementServices& services, raft::MemberId member,
                                          const std::string& client, ClientLogin login);
  MemberLink(const StatementServices& services, ClientLogin login);
  ~MemberLink() { remote_->hang_up(); }

  bool is_busy() const { return reader_ != nullptr; }
  bool is_ready() const { return !is_busy() && is_open(); }
  // Sends `request`, an encoded RUN message. The link must be ready or new. Never calls the reader before returning.
  void run(std::string request, Reader reader);
  void pull();
  // Ends the statement under way, if there is one.
  void finish(Status status);

 private:
  bool is_open() const { return !remote_->has_ended(); }
  void log_in(std::shared_ptr<env::Connection> connection);
  void send();
  // Sends a request, and passes the metadata of its SUCCESS reply to `then`.
  void ask(std::string_view request, std::function<void(const graph::Value&)> then);

  const ClientLogin login_;
  const std::shared_ptr<RemoteBoltClient> remote_;
  std::string request_;
  std::shared_ptr<const Reader> reader_;  // null: no statement is under way
};

}  // namespace graft::server
