#include "replication/peers/peer_transport.h"

#include <gtest/gtest.h>

#include <condition_variable>
#include <future>
#include <map>
#include <mutex>

#include "env/doors.h"
#include "replication/peers/frame_connection.h"

namespace graft::replication {
namespace {

using namespace std::chrono_literals;

Member member(raft::MemberId id, uint16_t port, std::string incarnation = "") {
  return {.id = id, .ip = "127.0.0.1", .bolt_port = 1, .bolt_raft_port = port, .incarnation = std::move(incarnation)};
}

const env::KeyPair& key_of(raft::MemberId id) {  // also after a restart
  static std::map<raft::MemberId, env::KeyPair> keys;
  env::KernelRandom random;
  return keys.try_emplace(id, env::KeyPair::generate(random)).first->second;
}

Member known_member(raft::MemberId id, uint16_t port) { return member(id, port, key_of(id).fingerprint()); }

// One member: a transport, and what its handler was told. All on a raft role of its own.
class Peer final : public PeerHandler {
 public:
  Peer(raft::MemberId id, std::string cluster, uint16_t port = 0, std::function<void(PeerOptions&)> tune = {}) {
    options.self = known_member(id, port);
    options.key = key_of(id);
    options.cluster_id = std::move(cluster);
    options.listen = {"127.0.0.1", port};
    options.start = id * 1000 + ++starts;
    options.ping_interval = 20ms;
    options.silence_limit = 5s;
    options.first_retry = 5ms;
    options.last_retry = 20ms;
    if (tune) tune(options);
    auto made = PeerTransport::start(options, *this, doors.clock, doors.transport, doors.raft);
    if (!made.ok()) ADD_FAILURE() << made.error().message;
    transport = std::move(made).value();
    self = member(id, transport->address().port, options.self.incarnation);
  }
  ~Peer() override {
    run([this] { transport.reset(); });
    doors.stop();
  }

  void run(std::function<void()> f) {
    std::promise<void> done;
    doors.raft.post([&] {
      f();
      done.set_value();
    });
    done.get_future().wait();
  }
  void know(std::vector<Member> peers) {
    run([&] { transport->set_peers(peers); });
  }
  void say(raft::MemberId to, std::string text) { transport->send({{.to = to, .bytes = std::move(text)}}); }

  bool until(std::function<bool(Peer&)> condition) {
    std::unique_lock lock(mutex);
    return changed.wait_for(lock, 10s, [&] { return condition(*this); });
  }
  bool connected_to(raft::MemberId id) {
    return until([id](Peer& p) { return p.connects[id] > 0; });
  }

  std::optional<Refusal> judge(const Hello& hello) override {
    std::lock_guard lock(mutex);
    hellos.push_back(hello);
    return refuse;
  }
  void on_message(raft::MemberId from, std::string m) override {
    note([&] { messages.push_back(std::to_string(from) + ":" + m.substr(0, 20)); });
  }
  void on_peer_applied(raft::MemberId from, raft::LogIndex index) override {
    note([&] { applied[from] = index; });
  }
  void on_peer_connected(raft::MemberId id) override {
    note([&] { ++connects[id]; });
  }
  void on_peer_unreachable(raft::MemberId id, Direction, const Error&) override {
    note([&] { ++losses[id]; });
  }
  void on_peer_refused(raft::MemberId id, const Refusal& r) override {
    note([&] {
      refusals[id] = r;
      ++times_refused;
    });
  }
  void on_peer_congested(raft::MemberId, bool c) override {
    note([&] { congestion += c ? "c" : "f"; });
  }
  void on_call(CallKind kind, const Hello& hello, std::string request, Respond respond) override {
    if (request == "silence") {
      note([&] { kept = respond; });
    } else if (request != "nothing") {
      respond(std::to_string(int(kind)) + " from " + std::to_string(hello.from.id) + ": " + request);
    }
  }
  void on_snapshot_connection(const Hello&, std::shared_ptr<FrameChannel> c) override {
    c->set_handler([raw = c.get()](Frame f) { raw->send(FrameType::kSnapshotChunk, f.body + "!"); },
                   [](const Error&) {});
    channel = c;
  }

