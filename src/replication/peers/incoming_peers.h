#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "replication/peers/peer_shared.h"

namespace graft::replication {

// The connections that others have opened to this member. Raft role.
//
// Strangers are peers that have not yet proved membership. Their number, lifetime and input are limited, so that they
// cost little and cannot lock out members.
class IncomingPeers : public std::enable_shared_from_this<IncomingPeers> {
 public:
  explicit IncomingPeers(std::shared_ptr<PeerShared> shared) : shared_(std::move(shared)) {}

  void add(const std::shared_ptr<FrameConnection>& connection);
  void disconnect(raft::MemberId id);
  std::optional<std::string> other_process(raft::MemberId id, uint64_t start) const;  // see PeerTransport
  std::optional<FormatVersion> format_of(raft::MemberId id) const;                    // see PeerTransport
  std::string text_libraries_of(raft::MemberId id) const;                             // see PeerTransport
  void drop_silent_strangers();
  // Sends a pong to each member whose entries are arriving while its pings are still queued behind them.
  void acknowledge_progress();
  void stop();

 private:
  static constexpr size_t kMaxStrangers = 64;
  static constexpr env::Duration kStrangerTime = std::chrono::seconds(5);

  struct Stranger {
    std::shared_ptr<FrameConnection> connection;
    std::string host;
    env::Duration since;
  };
  struct Current {
    std::shared_ptr<FrameConnection> connection;
    Member from;
    uint64_t start = 0;
    uint64_t serial = 0;
    FormatVersion newest_format = kOldestFormat;
    std::string text_libraries;
    bool ponged = false;  // since the last acknowledge_progress
  };

  void make_room();
  void greet(const std::shared_ptr<FrameConnection>& connection, const Frame& frame);
  std::optional<Refusal> judge(const Hello& hello);
  std::optional<Refusal> judge_program(const Hello& hello);
  bool is_newest(const Hello& hello) const;
  void log_refusal(const Hello& hello, const std::string& host, const Refusal& refusal);
  void welcome(const Hello& hello, const std::shared_ptr<FrameConnection>& connection);
  void serve_raft(const Hello& hello, const std::shared_ptr<FrameConnection>& connection);
  void serve_call(const Hello& hello, const std::shared_ptr<FrameConnection>& connection);
  void serve_client(const Hello& hello, const std::shared_ptr<FrameConnection>& connection);
  using Key = std::pair<raft::MemberId, Purpose>;
  void disconnect(const Key& key);
  void take_raft_frame(raft::MemberId from, const std::shared_ptr<FrameConnection>& connection, const Frame& frame);
  void forget(FrameConnection* connection);
  void lost(const Key& key, FrameConnection* connection, const Error& reason);

  std::shared_ptr<PeerShared> shared_;
  std::set<std::string> refusals_;  // traced lately
  env::Duration refusals_since_{0};
  std::vector<Stranger> strangers_;                                // by age: no Hello yet, or a call in progress
  std::map<std::pair<raft::MemberId, Purpose>, Current> current_;  // the newest of each member, kRaft and kUrgent
};

}  // namespace graft::replication
