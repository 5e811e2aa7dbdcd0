// What a client sends is answered or refused, whatever it is: PackStream values, requests, and whole conversations.

#include "testing/fuzz.h"
#include "server/bolt/handshake.h"
#include "server/bolt/messages.h"
#include "server/config/config.h"
#include "server/session/test_session.h"

namespace graft::server {
namespace {

Value text(const char* s) { return Value::string(s); }
Value map(graph::Map entries = {}) { return Value::map(std::move(entries)); }

// One of each message that a driver sends, and a few that it does not.
std::vector<std::string> some_messages() {
  const Value nested =
      map({{"list", Value::list({Value::integer(1), Value::floating(2.5), Value(), text("\xC3\xA9"), Value::list({})})},
           {"map", map({{"a", Value::boolean(true)}})}});
  return {
      hello({{"user_agent", text("fuzz/1.0")},
             {"patch_bolt", Value::list({text("utc")})},
             {"routing", map({{"address", text("a:1")}})}}),
      logon(),
      logon({{"scheme", text("basic")}, {"principal", text("admin")}, {"credentials", text("x")}}),
      logoff(),
      run("ROWS 7", {{"mode", text("r")}}),
      run("ROWS 3000", {{"bookmarks", Value::list({text("graft:c:1:4")})}, {"tx_timeout", Value::integer(1000)}},
          nested.as_map()),
      run("WRITE", {{"db", text("neo4j")}}, {{"p", nested}}),
      run("HANG", {{"mode", text("r")}}),
      run("FAIL"),
      run("nonsense"),
      begin({{"mode", text("r")}, {"tx_metadata", map({{"app", text("x")}})}}),
      commit(),
      rollback(),
      reset(),
      goodbye(),
      pull(),
      pull(2, 0),
      discard(),
      route({{"address", text("a:1")}}, {{"db", Value()}}),
      telemetry(2),
  };
}

TEST(BoltFuzz, MutatedRequestsAreTakenOrRefused) {
  const std::vector<std::string> corpus = some_messages();
  FuzzRun run("BoltFuzz.MutatedRequestsAreTakenOrRefused", 50'000);
  for (uint64_t seed = 0; run.next(&seed);) {
    Mutator random(seed);
    std::string message = corpus[random.next(corpus.size())];
    for (uint64_t rounds = 1 + random.next(3); rounds > 0; --rounds) random.mutate(&message, corpus);
    const BoltVersion version{static_cast<uint8_t>(4 + random.next(2)), static_cast<uint8_t>(random.next(9))};
    auto request = decode_request(message, version);
    EXPECT_TRUE(request.ok() || !request.error().message.empty()) << "seed " << seed;
    PackReader reader(message);
    DecodeLimits limits;
    while (!reader.done() && decode_value(&reader, &limits).ok()) {
    }
  }
}

class BoltConversations : public SessionTest {
 protected:
  void open(uint64_t number) {
    connection_ = std::make_shared<FakeConnection>();
    session_ = std::make_shared<Session>(services_, connection_, number);
  }
  // Messages in any order, some of them spoilt, in pieces of any size.
  std::string conversation(Mutator& random) {
    static const std::string kHandshakes[] = {handshake(), handshake(4, 4, 0), manifest_handshake()};
    std::string stream = kHandshakes[random.next(8) < 6 ? 0 : 1 + random.next(2)];
    auto add = [&](std::string message) {
      if (random.next(6) == 0) random.mutate(&message, corpus_);
      append_message(message, &stream);
    };
    if (random.next(8) != 0) add(corpus_[0]), add(corpus_[1]);
    for (uint64_t n = random.next(14); n > 0; --n) add(corpus_[random.next(corpus_.size())]);
    if (random.next(5) == 0) random.mutate(&stream, corpus_);
    return stream;
  }
  // What the replica and time bring.
  void answer_some(Mutator& random) {
    auto reads = std::exchange(replica_->reads, {});
    for (auto& [request, done] : reads) {
      if (random.next(6) == 0) done(Error{ErrorCode::kUnavailable, "no leader"});
      else done(replica_->applied());
    }
    auto commits = std::exchange(replica_->commits, {});
    for (auto& [work, done] : commits) {
      if (random.next(3) == 0) done(Error{ErrorCode::kLeadershipLost, "moved"});
      else done(replication::CommitOutcome{{"c", 1, 6}, {}});
    }
    auto waiters = std::exchange(replica_->leader_waiters, {});
    for (auto& done : waiters) done(random.next(2) != 0 ? Status() : Status(Error{ErrorCode::kUnavailable, "none"}));
    if (random.next(4) == 0) clock_.now += std::chrono::seconds(random.next(40));
  }

  std::vector<std::string> corpus_ = some_messages();
};

TEST_F(BoltConversations, EndInAnswersOrInAClosedConnection) {
  FuzzRun run("BoltConversations.EndInAnswersOrInAClosedConnection", 3000);
  for (uint64_t seed = 0; run.next(&seed);) {
    Mutator random(seed);
    open(seed);
    const std::string stream = conversation(random);
    for (size_t at = 0; at < stream.size() && !connection_->closed;) {
      const size_t length = std::min<size_t>(1 + random.next(random.next(3) == 0 ? 5 : 300), stream.size() - at);
      session_->on_data(std::string_view(stream).substr(at, length));
      at += length;
      if (random.next(3) == 0) settle_some(), answer_some(random);
    }
    settle_some();
    answer_some(random);
    ASSERT_LT(connection_->sent.size(), size_t{32} << 20) << "seed " << seed;
    session_->on_closed({});
    settle();
    answer_some(random);
    settle();
  }
  EXPECT_EQ(store_->stats().pins, 0u);  // nobody has forgotten a version
}

TEST(ConfigFuzz, MutatedFilesAreTakenOrRefusedWithAReason) {
  const std::vector<std::string> corpus = {
      R"({"directory": "/var/lib/graft", "host": "127.0.0.1", "bolt_port": 7687, "bolt_raft_port": 9093,
          "bolt_raft_node_id": 1, "log_dir": "", "verbose": 1})",
      R"({"bolt_raft_node_id": 2, "bolt_raft_init_peers": [
          {"bolt_raft_node_id": 1, "ip": "10.0.0.1", "bolt_raft_port": 9093, "bolt_port": 7687},
          {"bolt_raft_node_id": 2, "ip": "10.0.0.2", "bolt_raft_port": 9093, "bolt_port": 7687}]})",
      R"({"ssl_auth": true, "server_cert": "c.pem", "server_key": "k.pem", "disable_auth": false,
          "query_memory_mb": 64, "enable_ip_check": true})",
      R"({"bolt_raft_init_peers": "[{\"bolt_raft_node_id\": 1, \"ip\": \"::1\", \"bolt_raft_port\": 1, )"
      R"(\"bolt_port\": 2}]", "bolt_raft_tick_interval": 20})"};
  const std::vector<std::string> pieces = {"{",
                                           "}",
                                           "[",
                                           "]",
                                           "\"",
                                           ":",
                                           ",",
                                           "null",
                                           "true",
                                           "-1",
                                           "1e999",
                                           "18446744073709551616",
                                           "0.5",
                                           "\\u0000",
                                           "\xFF",
                                           "\xEF\xBB\xBF",
                                           "\"bolt_port\":"};
  FuzzRun run("ConfigFuzz.MutatedFilesAreTakenOrRefusedWithAReason", 20'000);
  for (uint64_t seed = 0; run.next(&seed);) {
    Mutator random(seed);
    std::string file = random.one_of(std::span<const std::string>(corpus));
    for (uint64_t rounds = 1 + random.next(4); rounds > 0; --rounds) random.mutate(&file, corpus, pieces);
    const Result<ParsedConfig> parsed = parse_config(file, "graft.json", {});
    if (!parsed.ok()) {
      EXPECT_FALSE(parsed.error().message.empty()) << file;
    }
  }
  for (const char* bracket : {"[", "{\"a\":"}) {
    std::string deep;
    for (int i = 0; i < 200'000; ++i) deep += bracket;
    EXPECT_FALSE(parse_config(deep, "graft.json", {}).ok());
  }
}

}  // namespace
}  // namespace graft::server