  template <class F>
  void note(F f) {
    std::lock_guard lock(mutex);
    f();
    changed.notify_all();
  }

  inline static uint64_t starts = 0;
  env::PosixDoors doors{1};
  PeerOptions options;
  std::unique_ptr<PeerTransport> transport;
  Member self;
  std::mutex mutex;
  std::condition_variable changed;
  std::vector<std::string> messages;
  std::vector<Hello> hellos;
  std::map<raft::MemberId, raft::LogIndex> applied;
  std::map<raft::MemberId, int> connects, losses;
  std::map<raft::MemberId, Refusal> refusals;
  int times_refused = 0;
  std::string congestion;
  std::optional<Refusal> refuse;
  Respond kept;
  std::shared_ptr<FrameChannel> channel;
};

TEST(PeerTransport, MessagesArriveInOrderWithTheSendersAppliedIndex) {
  Peer a(1, "c"), b(2, "c");
  a.know({a.self, b.self});
  ASSERT_TRUE(a.connected_to(2));
  a.transport->set_applied(77);
  for (int i = 0; i < 1000; ++i) a.say(2, std::to_string(i));
  ASSERT_TRUE(b.until([](Peer& p) { return p.messages.size() == 1000; }));
  for (int i = 0; i < 1000; ++i) ASSERT_EQ(b.messages[i], "1:" + std::to_string(i));
  EXPECT_TRUE(b.until([](Peer& p) { return p.applied[1] == 77; }));
  EXPECT_FALSE(b.transport->connected(1));  // its own direction is its own affair
}

TEST(PeerTransport, TheAppliedIndexTravelsWithoutMessages) {
  Peer a(1, "c"), b(2, "c");
  a.transport->set_applied(5);
  a.know({b.self});
  EXPECT_TRUE(b.until([](Peer& p) { return p.applied[1] == 5; }));
}

TEST(PeerTransport, AForeignClusterIsRefusedAndSaysSo) {
  Peer a(1, "one"), b(2, "two");
  a.know({b.self});
  ASSERT_TRUE(a.until([](Peer& p) { return p.refusals.count(2) != 0; }));
  EXPECT_EQ(a.refusals[2].code, RefusalCode::kForeignCluster);
  EXPECT_NE(a.refusals[2].text.find("does not belong to cluster one"), std::string::npos);
}

// It is the other one that is wrong: we are told that it cannot be reached, not that we were refused.
TEST(PeerTransport, AnotherDataDirectoryUnderAKnownIdIsNotSpokenTo) {
  Peer a(1, "c"), b(2, "c");
  Member wrong = b.self;
  wrong.incarnation = "an older one";
  a.know({wrong});
  ASSERT_TRUE(a.until([](Peer& p) { return p.losses[2] > 0; }));
  EXPECT_TRUE(a.refusals.empty());
  EXPECT_FALSE(a.transport->connected(2));
}

TEST(PeerTransport, AProgramThatIsTooOldGetsTheStepsAndNoMessages) {
  Peer a(1, "c"), old(2, "c", 0, [](PeerOptions& options) { options.newest_format = kPreviousFormat - 1; });
  a.know({old.self});
  old.know({a.self});
  ASSERT_TRUE(a.connected_to(2));
  ASSERT_TRUE(old.until([](Peer& p) { return p.refusals[1].text.contains("stop all members"); }));
  a.say(2, "an entry");
  a.transport->set_applied(7);  // a ping brings this on the same connection, behind the message
  ASSERT_TRUE(old.until([](Peer& p) { return p.applied[1] == 7; }));
  EXPECT_TRUE(old.until([](Peer& p) { return p.messages.empty(); }));
}

TEST(PeerTransport, SomebodyElseAtTheAddressIsRefused) {
  Peer a(1, "c"), b(2, "c");
  a.know({member(3, b.self.bolt_raft_port, b.self.incarnation)});
  ASSERT_TRUE(a.until([](Peer& p) { return p.refusals.count(3) != 0; }));
  EXPECT_EQ(a.refusals[3].code, RefusalCode::kWrongMember);
}

TEST(PeerTransport, TheHandlerMayRefuseAndIsAskedAgain) {
  Peer a(1, "c"), b(2, "c");
  b.note([&] { b.refuse = Refusal{RefusalCode::kRemoved, "node 1 was removed"}; });
  a.know({b.self});
  ASSERT_TRUE(a.until([](Peer& p) { return p.refusals[2].code == RefusalCode::kRemoved; }));
  b.note([&] { b.refuse.reset(); });
  EXPECT_TRUE(a.connected_to(2));
}

// A busy machine only makes timers later, so this lower bound always holds.
TEST(PeerTransport, ARemovedMemberAsksLessAndLessOften) {
  Peer a(1, "c"), b(2, "c");
  b.note([&] { b.refuse = Refusal{RefusalCode::kRemoved, "node 1 was removed"}; });
  const env::Duration begun = a.doors.clock.monotonic();
  a.know({b.self});
  ASSERT_TRUE(a.until([](Peer& p) { return p.times_refused >= 3; }));
  EXPECT_GE(a.doors.clock.monotonic() - begun, 1s + 2s);
}

TEST(PeerTransport, ALostConnectionIsToldAtOnceAndComesBack) {
  Peer a(1, "c");
  auto b = std::make_unique<Peer>(2, "c");
  uint16_t port = b->self.bolt_raft_port;
  a.know({b->self});
  ASSERT_TRUE(a.connected_to(2));
  b.reset();
  ASSERT_TRUE(a.until([](Peer& p) { return p.losses[2] > 2; }));  // reset, then refused again and again
  b = std::make_unique<Peer>(2, "c", port);
  ASSERT_TRUE(a.until([](Peer& p) { return p.connects[2] > 1; }));
  a.say(2, "again");
  EXPECT_TRUE(b->until([](Peer& p) { return p.messages == std::vector<std::string>{"1:again"}; }));
}

TEST(PeerTransport, AMemberThatCallsIsCalledBackAtOnce) {
  auto slow = [](PeerOptions& o) { o.first_retry = o.last_retry = 60s; };
  Peer a(1, "c", 0, slow);
  uint16_t port = 0;
  {
    Peer b(2, "c");
    port = b.self.bolt_raft_port;
  }
  a.know({known_member(2, port)});
  ASSERT_TRUE(a.until([](Peer& p) { return p.losses[2] > 0; }));
  Peer b(2, "c", port);
  b.know({a.self});
  EXPECT_TRUE(a.connected_to(2));
}

// A connection without a transport around it; as: whose key it shows.
struct Raw {
  explicit Raw(Peer& to, raft::MemberId as = 1) : peer(to) {
    std::promise<void> open;
    peer.doors.transport.connect({"127.0.0.1", to.self.bolt_raft_port}, key_of(as), 5s, sink,
                                 [&](std::shared_ptr<env::MemberConnection> c) {
                                   connection = std::move(c);
                                   open.set_value();
                                 });
    open.get_future().wait();
  }
  struct Sink final : env::ConnectionHandler {
    void on_data(std::string_view bytes) override {
      std::lock_guard lock(mutex);
      data += bytes;
      changed.notify_all();
    }
    void on_closed(const Error&) override {
      std::lock_guard lock(mutex);
      closed = true;
      changed.notify_all();
    }
    bool until_closed() {
      std::unique_lock lock(mutex);
      return changed.wait_for(lock, 10s, [&] { return closed; });
    }
    bool until_bytes(size_t n) {
      std::unique_lock lock(mutex);
      return changed.wait_for(lock, 10s, [&] { return data.size() >= n; });
    }
    std::mutex mutex;
    std::condition_variable changed;
    std::string data;
    bool closed = false;
  };
  ~Raw() { connection->abort(); }
  void hello(uint64_t start, uint64_t serial) {
    Hello h{
        .purpose = Purpose::kRaft, .cluster_id = "c", .from = member(1, 1), .to = 2, .start = start, .serial = serial};
    connection->send(encode_frame(FrameType::kHello, encode_hello(h)));
    ASSERT_TRUE(sink->until_bytes(kFrameHeaderBytes + 1));
  }
  void say(const std::string& text) { connection->send(encode_frame(FrameType::kRaft, encode_raft_frame(0, {text}))); }

