#include "replication/peers/peer_directory.h"

#include <gtest/gtest.h>

#include "replication/recovery/reinstater.h"
#include "testing/manual_runner.h"

namespace graft::replication {
namespace {

using namespace std::chrono_literals;

Member with_key(raft::MemberId id, std::string key) {
  return {.id = id,
          .ip = "10.0.0." + std::to_string(id),
          .bolt_port = 7687,
          .bolt_raft_port = 9093,
          .incarnation = std::move(key)};
}

// Nodes that answer: by address their keys, by id what members say.
class FakePeers final : public PeerTransport {
 public:
  explicit FakePeers(ManualRunner& runner) : runner_(runner) {}
  void stop() override {}
  env::Address address() const override { return {}; }
  void set_cluster_id(std::string) override {}
  void set_history(StartHistory) override {}
  std::optional<std::string> other_process(raft::MemberId, uint64_t) const override { return {}; }
  void set_peers(const std::vector<Member>& members) override { peers = members; }
  void disconnect(raft::MemberId id) override { disconnected.push_back(id); }
  void send(const std::vector<raft::OutgoingMessage>&) override {}
  void set_applied(raft::LogIndex) override {}
  std::optional<FormatVersion> format_of(raft::MemberId) const override { return std::nullopt; }
  bool connected(raft::MemberId) const override { return true; }
  void open_snapshot_channel(const Member&, std::function<void(Result<std::shared_ptr<FrameChannel>>)>) override {}
  void open_client_stream(const Member&, std::shared_ptr<ClientStream>, std::function<void(Status)>) override {}
  void call(const Member& to, CallKind kind, std::string, std::function<void(Result<std::string>)> done) override {
    if (kind == CallKind::kReinstate)
      return runner_.post([this, done = std::move(done)] { done(encode_reinstate_answer(promises)); });
    EXPECT_EQ(kind, CallKind::kProbe);
    EXPECT_FALSE(to.incarnation.empty());  // only those whose keys are known are believed
    ++calls;
    const auto found = answers.find(to.id);
    Result<std::string> answer = Error{ErrorCode::kUnavailable, "down"};
    if (found != answers.end()) answer = encode_probe_answer(found->second);
    runner_.post([done = std::move(done), answer = std::move(answer)] { done(answer); });
  }
  void find_key(const env::Address& address, std::function<void(Result<std::string>)> done) override {
    ++key_checks;
    const auto found = keys.find(address.host);
    Result<std::string> key = Error{ErrorCode::kUnavailable, "down"};
    if (found != keys.end()) key = found->second;
    runner_.post([done = std::move(done), key = std::move(key)] { done(key); });
  }

  std::map<raft::MemberId, ProbeAnswer> answers;
  ReinstateAnswer promises;
  std::map<std::string, std::string> keys;
  std::vector<Member> peers;
  std::vector<raft::MemberId> disconnected;
  int calls = 0, key_checks = 0;

 private:
  ManualRunner& runner_;
};

// Node 1 knows members 1, 2 and 3 of cluster "c"; 4 was added and has not registered; 5 was removed.
class PeerDirectoryTest : public ::testing::Test {
 protected:
  PeerDirectoryTest() {
    identity_.cluster_id = "c";
    directory_.set_transport(peers_);
    set_members({with_key(1, "k1"), with_key(2, "k2"), with_key(3, "k3"), with_key(4, "")});
  }
  void set_members(std::vector<Member> members) {
    board_.set_cluster({.record = {"c", 1}, .members = std::move(members), .removed = {5}}, "");
  }
  ProbeAnswer says(std::vector<Member> members) {
    return {.state = ProbeState::kMember, .self = with_key(2, "k2"), .cluster_id = "c", .members = std::move(members)};
  }
  std::optional<RefusalCode> judge(const Member& from) {
    std::optional<RefusalCode> code;
    on_role([&] {
      if (const auto refusal = directory_.judge({.from = from})) code = refusal->code;
    });
    return code;
  }
  bool identified(const Member& from) {
    bool known = false;
    on_role(
        [&] { directory_.identify(from, [&](const std::optional<Member>& record) { known = record.has_value(); }); });
    runner_.run();
    return known;
  }
  void on_role(std::function<void()> f) {
    runner_.post(std::move(f));
    runner_.run(1);
  }

