#include "env/transport.h"

#include <gtest/gtest.h>

#include "env/test_transport.h"

namespace graft::env {
namespace {

TEST(AsioTransport, AConnectionGoesToTheThreadThatHasTheFewest) {
  AsioTransport transport("io", 3), clients("clients");
  Collector seen;
  std::vector<std::shared_ptr<Echo>> accepted;
  std::vector<Transport::Accept> accepts;
  for (TaskRunner* role : transport.runners()) {
    accepts.emplace_back([&, role, name = std::to_string(accepts.size())](std::shared_ptr<Connection> connection) {
      EXPECT_TRUE(role->is_current());
      auto echo = std::make_shared<Echo>(std::move(connection));
      seen.change([&] { accepted.push_back(echo); });
      role->post([&seen, name] { seen.on_data(name); });  // when the transport has finished with it
      return echo;
    });
  }
  const auto listener = transport.listen_spread({"127.0.0.1", 0}, nullptr, std::move(accepts)).value();
  std::vector<std::shared_ptr<Collector>> open;
  const auto goes_to = [&](const std::string& all_so_far) {
    open.push_back(connect_to(clients, listener->address()));
    return seen.wait_data(all_so_far);
  };
  ASSERT_TRUE(goes_to("0") && goes_to("01") && goes_to("012"));
  open[1]->connection_->close();
  EXPECT_TRUE(accepted[1]->wait_closed());
  EXPECT_TRUE(goes_to("0121"));
  EXPECT_TRUE(goes_to("01212"));  // equal ones take turns
  transport.stop();
  clients.stop();
}

TEST(AsioTransport, EchoesOverNamesIPv4AndIPv6) {
  for (const char* host : {"127.0.0.1", "localhost", "::1"}) {
    AsioTransport transport("io", 2);
    Server server(transport, host);
    auto client = connect_to(transport, {host, server.listener->address().port});
    std::string sent;
    for (int i = 0; i < 1000; i++) {
      client->connection_->send("message " + std::to_string(i) + ";");
      sent += "message " + std::to_string(i) + ";";
    }
    EXPECT_TRUE(client->wait_data(sent)) << host;
    EXPECT_TRUE(client->wait_for([&] { return client->sent_ > 0; }));
    EXPECT_EQ(client->connection_->unsent_bytes(), 0u);
    client->connection_->close();
    EXPECT_TRUE(client->wait_closed());
    EXPECT_TRUE(server.first()->wait_closed());
    client->connection_.reset();
    transport.stop();
  }
}

TEST(AsioTransport, TasksThatInputPostsFollowItAndLetMoreInputIn) {
  // Passes its input on by a task. After "busy" the role's queue is never empty again.
  struct Relay : Collector {
    void on_data(std::string_view bytes) override {
      role->post([this, text = std::string(bytes)] { Collector::on_data(text); });
      if (bytes == "busy") keep_busy();
      Collector::on_data("<");
    }
    void keep_busy() {
      role->post([this] { keep_busy(); });
    }
    TaskRunner* role = nullptr;
  };
  AsioTransport transport("io"), clients("clients");
  const auto relay = std::make_shared<Relay>();
  relay->role = transport.runners()[0];
  const auto listener = transport.listen({"127.0.0.1", 0}, nullptr, [relay](auto) { return relay; }).value();
  const auto client = connect_to(clients, listener->address());
  std::string all;
  for (const std::string text : {"a", "b", "c", "busy", "d", "e"}) {
    client->connection_->send(text);
    EXPECT_TRUE(relay->wait_data(all += "<" + text)) << text;
  }
  client->connection_.reset();
  transport.stop();
  clients.stop();
}

TEST(AsioTransport, ListensAgainOnAPortWhoseListenerEnded) {
  AsioTransport transport("io");
  uint16_t port = 0;
  for (int round = 0; round < 2000; round++) {
    auto listener = transport.listen({"127.0.0.1", port}, nullptr, [](auto) { return nullptr; });
    ASSERT_TRUE(listener.ok()) << "round " << round << ": " << listener.error().message;
    port = listener.value()->address().port;
  }
  transport.stop();
}

TEST(AsioTransport, SaysWhyItCannotConnectOrListen) {
  AsioTransport transport("io");
  uint16_t port;
  {
    Server server(transport, "127.0.0.1");
    port = server.listener->address().port;
    auto second = transport.listen({"127.0.0.1", port}, nullptr, [](auto) { return nullptr; });
    ASSERT_FALSE(second.ok());
    EXPECT_EQ(second.error().message,
              "cannot listen on 127.0.0.1:" + std::to_string(port) + ": Address already in use");
  }
  auto unknown = transport.listen({"no-such-host.invalid", 0}, nullptr, [](auto) { return nullptr; });
  ASSERT_FALSE(unknown.ok());
  EXPECT_EQ(unknown.error().code, ErrorCode::kInvalidArgument);

  auto collector = std::make_shared<Collector>();
  transport.connect({"127.0.0.1", 1}, kPatience, collector, [](auto) { ADD_FAILURE() << "connected to nobody"; });
  ASSERT_TRUE(collector->wait_closed());
  EXPECT_EQ(collector->reason_.code, ErrorCode::kUnavailable);
  EXPECT_EQ(collector->reason_.message, "cannot connect to 127.0.0.1:1: Connection refused");
}

TEST(AsioTransport, CloseSendsWhatIsQueuedAndAbortDoesNot) {
  AsioTransport transport("io");
  Server server(transport, "127.0.0.1");
  auto client = connect_to(transport, server.listener->address());
  const std::string big(8 << 20, 'x');
  server.first()->connection_->send(big);
  server.first()->connection_->close();
  EXPECT_TRUE(client->wait_for([&] { return client->closed_ == 1; }));
  EXPECT_EQ(client->data_.size(), big.size());
  EXPECT_EQ(client->reason_.message, "connection closed by the peer");

  auto other = connect_to(transport, server.listener->address());
  other->connection_->abort();
  other->connection_->send("dropped");
  EXPECT_TRUE(other->wait_closed());
  client->connection_.reset();
  other->connection_.reset();
  transport.stop();
}

TEST(AsioTransport, APausedReaderHoldsTheSenderBack) {
  AsioTransport transport("io");
  Server server(transport, "127.0.0.1");
  auto client = connect_to(transport, server.listener->address());
  auto peer = server.first();
  client->connection_->pause_reading();
  const std::string big(64 << 20, 'x');
  peer->connection_->send(big);
  // Only as much gets through the pause as the sockets' buffers hold; a round trip the other way shows that time has
  // passed.
  client->connection_->send("ping");
  EXPECT_TRUE(peer->wait_data("ping"));
  EXPECT_GT(peer->connection_->unsent_bytes(), size_t{16} << 20);
  client->connection_->resume_reading();
  EXPECT_TRUE(client->wait_for([&] { return client->data_.size() == big.size() + 4; }));
  client->connection_.reset();
  peer->connection_.reset();
  transport.stop();
}

}  // namespace
}  // namespace graft::env