  Peer& peer;
  std::shared_ptr<Sink> sink = std::make_shared<Sink>();
  std::shared_ptr<env::MemberConnection> connection;
};

TEST(PeerTransport, ANewerConnectionEndsTheOlder) {
  Peer b(2, "c");
  Raw old(b);
  old.hello(9, 1);
  old.say("one");
  ASSERT_TRUE(b.until([](Peer& p) { return p.messages.size() == 1; }));
  Raw newer(b);
  newer.hello(9, 2);
  newer.say("two");
  ASSERT_TRUE(b.until([](Peer& p) { return p.messages.size() == 2; }));
  EXPECT_TRUE(old.sink->until_closed());
  EXPECT_EQ(b.losses[1], 0);  // it was replaced, not lost
  Raw late(b);
  late.hello(9, 1);  // an old Hello that was delayed
  EXPECT_TRUE(late.sink->until_closed());
  newer.say("three");
  EXPECT_TRUE(b.until([](Peer& p) { return p.messages.size() == 3; }));
}

TEST(PeerTransport, GarbageClosesTheConnectionAndNothingElse) {
  Peer b(2, "c");
  std::string broken = encode_frame(FrameType::kHello, "xx");
  broken.back() ^= 1;
  std::string huge = encode_frame(FrameType::kHello, std::string(kMaxStrangerFrameBytes + 1, 'x'));
  for (const std::string& bytes :
       {std::string("GET / HTTP/1.1\r\n\r\n and more"), broken, huge.substr(0, 100),
        encode_frame(FrameType::kHello, "short"), encode_frame(FrameType::kRaft, encode_raft_frame(0, {}))}) {
    Raw raw(b);
    raw.connection->send(bytes);
    EXPECT_TRUE(raw.sink->until_closed());
  }
  Raw raw(b);
  raw.hello(9, 1);
  raw.connection->send(encode_frame(FrameType::kRaft, "\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff"));
  EXPECT_TRUE(raw.sink->until_closed());
  EXPECT_TRUE(b.messages.empty());
  Peer a(1, "c");
  a.know({b.self});
  EXPECT_TRUE(a.connected_to(2));
}

// It may claim what it likes.
TEST(PeerTransport, ANodeIsWhatItsKeySays) {
  Peer b(2, "c");
  Raw stranger(b, 7);
  stranger.hello(9, 1);  // as node 1, with its incarnation
  std::lock_guard lock(b.mutex);
  ASSERT_EQ(b.hellos.size(), 1u);
  EXPECT_EQ(b.hellos[0].from.incarnation, key_of(7).fingerprint());
}

TEST(PeerTransport, AMemberThatHasNotRegisteredIsNotSpokenTo) {
  Peer a(1, "c"), b(2, "c");
  a.know({member(2, b.self.bolt_raft_port)});
  ASSERT_TRUE(a.until([](Peer& p) { return p.losses[2] > 1; }));
  EXPECT_TRUE(b.hellos.empty());
  a.know({b.self});
  EXPECT_TRUE(a.connected_to(2));
}

TEST(PeerTransport, StrangersDoNotKeepMembersOut) {
  Peer a(1, "c"), b(2, "c");
  std::vector<std::unique_ptr<Raw>> silent;
  for (int i = 0; i < 80; ++i) silent.push_back(std::make_unique<Raw>(b, 7));
  EXPECT_TRUE(silent.front()->sink->until_closed());  // the oldest make room
  a.know({b.self});
  EXPECT_TRUE(a.connected_to(2));
}

TEST(PeerTransport, WhoDoesNotKnowTheSecretIsRefusedByBothSides) {
  const auto with = [](const char* secret) { return [secret](PeerOptions& o) { o.cluster_secret = secret; }; };
  Peer a(1, "c", 0, with("long and random")), b(2, "c", 0, with("long and random")), c(3, "c"), d(4, "c", 0, with("x"));
  a.know({b.self, c.self, d.self});
  EXPECT_TRUE(a.connected_to(2));
  EXPECT_TRUE(a.until([](Peer& p) { return p.refusals.count(3) != 0 && p.refusals.count(4) != 0; }));
  c.know({a.self});
  EXPECT_TRUE(c.until([](Peer& p) { return p.refusals.count(1) != 0; }));
  EXPECT_TRUE(a.hellos.empty());
  EXPECT_FALSE(a.transport->connected(3));
}

TEST(PeerTransport, ASilentPeerIsNoticed) {
  Peer a(1, "c", 0, [](PeerOptions& o) { o.silence_limit = 100ms; });
  env::PosixDoors doors(1);
  std::vector<std::shared_ptr<env::MemberConnection>> kept;
  auto listener = doors.transport.listen({"127.0.0.1", 0}, key_of(2), [&](std::shared_ptr<env::MemberConnection> c) {
    kept.push_back(c);
    return std::make_shared<Raw::Sink>();
  });
  ASSERT_TRUE(listener.ok());
  a.know({known_member(2, (*listener)->address().port)});
  EXPECT_TRUE(a.until([](Peer& p) { return p.losses[2] > 0; }));
  doors.stop();
}

TEST(PeerTransport, CallsAreAnsweredRefusedOrUnavailable) {
  Peer a(1, ""), b(2, "c");
  auto ask = [&](uint16_t port, raft::MemberId id, std::string request) {
    std::promise<Result<std::string>> answer;
    a.run([&] {
      a.transport->call(member(id, port), CallKind::kProbe, request,
                        [&](Result<std::string> r) { answer.set_value(std::move(r)); });
    });
    return answer.get_future().get();
  };
  const uint16_t there = b.self.bolt_raft_port;
  auto good = ask(there, 2, "who are you");
  ASSERT_TRUE(good.ok()) << good.error().message;
  EXPECT_EQ(*good, "1 from 1: who are you");
  EXPECT_EQ(ask(there, 7, "x").error().code, ErrorCode::kInvalidArgument);
  EXPECT_EQ(ask(there, 2, "nothing").error().code, ErrorCode::kUnavailable);
  EXPECT_EQ(ask(there, 2, "silence").error().code, ErrorCode::kUnavailable);
  EXPECT_EQ(ask(1, 2, "x").error().code, ErrorCode::kUnavailable);
  b.note([&] { b.kept = nullptr; });
}

TEST(PeerTransport, AChannelCarriesFramesBothWays) {
  Peer a(1, "c"), b(2, "c");
  std::promise<std::string> echo;
  std::shared_ptr<FrameChannel> mine;
  a.run([&] {
    a.transport->open_snapshot_channel(b.self, [&](Result<std::shared_ptr<FrameChannel>> c) {
      ASSERT_TRUE(c.ok()) << c.error().message;
      mine = *c;
      mine->set_handler([&](Frame f) { echo.set_value(f.body); }, [](const Error&) {});
      mine->send(FrameType::kSnapshotRequest, "pages");
    });
  });
  EXPECT_EQ(echo.get_future().get(), "pages!");
  a.run([&] { mine->close(); });
}

// Sends back what it hears, and hangs up at "end".
class Echo final : public env::ConnectionHandler {
 public:
  explicit Echo(std::shared_ptr<env::Connection> connection) : connection_(std::move(connection)) {}
  void on_data(std::string_view bytes) override {
    bytes == "end" ? connection_->close() : connection_->send(connection_->peer() + " said " + std::string(bytes));
  }
  void on_closed(const Error&) override { connection_ = nullptr; }