  ManualClock clock_;
  ManualRunner runner_{clock_};
  std::shared_ptr<int> life_ = std::make_shared<int>(0);
  Identity identity_{.id = 1, .incarnation = "k1"};
  StatusBoard board_{1, clock_};
  FakePeers peers_{runner_};
  PeerDirectory directory_{with_key(1, ""),
                           identity_,
                           {with_key(1, ""), with_key(2, ""), with_key(6, "")},
                           board_,
                           env::RoleHandle(runner_, life_)};
};

TEST_F(PeerDirectoryTest, AMemberIsWhoHasItsKey) {
  EXPECT_EQ(judge(with_key(2, "k2")), std::nullopt);
  EXPECT_EQ(judge(with_key(2, "another")), RefusalCode::kUnknownMember);
  EXPECT_EQ(judge(with_key(3, "k2")), RefusalCode::kUnknownMember);
  EXPECT_EQ(judge(with_key(5, "k5")), RefusalCode::kRemoved);
  EXPECT_EQ(peers_.calls, 0);
}

TEST_F(PeerDirectoryTest, AMemberThatIsBeingReinstatedLearnsKeysAndConnectsToNobody) {
  struct Host final : ReinstaterHost {
    void on_reinstated(const Promises&) override { FAIL(); }
    void on_not_reinstated(ReplicaState, const std::string&) override { FAIL(); }
  } host;
  peers_.promises.members = {with_key(1, "k1"), with_key(2, "k2"), with_key(7, "k7")};
  Reinstater reinstater(directory_, {.self = directory_.self(), .start = 1}, "copied",
                        Reinstatement(1, {with_key(1, "k1"), with_key(2, "k2")}, 3, {}), board_, peers_, host, clock_,
                        env::RoleHandle(runner_, life_));
  on_role([&] { reinstater.run(); });
  runner_.run();
  on_role([&] { EXPECT_TRUE(directory_.is_member(with_key(7, "k7"))); });
  EXPECT_EQ(peers_.peers.size(), 0u);
}

TEST_F(PeerDirectoryTest, OthersSayWhoAnUnknownNodeIs) {
  peers_.answers[2] = says({with_key(2, "k2"), with_key(4, "k4"), with_key(7, "k7")});
  EXPECT_EQ(judge(with_key(7, "k7")), RefusalCode::kNotReady);
  runner_.run();
  EXPECT_EQ(judge(with_key(7, "k7")), std::nullopt);
  EXPECT_EQ(judge(with_key(4, "k4")), std::nullopt);  // it has registered, which this member has not seen
  EXPECT_EQ(judge(with_key(7, "another")), RefusalCode::kUnknownMember);
  EXPECT_EQ(peers_.peers.size(), 5u);  // also connected to
}

TEST_F(PeerDirectoryTest, WhatAStrangerSaysOfItselfCountsForNothing) {
  peers_.answers[2] = says({with_key(2, "k2")});
  peers_.answers[3] = says({with_key(8, "k8")});
  peers_.answers[3].cluster_id = "another";
  EXPECT_EQ(judge(with_key(8, "k8")), RefusalCode::kNotReady);
  runner_.run();
  EXPECT_EQ(judge(with_key(8, "k8")), RefusalCode::kUnknownMember);
  EXPECT_EQ(judge(with_key(9, "k9")), RefusalCode::kUnknownMember);
  EXPECT_EQ(peers_.calls, 2);  // many strangers do not make many questions
  runner_.pass(2s);
  EXPECT_EQ(judge(with_key(8, "k8")), RefusalCode::kNotReady);
}

// Nobody known is left: the administrator lists the new ones.
TEST_F(PeerDirectoryTest, AListedNodeIsBelievedAtItsAddress) {
  peers_.keys["10.0.0.6"] = "k6";
  EXPECT_EQ(judge(with_key(6, "another")), RefusalCode::kNotReady);
  runner_.run();
  EXPECT_EQ(judge(with_key(6, "another")), RefusalCode::kUnknownMember);
  EXPECT_EQ(judge(with_key(6, "k6")), std::nullopt);
}

TEST_F(PeerDirectoryTest, TheStateCorrectsWhatOthersSaid) {
  peers_.answers[2] = says({with_key(7, "k7")});
  judge(with_key(7, "k7"));
  runner_.run();
  set_members({with_key(1, "k1"), with_key(2, "k2"), with_key(7, "true")});
  on_role([&] { directory_.update(); });
  EXPECT_EQ(peers_.disconnected.back(), 7u);
  EXPECT_EQ(judge(with_key(7, "k7")), RefusalCode::kUnknownMember);
}

TEST_F(PeerDirectoryTest, ANewcomerIsKnownByItsAddress) {
  peers_.keys["10.0.0.4"] = "k4";
  EXPECT_TRUE(identified(with_key(4, "k4")));
  EXPECT_FALSE(identified(with_key(4, "a thief's")));
  EXPECT_FALSE(identified(with_key(7, "k4")));
  const int before = peers_.key_checks;
  EXPECT_TRUE(identified(with_key(2, "k2")));  // the record says it
  EXPECT_EQ(peers_.key_checks, before);
}

TEST_F(PeerDirectoryTest, AStrangerLearnsNothingOfTheCluster) {
  on_role([&] {
    const ProbeAnswer answer = directory_.answer_probe(9, false);
    EXPECT_EQ(answer.cluster_id + answer.bound_incarnation, "");
    EXPECT_TRUE(answer.members.empty() && answer.peers.empty() && answer.founders.empty() && !answer.leader);
    EXPECT_EQ(directory_.answer_probe(4, true).members.size(), 4u);
  });
}

// Its incarnations are random numbers: "k2" is none of them.
TEST_F(PeerDirectoryTest, AClusterWithoutKeysGetsThemFromItsAddresses) {
  identity_.former = "r1";
  set_members({with_key(1, "r1"), with_key(2, "r2"), with_key(3, "r3"), with_key(4, "")});
  peers_.keys["10.0.0.2"] = "k2";
  on_role([&] { directory_.update(); });
  runner_.run();
  EXPECT_EQ(judge(with_key(2, "k2")), std::nullopt);
  EXPECT_NE(judge(with_key(2, "r2")), std::nullopt);  // everybody could know that one
  EXPECT_FALSE(directory_.keys_to_record().has_value());
  peers_.keys["10.0.0.3"] = "k3";
  runner_.pass(1s);
  EXPECT_EQ(directory_.keys_to_record(), (Founders{{1, "k1"}, {2, "k2"}, {3, "k3"}}));
  set_members({with_key(1, "k1"), with_key(2, "k2"), with_key(3, "another"), with_key(4, "")});
  on_role([&] { directory_.update(); });
  EXPECT_EQ(judge(with_key(2, "k2")), std::nullopt);
  EXPECT_EQ(judge(with_key(3, "k3")), RefusalCode::kUnknownMember);
  EXPECT_FALSE(directory_.keys_to_record().has_value());
}

}  // namespace
}  // namespace graft::replication
