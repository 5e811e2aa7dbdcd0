#pragma once

// Bolt conversations for fuzzers.

#include "server/session/test_session.h"
#include "testing/fuzz.h"

namespace graft::server {

// One example of each message that drivers send, and a few invalid ones.
inline std::vector<std::string> some_messages() {
  const auto text = [](const char* s) { return Value::string(s); };
  const auto map = [](graph::Map entries) { return Value::map(std::move(entries)); };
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

class BoltConversations : public SessionTest {
 protected:
  void open(uint64_t number) {
    connection_ = std::make_shared<FakeConnection>();
    session_ = std::make_shared<Session>(services_, connection_, number);
  }
  // Returns a byte stream of messages in random order, some of them corrupted.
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
  // Completes the fake replica's pending requests with random outcomes, and sometimes advances the clock.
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
  // Sends the stream in pieces, and closes the connection.
  void converse(std::string_view stream, Mutator& random) {
    open(++connections_);
    for (size_t at = 0; at < stream.size() && !connection_->closed;) {
      const size_t length = std::min<size_t>(1 + random.next(random.next(3) == 0 ? 5 : 300), stream.size() - at);
      session_->on_data(stream.substr(at, length));
      at += length;
      if (random.next(3) == 0) settle_some(), answer_some(random);
    }
    settle_some();
    answer_some(random);
    EXPECT_LT(connection_->sent.size(), size_t{32} << 20);
    session_->on_closed({});
    settle();
    answer_some(random);
    settle();
  }

  uint64_t connections_ = 0;
  std::vector<std::string> corpus_ = some_messages();
};

}  // namespace graft::server