 private:
  std::shared_ptr<env::Connection> connection_;
};

class Listening final : public env::ConnectionHandler {
 public:
  void on_data(std::string_view bytes) override { heard.set_value(std::string(bytes)); }
  void on_closed(const Error&) override { closed.set_value(); }
  std::promise<std::string> heard;
  std::promise<void> closed;
};

TEST(PeerTransport, AClientsConnectionIsCarriedOn) {
  Peer a(1, "c");
  Peer b(2, "c");
  const auto listening = std::make_shared<Listening>();
  std::promise<Status> refused;
  const auto carry = [&](const Member& to, std::function<void(Status)> done) {
    auto stream = std::make_shared<ClientStream>(a.doors.transport.runner(), "10.0.0.7:555");
    stream->set_handler(listening);
    a.run([&] { a.transport->open_client_stream(to, stream, std::move(done)); });
    return stream;
  };
  carry(b.self, [&](Status s) { refused.set_value(std::move(s)); });
  EXPECT_EQ(refused.get_future().get().error().message, "this node takes no clients");

  env::PosixDoors doors(1);
  Peer c(3, "c", 0, [&](PeerOptions& o) {
    o.io = &doors.transport.runner();
    o.accept_client = [](std::shared_ptr<env::Connection> client) { return std::make_shared<Echo>(std::move(client)); };
  });
  std::promise<Status> opened;
  const auto stream = carry(c.self, [&](Status s) { opened.set_value(std::move(s)); });
  ASSERT_TRUE(opened.get_future().get().ok());
  stream->send("hello");
  EXPECT_EQ(listening->heard.get_future().get(), "10.0.0.7:555 said hello");
  stream->send("end");
  listening->closed.get_future().get();
  doors.stop();
}

TEST(PeerTransport, AClientsConnectionFailsWhenTheTransportStops) {
  Peer a(1, "c", 0, [](PeerOptions& o) { o.call_timeout = 100ms; });
  Peer b(2, "c");
  std::promise<Status> before, after;
  const auto carry = [&](std::promise<Status>& opened) {
    a.transport->open_client_stream(b.self, std::make_shared<ClientStream>(a.doors.transport.runner(), "10.0.0.7:555"),
                                    [&opened](Status s) { opened.set_value(std::move(s)); });
  };
  a.run([&] {
    carry(before);
    a.transport->stop();
    carry(after);
  });
  for (std::promise<Status>* opened : {&before, &after}) {
    std::future<Status> status = opened->get_future();
    ASSERT_EQ(status.wait_for(60s), std::future_status::ready);
    EXPECT_EQ(status.get().error().code, ErrorCode::kUnavailable);
  }
}

TEST(PeerTransport, WhatAPeerDoesNotTakeIsBounded) {
  Peer a(1, "c", 0, [](PeerOptions& o) {
    o.congested_bytes = 8 << 20;
    o.max_queued_bytes = 32 << 20;
    o.silence_limit = 60s;  // b is busy for as long as sending takes
  });
  Peer b(2, "c", 0, [](PeerOptions& o) {
    o.max_undelivered_bytes = 1 << 20;
    o.silence_limit = 60s;
  });
  a.know({b.self});
  ASSERT_TRUE(a.connected_to(2));
  std::promise<void> go;
  b.doors.raft.post([f = go.get_future().share()] { f.wait(); });  // b's raft role is busy
  for (int i = 0; i < 200; ++i) a.say(2, std::string(1 << 20, 'x'));
  // The kernel's buffers may grow to take the whole queue, and so end the congestion early.
  EXPECT_TRUE(a.until([](Peer& p) { return p.congestion.find('c') != std::string::npos; })) << a.congestion;
  go.set_value();
  EXPECT_TRUE(a.until([](Peer& p) { return p.congestion.ends_with('f'); })) << a.congestion;
  a.say(2, "last");
  ASSERT_TRUE(b.until([](Peer& p) { return !p.messages.empty() && p.messages.back() == "1:last"; }))
      << b.messages.size() << " " << a.losses[2] << a.congestion << a.connects[2];
  EXPECT_LT(b.messages.size(), 100u);  // the rest was dropped
}

TEST(FrameReader, TakesAStreamApartWhereverItIsCut) {
  std::string stream;
  for (int i = 0; i < 20; ++i) stream += encode_frame(FrameType::kRaft, std::string(i * 7, static_cast<char>('a' + i)));
  for (size_t step = 1; step < 40; ++step) {
    FrameReader reader;
    int count = 0;
    for (size_t at = 0; at < stream.size(); at += step) {
      reader.feed(std::string_view(stream).substr(at, step));
      for (auto f = reader.next(1000); f.ok() && *f; f = reader.next(1000))
        EXPECT_EQ((*f)->body.size(), size_t(count++ * 7));
    }
    EXPECT_EQ(count, 20);
  }
}

}  // namespace
}  // namespace graft::replication
